groups:
  # When the database will reach its quota.
  - name: etcd-native-growth
    rules:
      # The file, and the part of it in use, as fractions of the quota.
      # etcd-monitor.rules.yml has the same records as this group, and explains them.
      - record: etcd_server:db_file_ratio
        expr: >-
          max by (cluster, job, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes[5m]) / (last_over_time(etcd_server_quota_backend_bytes[5m]) > 0)
          , "was", "", "job"), "job", "", "cluster", ".+"))

      - record: etcd_server:db_data_ratio
        expr: >-
          max by (cluster, job, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[5m]) / (last_over_time(etcd_server_quota_backend_bytes[5m]) > 0)
          , "was", "", "job"), "job", "", "cluster", ".+"))

      - record: etcd_server:db_file_burst_ratio
        expr: etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[8m])

      - record: etcd_server:db_data_burst_ratio
        expr: etcd_server:db_data_ratio - min_over_time(etcd_server:db_data_ratio[8m])

      - record: etcd_server:db_overflow_ratio
        expr: >-
          max by (cluster, job, via, instance, pod, member) (label_replace(label_join(
            predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[2h], 86400) / (last_over_time(etcd_server_quota_backend_bytes[5m]) > 0) > 1
            and predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[6h], 86400) > last_over_time(etcd_server_quota_backend_bytes[5m])
            and last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[10m] offset 3h)
            unless last_over_time(etcd_mvcc_db_total_size_in_bytes[5m]) < 0.9 * max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[2h])
          , "was", "", "job"), "job", "", "cluster", ".+"))
          and on (cluster, job, via, instance, pod, member) etcd_server:db_data_ratio > 0.3
          or on (cluster, job, via, instance, pod, member) 0 * etcd_server:db_data_ratio

      - record: etcd_server:db_fast_fill_seconds
        expr: >-
          420 * (1 - etcd_server:db_file_ratio) / (etcd_server:db_file_burst_ratio > 0) < 40 * 60
          and etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[20m])
          - max_over_time(etcd_server:db_file_burst_ratio[13m]) > (1 - etcd_server:db_file_ratio) / 10
          or
          420 * (1 - etcd_server:db_file_ratio) / (etcd_server:db_file_burst_ratio > 0) < 2 * 3600
          and etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[2h])
          - max_over_time(etcd_server:db_file_burst_ratio[113m]) > 1 - etcd_server:db_file_ratio
          or
          420 * (1 - etcd_server:db_data_ratio)
          / (etcd_server:db_data_ratio - max_over_time(etcd_server:db_data_ratio[10m] offset 7m) > 0) < 18 * 60
          and etcd_server:db_data_ratio - min_over_time(etcd_server:db_data_ratio[20m])
          - max_over_time(etcd_server:db_data_burst_ratio[13m]) > (1 - etcd_server:db_data_ratio) / 8

      - record: etcd_server:db_filling_seconds
        expr: >-
          (
            0 * (etcd_server:db_file_ratio >= 1)
            or etcd_server:db_fast_fill_seconds
            or 3900 * (1 - etcd_server:db_file_ratio)
            / (etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[65m]) > 0) < 2 * 86400
            or 86400 * (1 - etcd_server:db_data_ratio) / ((etcd_server:db_overflow_ratio > 0) - etcd_server:db_data_ratio)
            or (1 - etcd_server:db_data_ratio) / (deriv(etcd_server:db_data_ratio[30m]) > 0) < 6 * 3600
          )
          and (
            (
              etcd_server:db_fast_fill_seconds
              or min_over_time(etcd_server:db_overflow_ratio[30m1s]) > 0
              unless max_over_time(etcd_server:db_data_burst_ratio[2h])
              > 0.9 * (max_over_time(etcd_server:db_data_ratio[2h]) - min_over_time(etcd_server:db_data_ratio[6h]))
              unless (max_over_time(etcd_server:db_data_burst_ratio[2h]) > 0.03 and etcd_server:db_data_ratio < 0.5)
            )
            unless etcd_server:db_file_ratio > 0.98
            or
            etcd_server:db_filling_seconds unless etcd_server:db_file_ratio < 0.9 * max_over_time(etcd_server:db_file_ratio[8m])
          )

      - alert: EtcdServerDatabaseFillingUp
        expr: >-
          min by (cluster, via, instance, pod, member) (label_replace(label_join(
            round(etcd_server:db_filling_seconds, 60)
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        labels: {severity: warning, origin: native, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is filling up.'
          description: >-
            {{ if $value }}At its recent growth rate, {{ or $labels.member $labels.pod $labels.instance }} will reach its quota in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}
            {{- else }}{{ or $labels.member $labels.pod $labels.instance }} has little or no room left{{ end }}.
            At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was filling up.'
          command: etcd-monitor ctl --local census --live=30s
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.cluster | urlquery }}

      - record: etcd_server:db_seconds_left
        expr: >-
          clamp_min(round(etcd_server:db_filling_seconds < 15 * 60, 60), 60)
          and etcd_server:db_file_ratio > 0.5
          and etcd_server:db_file_ratio > etcd_server:db_file_ratio offset 3m

      # The file is nearly full, or little time was left just now, as between two batches of writes.
      - record: etcd_server:db_endangered
        expr: >-
          etcd_server:db_file_ratio > 0.95
          or etcd_server:db_file_ratio > 0.5 and min_over_time(etcd_server:db_filling_seconds[6m]) < 15 * 60

      - alert: EtcdServerDatabaseFillingUp
        expr: |-
          # starts
          min by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:db_seconds_left
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by (cluster, via, instance, pod, member) (ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="critical"})
            and on (cluster, via) label_replace(label_join(
              etcd_server:partly_unseen or etcd_server:db_endangered
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            # clears
            unless on (cluster, via, instance, pod, member) label_replace(label_join(
              (etcd_server:db_file_ratio unless etcd_server:db_endangered) or etcd_server:target_removed
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        labels: {severity: critical, origin: native, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is about to reach its quota.'
          description: >-
            {{ if $value }}At its recent growth rate, {{ or $labels.member $labels.pod $labels.instance }} will be full in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}Recovery of
            {{ or $labels.member $labels.pod $labels.instance }} has not been confirmed{{ end }}. At the quota, {{ $labels.cluster }}
            will reject writes.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was about to reach its quota.'
          command: etcd-monitor ctl --local census --live=30s
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.cluster | urlquery }}
