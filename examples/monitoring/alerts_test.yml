# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
#
# promtool test rules alerts_test.yml
#
# Each test lists all alerts that fire, so it also shows that the others do not.

rule_files: [alerts.yml]

tests:
  - name: a cluster that is well, with an election
    interval: 1m
    input_series:
      - {series: 'up{job="coppice", instance="a"}', values: 1x20}
      - {series: 'up{job="other", instance="x"}', values: 0x20}
      - {series: 'coppice_cluster_up{job="coppice", instance="a"}', values: 1x19 0}
      - {series: 'coppice_group_has_leader{job="coppice", group="cluster"}', values: 1x19 0}
      - {series: 'coppice_cluster_data_lost{job="coppice"}', values: 0x20}
      - {series: 'coppice_node_disk_health{job="coppice", node="a"}', values: 0x20}
      - {series: 'coppice_manager_lagging{job="coppice", node="a"}', values: 0x20}
      - {series: 'coppice_cluster_left_out{job="coppice", subject="nodes"}', values: 0x20}
      - {series: 'coppice_tasks_ended_total{job="coppice", product="p", outcome="failed"}', values: 7x20}
      - {series: 'coppice_tasks_ended_total{job="coppice", product="p", outcome="succeeded"}', values: 0+9x20}
      - {series: 'coppice_trigger_last_run_failed{job="coppice", trigger="p/paused"}', values: 1x20}
      - {series: 'coppice_trigger_paused{job="coppice", trigger="p/paused"}', values: 1x20}
      - {series: 'coppice_service_wanted_instances{job="coppice", service="stopped"}', values: 0x20}
      - {series: 'coppice_service_ready_instances{job="coppice", service="stopped"}', values: 0x20}
      - {series: 'coppice_service_restarts_total{job="coppice", service="s", cause="regeneration"}', values: 0+1x20}
      - {series: 'coppice_service_requests_total{job="coppice", service="s", code="404"}', values: 0+100x20}
      - {series: 'coppice_service_requests_total{job="coppice", service="s", code="500"}', values: 0+1x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: []}

  - name: one gateway is down, then the other gets no answers, then it is down, too
    interval: 1m
    input_series:
      - {series: 'up{job="coppice", instance="a"}', values: 0x30}
      - {series: 'up{job="coppice", instance="b"}', values: 1x19 0x10}
      - {series: 'coppice_cluster_up{job="coppice", instance="b"}', values: 1x9 0x9 stale}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="CoppiceGatewayDown"}', value: 1}
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="CoppiceGatewayDown"}', value: 1}
          - {labels: '{alertname="CoppiceClusterSilent"}', value: 1}
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="CoppiceGatewayDown"}', value: 2}
          - {labels: '{alertname="CoppiceClusterSilent"}', value: 1}

  - name: no leader, and then it turns out that the data is lost
    interval: 1m
    input_series:
      - {series: 'coppice_cluster_up{job="coppice"}', values: 0x10}
      - {series: 'coppice_group_has_leader{job="coppice", group="cluster"}', values: 0x10}
      - {series: 'coppice_cluster_data_lost{job="coppice"}', values: 0x5 1x4}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="CoppiceNoLeader"}', value: 1}]}
      - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="CoppiceDataLost"}', value: 1}]}

  - name: nodes
    interval: 1m
    input_series:
      - {series: 'coppice_node_up{job="coppice", node="w1"}', values: 0x20}
      - {series: 'coppice_node_disk_size_bytes{job="coppice", node="a"}', values: 100x20}
      - {series: 'coppice_node_disk_free_bytes{job="coppice", node="a"}', values: 12x20}
      - {series: 'coppice_node_disk_reserve_bytes{job="coppice", node="a"}', values: 3x20}
      - {series: 'coppice_node_disk_size_bytes{job="coppice", node="w2"}', values: 100x20}
      - {series: 'coppice_node_disk_free_bytes{job="coppice", node="w2"}', values: 12x20}
      - {series: 'coppice_node_disk_reserve_bytes{job="coppice", node="w2"}', values: 0x20}
      - {series: 'coppice_node_disk_health{job="coppice", node="w2"}', values: 2x20}
      - {series: 'coppice_cluster_left_out{job="coppice", subject="nodes"}', values: 5x20}
      - {series: 'coppice_access_log_dropped_lines_total{job="coppice", instance="a"}', values: 0+1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CoppiceNodeDown"}', value: 1}
          - {labels: '{alertname="CoppiceDiskAlmostFull"}', value: 1}
          - {labels: '{alertname="CoppiceBadDisk"}', value: 1}
          - {labels: '{alertname="CoppiceSeriesLeftOut"}', value: 1}
          - {labels: '{alertname="CoppiceAccessLogIncomplete"}', value: 1}

  - name: two gateways report one failed trigger, with a gap, until it succeeds
    interval: 1m
    input_series:
      - series: 'coppice_trigger_last_run_failed{job="coppice", instance="a", product="etl", trigger="etl/load"}'
        values: 0 1 1 stale 0
      - series: 'coppice_trigger_last_run_failed{job="coppice", instance="b", product="etl", trigger="etl/load"}'
        values: 0 1 1 stale 0
    alert_rule_test:
      - alertname: CoppiceTriggerFailed
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: coppice, product: etl, trigger: etl/load, severity: warning}
            exp_annotations:
              summary: The last run of etl/load failed or was missed
              hint: coppice trigger history etl/load
      - {alertname: CoppiceTriggerFailed, eval_time: 4m, exp_alerts: []}

  - name: a day without a success
    interval: 5m
    input_series:
      - {series: 'coppice_trigger_last_success_timestamp_seconds{job="coppice", trigger="etl/nightly"}', values: 60x330}
    promql_expr_test:
      - {expr: *firing, eval_time: 25h, exp_samples: []}
      - {expr: *firing, eval_time: 27h, exp_samples: [{labels: '{alertname="CoppiceNightlyOverdue"}', value: 1}]}

  - name: tasks
    interval: 1m
    input_series:
      - {series: 'coppice_tasks_ended_total{job="coppice", product="p", outcome="failed"}', values: 7x4 8x65}
      - {series: 'coppice_tasks_oldest_waiting_seconds{job="coppice", product="p"}', values: 0+60x70}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="CoppiceTasksFail"}', value: 1}]}
      - {expr: *firing, eval_time: 65m, exp_samples: [{labels: '{alertname="CoppiceTasksWaitLong"}', value: 1}]}

  - name: the first task of a product fails
    interval: 1m
    input_series:
      - {series: 'coppice_cluster_up{job="coppice"}', values: 1x30}
      - {series: 'coppice_tasks_ended_total{job="coppice", product="old", outcome="failed"}', values: 7x30}
      - {series: 'coppice_tasks_ended_total{job="coppice", product="new", outcome="failed"}', values: _x5 1x25}
    promql_expr_test:
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="CoppiceTasksFail"}', value: 1}]}
      - {expr: *firing, eval_time: 25m, exp_samples: []}

  - name: services
    interval: 1m
    input_series:
      - {series: 'coppice_service_wanted_instances{job="coppice", service="down"}', values: 2x20}
      - {series: 'coppice_service_ready_instances{job="coppice", service="down"}', values: 0x20}
      - {series: 'coppice_service_wanted_instances{job="coppice", service="half"}', values: 2x20}
      - {series: 'coppice_service_ready_instances{job="coppice", service="half"}', values: 1x20}
      - {series: 'coppice_service_wanted_instances{job="coppice", service="whole"}', values: 2x20}
      - {series: 'coppice_service_ready_instances{job="coppice", service="whole"}', values: 2x20}
      - {series: 'coppice_service_restarts_total{job="coppice", service="half", cause="failure"}', values: 0+1x20}
      - {series: 'coppice_service_requests_total{job="coppice", service="half", code="200"}', values: 0+90x20}
      - {series: 'coppice_service_requests_total{job="coppice", service="half", code="5xx"}', values: 0+10x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CoppiceServiceDown"}', value: 1}
          - {labels: '{alertname="CoppiceServiceDegraded"}', value: 1}
          - {labels: '{alertname="CoppiceServiceCrashes"}', value: 1}
          - {labels: '{alertname="CoppiceServiceErrors"}', value: 1}
