groups:
  # When the database will reach its quota.
  - name: etcd-monitor-growth
    rules:
      # The file, and the part of it in use, as fractions of the quota.
      - record: etcd_monitor:db_file_ratio
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_db_size_bytes[5m]))
          / max by (cluster, member) (last_over_time(etcd_monitor_member_db_quota_bytes[5m]) > 0)

      - record: etcd_monitor:db_data_ratio
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_db_in_use_bytes[5m]))
          / max by (cluster, member) (last_over_time(etcd_monitor_member_db_quota_bytes[5m]) > 0)

      # The growth within seven minutes (420 seconds; the range adds one evaluation). That
      # covers an import of five minutes, even with two minutes between scrapes.
      - record: etcd_monitor:db_file_burst_ratio
        expr: etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[8m])

      - record: etcd_monitor:db_data_burst_ratio
        expr: etcd_monitor:db_data_ratio - min_over_time(etcd_monitor:db_data_ratio[8m])

      # Slow growth: the data in a day if it will not fit, otherwise 0. To ignore a cluster that
      # was just filled, it needs three hours of history, 30 % of the quota in use, and the
      # same trend over two and six hours.
      # If the file is smaller than the data was, the trend is that from before a repair.
      - record: etcd_monitor:db_overflow_ratio
        expr: >-
          predict_linear(etcd_monitor:db_in_use_bytes[2h], 86400) / last_over_time(etcd_monitor:db_quota_bytes[5m]) > 1
          and predict_linear(etcd_monitor:db_in_use_bytes[6h], 86400) > last_over_time(etcd_monitor:db_quota_bytes[5m])
          and last_over_time(etcd_monitor:db_in_use_bytes[10m] offset 3h)
          and etcd_monitor:db_data_ratio > 0.3
          unless etcd_monitor:db_size_bytes < 0.9 * max_over_time(etcd_monitor:db_in_use_bytes[2h])
          or 0 * etcd_monitor:db_data_ratio

      # Fast growth: the time that is left. Each case subtracts the largest burst from the growth
      # in a longer range, which leaves nothing of an import or a snapshot. The rest must be
      # significant compared with the free quota.
      # 1. The file is full in 40 minutes. Compaction causes no saw-tooth in its size.
      # 2. The file is full in two hours, and has grown for long, possibly in steps.
      # 3. The data grows into free pages, beyond its last peak. This looks only 18 minutes
      #    ahead, because the time between two hourly compactions looks the same.
      - record: etcd_monitor:db_fast_fill_seconds
        expr: >-
          420 * (1 - etcd_monitor:db_file_ratio) / (etcd_monitor:db_file_burst_ratio > 0) < 40 * 60
          and etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[20m])
          - max_over_time(etcd_monitor:db_file_burst_ratio[13m]) > (1 - etcd_monitor:db_file_ratio) / 10
          or
          420 * (1 - etcd_monitor:db_file_ratio) / (etcd_monitor:db_file_burst_ratio > 0) < 2 * 3600
          and etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[2h])
          - max_over_time(etcd_monitor:db_file_burst_ratio[113m]) > 1 - etcd_monitor:db_file_ratio
          or
          420 * (1 - etcd_monitor:db_data_ratio)
          / (etcd_monitor:db_data_ratio - max_over_time(etcd_monitor:db_data_ratio[10m] offset 7m) > 0) < 18 * 60
          and etcd_monitor:db_data_ratio - min_over_time(etcd_monitor:db_data_ratio[20m])
          - max_over_time(etcd_monitor:db_data_burst_ratio[13m]) > (1 - etcd_monitor:db_data_ratio) / 8

      # Exists while the alert fires. It replaces `for`, which cannot differ by speed.
      # * It begins with fast growth, or with half an hour of slow growth, unless the database is
      #   full already. Slow growth does not count if one burst explains it, or after any large
      #   burst below half the quota.
      # * It continues while any of the estimates in the first part has a value, so through the
      #   pause between two steps, and while the file is full. It ends if the file shrinks.
      - record: etcd_monitor:db_filling_seconds
        expr: >-
          (
            0 * (etcd_monitor:db_file_ratio >= 1)
            or etcd_monitor:db_fast_fill_seconds
            or 3900 * (1 - etcd_monitor:db_file_ratio)
            / (etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[65m]) > 0) < 2 * 86400
            or 86400 * (1 - etcd_monitor:db_data_ratio) / ((etcd_monitor:db_overflow_ratio > 0) - etcd_monitor:db_data_ratio)
            or (1 - etcd_monitor:db_data_ratio) / (deriv(etcd_monitor:db_data_ratio[30m]) > 0) < 6 * 3600
          )
          and (
            (
              etcd_monitor:db_fast_fill_seconds
              or min_over_time(etcd_monitor:db_overflow_ratio[30m1s]) > 0
              unless max_over_time(etcd_monitor:db_data_burst_ratio[2h])
              > 0.9 * (max_over_time(etcd_monitor:db_data_ratio[2h]) - min_over_time(etcd_monitor:db_data_ratio[6h]))
              unless (max_over_time(etcd_monitor:db_data_burst_ratio[2h]) > 0.03 and etcd_monitor:db_data_ratio < 0.5)
            )
            unless etcd_monitor:db_file_ratio > 0.98
            or
            etcd_monitor:db_filling_seconds unless etcd_monitor:db_file_ratio < 0.9 * max_over_time(etcd_monitor:db_file_ratio[8m])
          )

      # While the file is growing, the figure is the exporter's, as on the page and the dashboards.
      - alert: EtcdDatabaseFillingUp
        expr: >-
          round(
            min by (cluster, member) (etcd_monitor_member_db_seconds_to_quota) < 2 * 86400
            and on (cluster, member) etcd_monitor:db_filling_seconds
            or max by (cluster, member) (etcd_monitor:db_filling_seconds)
          , 60)
        labels: {severity: warning, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is filling up.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}At its recent growth rate, {{ $labels.member }} will reach its quota in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}
            {{- else }}{{ $labels.member }} has little or no room left{{ end }}.
            At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was filling up.'
          command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Exists if a database that is filling up has less than a quarter of an hour left, and its
      # file is over half the quota and still growing. It is at least a minute, because 0 marks a
      # held page.
      - record: etcd_monitor:db_seconds_left
        expr: >-
          clamp_min(round(
            min by (cluster, member) (etcd_monitor_member_db_seconds_to_quota or etcd_monitor:db_filling_seconds) < 15 * 60
          , 60), 60)
          and on (cluster, member) etcd_monitor:db_filling_seconds
          and on (cluster, member) etcd_monitor:db_file_ratio > 0.5
          and on (cluster, member) etcd_monitor:db_file_ratio > etcd_monitor:db_file_ratio offset 3m

      # The file is nearly full, or little time was left just now, as between two batches of writes.
      # Unlike keep_firing_for, this ends with a repair, and repeats no old forecast.
      - record: etcd_monitor:db_endangered
        expr: >-
          etcd_monitor:db_file_ratio > 0.95
          or etcd_monitor:db_file_ratio > 0.5
          and (last_over_time(etcd_monitor:db_seconds_left[6m]) or min_over_time(etcd_monitor:db_filling_seconds[6m]) < 15 * 60)

      - alert: EtcdDatabaseFillingUp
        expr: |-
          # starts
          min by (cluster, member) (etcd_monitor:db_seconds_left)
          or (
            # holds
            0 * group by (cluster, member) (ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="critical"})
            and on (cluster, member) (last_over_time(etcd_monitor:member_unseen[3m]) or etcd_monitor:db_file_ratio)
            # clears
            unless on (cluster, member) (etcd_monitor:db_file_ratio unless etcd_monitor:db_endangered)
          )
        labels: {severity: critical, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is about to reach its quota.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}At its recent growth rate, {{ $labels.member }} will be full in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}Recovery of {{ $labels.member }} has not
            been confirmed{{ end }}. At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was about to reach its quota.'
          command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}
