# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
#
# Alert rules for Prometheus; see docs/operating/monitoring.md. Every gateway reports the
# numbers of the whole cluster, so the rules take their maximum, not their sum.

groups:
  - name: coppice-cluster
    rules:
      - alert: CoppiceGatewayDown
        expr: up{job=~"coppice.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} does not answer, or refuses the token"

      - alert: CoppiceClusterSilent
        expr: >
          max by (job) (coppice_cluster_up or (up{job=~"coppice.*"} == 0)) == 0
          unless on (job) coppice_group_has_leader == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No gateway gets the numbers of the cluster, so other alerts cannot fire"
          hint: coppice status

      - alert: CoppiceNoLeader
        expr: >
          max by (job, group) (coppice_group_has_leader) == 0
          unless on (job) coppice_cluster_data_lost == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.group }} has no leader"
          hint: coppice managers --stale

      - alert: CoppiceDataLost
        expr: max by (job) (coppice_cluster_data_lost) == 1
        labels: {severity: critical}
        annotations:
          summary: "Too many managers have lost their data: the cluster must be restored"
          hint: coppice status

      - alert: CoppiceNodeDown
        expr: max by (job, node) (coppice_node_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is down"
          hint: coppice nodes

      - alert: CoppiceDiskAlmostFull
        expr: >
          min by (job, node) (
            (coppice_node_disk_free_bytes - coppice_node_disk_reserve_bytes) / coppice_node_disk_size_bytes
          ) < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} can use less than a tenth of its disk"

      - alert: CoppiceBadDisk
        expr: max by (job, node) (coppice_node_disk_health) > 0 or max by (job, node) (coppice_manager_lagging) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of node {{ $labels.node }} is slow, failing or damaged, or the node lags"
          hint: coppice status

      - alert: CoppiceSeriesLeftOut
        expr: max by (job, subject) (coppice_cluster_left_out) > 0
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "There are too many {{ $labels.subject }}: some have no metrics"

      - alert: CoppiceAccessLogIncomplete
        expr: increase(coppice_access_log_dropped_lines_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} cannot write its access log"

  - name: coppice-work
    rules:
      - alert: CoppiceTriggerFailed
        # A change of the leader must not resolve the alert.
        expr: >
          max by (job, product, trigger) (
            last_over_time(coppice_trigger_last_run_failed[2m]) == 1
            unless last_over_time(coppice_trigger_paused[2m]) == 1
          )
        labels: {severity: warning}
        annotations:
          summary: "The last run of {{ $labels.trigger }} failed or was missed"
          hint: "coppice trigger history {{ $labels.trigger }}"

      # Copy this rule for each trigger that must succeed regularly.
      - alert: CoppiceNightlyOverdue
        expr: >
          time() - max by (job, product, trigger) (
            coppice_trigger_last_success_timestamp_seconds{trigger="etl/nightly"}
          ) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.trigger }} has not succeeded for 26 hours"

      - alert: CoppiceTasksFail
        # The counter of a new product may begin above 0. Then it lacks the earlier scrapes.
        expr: >
          max by (job, product) (
            increase(coppice_tasks_ended_total{outcome="failed"}[15m]) > 0
            or coppice_tasks_ended_total{outcome="failed"} > 0
            and count_over_time(coppice_tasks_ended_total{outcome="failed"}[15m])
              < on (job, instance) group_left sum_over_time(coppice_cluster_up[15m])
          )
        labels: {severity: info}
        annotations:
          summary: "Tasks of {{ $labels.product }} have failed in the last 15 minutes"
          hint: "coppice tasks --failed --product {{ $labels.product }}"

      - alert: CoppiceTasksWaitLong
        expr: max by (job, product) (coppice_tasks_oldest_waiting_seconds) > 3600
        labels: {severity: warning}
        annotations:
          summary: "A task of {{ $labels.product }} has waited for a worker for more than an hour"
          hint: coppice status

  - name: coppice-services
    rules:
      - alert: CoppiceServiceDown
        expr: max by (job, service) (coppice_service_wanted_instances > 0 and coppice_service_ready_instances == 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Service {{ $labels.service }} has no instance that is ready"
          hint: "coppice service show {{ $labels.service }}"

      - alert: CoppiceServiceDegraded
        expr: max by (job, service) (coppice_service_wanted_instances > (coppice_service_ready_instances > 0))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Service {{ $labels.service }} lacks instances"
          hint: "coppice service show {{ $labels.service }}"

      - alert: CoppiceServiceCrashes
        expr: max by (job, service) (increase(coppice_service_restarts_total{cause="failure"}[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "Instances of service {{ $labels.service }} fail again and again"
          hint: "coppice service logs {{ $labels.service }}"

      # Each gateway counts its own requests, so these do add up.
      - alert: CoppiceServiceErrors
        expr: >
          sum by (job, service) (rate(coppice_service_requests_total{code=~"5.."}[5m]))
          / sum by (job, service) (rate(coppice_service_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the requests to service {{ $labels.service }} fail"
          hint: "coppice service logs {{ $labels.service }}"
