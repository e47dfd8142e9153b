groups:
  # Growth over hours. The exceptions read the ratios, which outlast a lost scrape at any interval, because one
  # that lapsed for a single evaluation would start the alert.
  - name: etcd-monitor-growth-trends
    interval: 1m
    rules:
      # Slow growth: the fraction of the quota that the data will take in a day if that is over 1,
      # otherwise 0. The conditions exclude a cluster that was just filled.
      # Tested in rules/tests/exporter_all_history.yml and exporter_all_mixin.yml.
      - record: etcd_monitor:db_overflow_ratio
        expr: |-
          (
            # The trends over two and six hours both exceed the quota.
            predict_linear(etcd_monitor:db_in_use_bytes[2h], 86400) / last_over_time(etcd_monitor:db_quota_bytes[5m]) > 1
            and predict_linear(etcd_monitor:db_in_use_bytes[6h], 86400) > last_over_time(etcd_monitor:db_quota_bytes[5m])
            # There are three hours of history, and enough data.
            and last_over_time(etcd_monitor:db_in_use_bytes[10m] offset 3h)
            and etcd_monitor:db_in_use_bytes > 0.3 * etcd_monitor:db_quota_bytes
            # If the file is smaller than the data was, the trend predates a repair.
            unless etcd_monitor:db_size_bytes < 0.9 * max_over_time(etcd_monitor:db_in_use_bytes[2h])
          )
          or 0 * etcd_monitor:db_in_use_bytes

      # Slow growth that has lasted for half an hour.
      - record: etcd_monitor:db_slow_growth
        expr: |-
          min_over_time(etcd_monitor:db_overflow_ratio[30m1s]) > 0
          # It is ignored if one burst explains it.
          unless max_over_time(etcd_monitor:db_data_burst_ratio[2h])
            > 0.9 * (max_over_time(etcd_monitor:db_data_ratio[2h]) - min_over_time(etcd_monitor:db_data_ratio[6h]))
          # Below half the quota, it is ignored after any large burst.
          unless (max_over_time(etcd_monitor:db_data_burst_ratio[2h]) > 0.03 and last_over_time(etcd_monitor:db_data_ratio[3m]) < 0.5)

      # Most of the growth was compacted away. The file keeps its size, so it still yields a forecast.
      # Tested in rules/tests/exporter_growth_filling.yml.
      - record: etcd_monitor:db_growth_compacted
        expr: |-
          last_over_time(etcd_monitor:db_data_ratio[3m]) < 0.9 * max_over_time(etcd_monitor:db_data_ratio[2h])
          and last_over_time(etcd_monitor:db_data_ratio[3m])
            < (min_over_time(etcd_monitor:db_data_ratio[2h]) + last_over_time(etcd_monitor:db_file_ratio[3m])) / 2
          # The quota applies to the file.
          and last_over_time(etcd_monitor:db_file_ratio[3m]) <= 0.95
          # Regular batches have been leaving more and more data behind.
          unless min_over_time(etcd_monitor:db_data_ratio[2h]) - min_over_time(etcd_monitor:db_data_ratio[6h])
            > (1 - last_over_time(etcd_monitor:db_data_ratio[3m])) / 48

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

      # Fast growth: the seconds left until the quota is reached. In each branch, the first condition
      # is the forecast. The second subtracts the largest burst from the growth over a longer range,
      # which cancels out a single import or snapshot. The remaining growth must be significant
      # compared with the free quota.
      # The first two branches use the file size, in which compaction causes no saw-tooth. The third
      # looks only 18 minutes ahead, because the growth between two hourly compactions looks the same.
      # Tested in rules/tests/exporter_growth_filling.yml and internal/tests/ruletest/filling_test.go.
      - record: etcd_monitor:db_fast_fill_seconds
        expr: |-
          (
            # The file will be full within 40 minutes.
            420 * (1 - etcd_monitor:db_file_ratio) / (etcd_monitor:db_file_burst_ratio > 0) < 40 * 60
            and etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[20m])
              - max_over_time(etcd_monitor:db_file_burst_ratio[13m]) > (1 - etcd_monitor:db_file_ratio) / 10
          ) or (
            # It will be full within two hours, after long growth, possibly in steps.
            420 * (1 - etcd_monitor:db_file_ratio) / (etcd_monitor:db_file_burst_ratio > 0) < 2 * 3600
            and etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[2h])
              - max_over_time(etcd_monitor:db_file_burst_ratio[113m]) > 1 - etcd_monitor:db_file_ratio
          ) or (
            # The data is growing into free pages, beyond its last peak.
            420 * (1 - etcd_monitor:db_data_ratio)
              / (etcd_monitor:db_data_ratio - max_over_time(etcd_monitor:db_data_ratio[10m] offset 7m) > 0) < 18 * 60
            and etcd_monitor:db_data_ratio - min_over_time(etcd_monitor:db_data_ratio[20m])
              - max_over_time(etcd_monitor:db_data_burst_ratio[13m]) > (1 - etcd_monitor:db_data_ratio) / 8
          )

      # The seconds left. This series exists while the warning fires, and replaces `for`, which cannot
      # depend on the speed of the growth. The first block supplies the value, from the first estimate
      # that has one. The second block decides when the series begins and ends. Once begun, it continues
      # while any estimate has a value, so also between two steps of growth and while the file is full.
      # Tested in rules/tests/exporter_growth_filling.yml, exporter_growth.yml and exporter_all_mixin.yml.
      - record: etcd_monitor:db_filling_seconds
        expr: |-
          (
            # The file is full.
            0 * (etcd_monitor:db_file_ratio >= 1)
            or etcd_monitor:db_fast_fill_seconds
            # At the rate of the last hour, the file fills within two days.
            or 3900 * (1 - etcd_monitor:db_file_ratio)
              / (etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[65m]) > 0) < 2 * 86400
            # Slow growth reaches the quota within a day.
            or 86400 * (1 - etcd_monitor:db_data_ratio) / ((etcd_monitor:db_overflow_ratio > 0) - etcd_monitor:db_data_ratio)
            # The recent trend of the data reaches it within six hours.
            or (1 - etcd_monitor:db_data_ratio) / (deriv(etcd_monitor:db_data_ratio[30m]) > 0) < 6 * 3600
          )
          and (
            # It begins with fast or slow growth, unless the file is already full.
            ((etcd_monitor:db_fast_fill_seconds or etcd_monitor:db_slow_growth) unless etcd_monitor:db_file_ratio > 0.98)
            # It continues until the file shrinks.
            or (etcd_monitor:db_filling_seconds unless etcd_monitor:db_file_ratio < 0.9 * max_over_time(etcd_monitor:db_file_ratio[8m]))
          )

      # The file has stopped growing, and the data grows at less than a fifth of its earlier rate.
      - record: etcd_monitor:db_growth_paused
        expr: >-
          max_over_time(etcd_monitor:db_data_burst_ratio[5m]) < max_over_time(etcd_monitor:db_data_burst_ratio[2h]) / 5
          and etcd_monitor:db_file_burst_ratio == 0

      # While the file is growing, the value is the exporter's own forecast, which the page and the
      # dashboards also show.
      # Tested in rules/tests/exporter_growth.yml and exporter_growth_filling.yml.
      - alert: EtcdDatabaseFillingUp
        # Fires when fast growth will reach the quota within two hours, or steady growth within a day.
        expr: |-
          round(
            # The forecast of the exporter is preferred if it is under two days.
            (
              min by (cluster, member) (etcd_monitor_member_db_seconds_to_quota) < 2 * 86400
              and on (cluster, member) etcd_monitor:db_filling_seconds
            )
            or max by (cluster, member) (etcd_monitor:db_filling_seconds)
          , 60)
          # The forecast is left running after a compaction, so that new growth alerts at once.
          unless on (cluster, member) (etcd_monitor:db_growth_paused and etcd_monitor:db_growth_compacted)
        labels: {severity: warning, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is filling up.'
          description: >-
            ${cause_of_member}
            {{ if $value }}{{ if printf "etcd_monitor:db_growth_paused{cluster=%q,member=%q}" $labels.cluster $labels.member | query -}}
            The growth has paused. If it resumes,{{ else }}At its recent growth rate,{{ end }}
            {{ $labels.member }} will reach its quota in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}
            {{- else }}{{ $labels.member }} has little or no room left{{ end }}.
            At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was filling up.'
          command: etcd-monitor ctl census --live=30s ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Exists if a database that is filling up has less than a quarter of an hour left, and its
      # file is over half the quota and still growing. Growth into free pages may be a regular batch.
      # The value is at least a minute, because 0 marks a held page.
      # Tested in rules/tests/exporter_growth_filling.yml and internal/tests/faulttest/batches_test.go.
      - record: etcd_monitor:db_seconds_left
        expr: >-
          clamp_min(round(
            min by (cluster, member) (etcd_monitor_member_db_seconds_to_quota or etcd_monitor:db_filling_seconds) < 15 * 60
          , 60), 60)
          and on (cluster, member) etcd_monitor:db_filling_seconds
          and on (cluster, member) etcd_monitor:db_file_ratio > 0.5
          and on (cluster, member) etcd_monitor:db_file_ratio > etcd_monitor:db_file_ratio offset 3m

      # Databases for which the page must continue. Unlike keep_firing_for, this ends with a repair
      # and does not repeat an old forecast.
      # Tested in rules/tests/exporter_growth_filling.yml.
      - record: etcd_monitor:db_endangered
        expr: |-
          # The file is nearly full.
          etcd_monitor:db_file_ratio > 0.95
          or (
            # Little time was left just now, as between two batches of writes.
            etcd_monitor:db_file_ratio > 0.5
            and (last_over_time(etcd_monitor:db_seconds_left[6m]) or min_over_time(etcd_monitor:db_filling_seconds[6m]) < 15 * 60)
            unless (etcd_monitor:db_growth_paused and etcd_monitor:db_growth_compacted)
          )

      # Tested in rules/tests/exporter_growth_filling.yml.
      - alert: EtcdDatabaseFillingUp
        # Fires when a growing file above half its quota will reach it within 15 minutes.
        expr: |-
          # starts
          min by (cluster, member) (etcd_monitor:db_seconds_left)
          or (
            # holds
            0 * group by (cluster, member) (ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="critical"})
            and on (cluster, member) (last_over_time(etcd_monitor:member_unseen[3m]) or etcd_monitor:db_file_ratio)
            # clears
            # The file is measured and is out of danger.
            unless on (cluster, member) (etcd_monitor:db_file_ratio unless etcd_monitor:db_endangered unless on (cluster) etcd_monitor:cluster_unseen)
          )
        labels: {severity: critical, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is about to reach its quota.'
          description: >-
            ${cause_of_member}
            {{ if $value }}At its recent growth rate, {{ $labels.member }} will be full in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}Recovery of {{ $labels.member }} has not
            been confirmed{{ end }}. At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was about to reach its quota.'
          command: etcd-monitor ctl census --live=30s ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
