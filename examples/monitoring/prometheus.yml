# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
#
# Scrapes a cluster through its gateways; see docs/operating/monitoring.md. Give each
# cluster a job of its own, with a name that begins with "coppice".

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: coppice
    # coppice tls ca > /etc/prometheus/coppice-ca.pem
    # For a cluster without TLS, remove the next two lines.
    scheme: https
    tls_config: {ca_file: /etc/prometheus/coppice-ca.pem}
    # coppice token create prometheus --role viewer > /etc/prometheus/coppice.token
    authorization:
      credentials_file: /etc/prometheus/coppice.token
    static_configs:
      # http.listen of each gateway.
      - targets: ["10.0.0.1:7480", "10.0.0.2:7480", "10.0.0.3:7480"]
