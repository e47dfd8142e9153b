groups:
  # When the database will reach its quota.
  - name: etcd-native-growth
    rules:
      # The file, and the part of it in use, as fractions of the quota.
      # etcd-monitor.rules.yml makes the same forecasts as this group, and explains them.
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

      # Each of these long ranges is needed more than once.
      - record: etcd_server:db_data_burst_ratio:max2h
        expr: max_over_time(etcd_server:db_data_burst_ratio[2h])
      - record: etcd_server:db_data_ratio:max2h
        expr: max_over_time(etcd_server:db_data_ratio[2h])
      - record: etcd_server:db_data_ratio:min2h
        expr: min_over_time(etcd_server:db_data_ratio[2h])
      - record: etcd_server:db_data_ratio:min6h
        expr: min_over_time(etcd_server:db_data_ratio[6h])

      # Tested in rules/tests/native_growth.yml and native_growth_loads.yml.
      - record: etcd_server:db_overflow_ratio
        expr: |-
          (
            max by (cluster, job, via, instance, pod, member) (label_replace(label_join(
              # The trends over two and six hours both exceed the quota.
              predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[2h], 86400) / (last_over_time(etcd_server_quota_backend_bytes[5m]) > 0) > 1
              and predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[6h], 86400) > last_over_time(etcd_server_quota_backend_bytes[5m])
              # There are three hours of history.
              and last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[10m] offset 3h)
              # If the file is smaller than the data was, the trend predates a repair.
              unless last_over_time(etcd_mvcc_db_total_size_in_bytes[5m]) < 0.9 * max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[2h])
            , "was", "", "job"), "job", "", "cluster", ".+"))
            # There is enough data.
            and on (cluster, job, via, instance, pod, member) etcd_server:db_data_ratio > 0.3
          )
          # All other members get the value 0.
          or on (cluster, job, via, instance, pod, member) 0 * etcd_server:db_data_ratio

      # Tested in rules/tests/native_growth_filling.yml and internal/tests/ruletest/filling_test.go.
      - record: etcd_server:db_fast_fill_seconds
        expr: |-
          (
            # The file will be full within 40 minutes.
            420 * (1 - etcd_server:db_file_ratio) / (etcd_server:db_file_burst_ratio > 0) < 40 * 60
            and etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[20m])
              - max_over_time(etcd_server:db_file_burst_ratio[13m]) > (1 - etcd_server:db_file_ratio) / 10
          ) or (
            # It will be full within two hours, after long growth, possibly in steps.
            420 * (1 - etcd_server:db_file_ratio) / (etcd_server:db_file_burst_ratio > 0) < 2 * 3600
            and etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[2h])
              - max_over_time(etcd_server:db_file_burst_ratio[113m]) > 1 - etcd_server:db_file_ratio
          ) or (
            # The data is growing into free pages, beyond its last peak.
            420 * (1 - etcd_server:db_data_ratio)
              / (etcd_server:db_data_ratio - max_over_time(etcd_server:db_data_ratio[10m] offset 7m) > 0) < 18 * 60
            and etcd_server:db_data_ratio - min_over_time(etcd_server:db_data_ratio[20m])
              - max_over_time(etcd_server:db_data_burst_ratio[13m]) > (1 - etcd_server:db_data_ratio) / 8
          )

      # Tested in rules/tests/native_growth_filling.yml, native_growth.yml and native_growth_loads.yml.
      - record: etcd_server:db_filling_seconds
        expr: |-
          (
            # The file is full.
            0 * (etcd_server:db_file_ratio >= 1)
            or etcd_server:db_fast_fill_seconds
            # At the rate of the last hour, the file fills within two days.
            or 3900 * (1 - etcd_server:db_file_ratio)
              / (etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[65m]) > 0) < 2 * 86400
            # Slow growth reaches the quota within a day.
            or 86400 * (1 - etcd_server:db_data_ratio) / ((etcd_server:db_overflow_ratio > 0) - etcd_server:db_data_ratio)
            # The recent trend of the data reaches it within six hours.
            or (1 - etcd_server:db_data_ratio) / (deriv(etcd_server:db_data_ratio[30m]) > 0) < 6 * 3600
          )
          and (
            (
              (
                # It begins with fast growth, or after half an hour of slow growth.
                etcd_server:db_fast_fill_seconds
                or (
                  min_over_time(etcd_server:db_overflow_ratio[30m1s]) > 0
                  # Slow growth is ignored if one burst explains it.
                  unless etcd_server:db_data_burst_ratio:max2h
                    > 0.9 * (etcd_server:db_data_ratio:max2h - etcd_server:db_data_ratio:min6h)
                  # Below half the quota, it is ignored after any large burst.
                  unless (etcd_server:db_data_burst_ratio:max2h > 0.03 and etcd_server:db_data_ratio < 0.5)
                )
              )
              # It does not begin if the file is already full.
              unless etcd_server:db_file_ratio > 0.98
            )
            # It continues until the file shrinks.
            or (etcd_server:db_filling_seconds unless etcd_server:db_file_ratio < 0.9 * max_over_time(etcd_server:db_file_ratio[8m]))
          )

      - record: etcd_server:db_growth_paused
        expr: >-
          max_over_time(etcd_server:db_data_burst_ratio[5m]) < etcd_server:db_data_burst_ratio:max2h / 5
          and etcd_server:db_file_burst_ratio == 0

      # Tested in rules/tests/native_growth_filling.yml.
      - record: etcd_server:db_growth_undone
        expr: |-
          etcd_server:db_growth_paused
          and etcd_server:db_data_ratio < 0.9 * etcd_server:db_data_ratio:max2h
          and etcd_server:db_data_ratio < (etcd_server:db_data_ratio:min2h + etcd_server:db_file_ratio) / 2
          # The quota applies to the file.
          and etcd_server:db_file_ratio <= 0.95
          # Regular batches have been leaving more and more data behind.
          unless etcd_server:db_data_ratio:min2h - etcd_server:db_data_ratio:min6h > (1 - etcd_server:db_data_ratio) / 48

      # Tested in rules/tests/native_growth.yml and native_growth_filling.yml.
      - alert: EtcdServerDatabaseFillingUp
        # Fires when steady growth will reach the quota within a day, or fast growth within two hours.
        expr: >-
          min by (cluster, via, instance, pod, member) (label_replace(label_join(
            round(etcd_server:db_filling_seconds unless etcd_server:db_growth_undone, 60)
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        labels: {severity: warning, origin: native, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is filling up.'
          description: >-
            {{ if $value }}{{ if printf "etcd_server:db_growth_paused{cluster=%q,instance=%q} or etcd_server:db_growth_paused{job=%q,instance=%q}"
            $labels.cluster $labels.instance $labels.cluster $labels.instance | query -}}
            The growth has paused. If it resumes,{{ else }}At its recent growth rate,{{ end }}
            {{ or $labels.member $labels.pod $labels.instance }} will reach its quota in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}
            {{- else }}{{ or $labels.member $labels.pod $labels.instance }} has little or no room left{{ end }}.
            At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was filling up.'
          command: etcd-monitor ctl --local census --live=30s
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Tested in rules/tests/native_growth_filling.yml.
      - record: etcd_server:db_seconds_left
        expr: |-
          # Less than a quarter of an hour is left.
          clamp_min(round(etcd_server:db_filling_seconds < 15 * 60, 60), 60)
          # The file is over half the quota, and is still growing.
          and etcd_server:db_file_ratio > 0.5
          and etcd_server:db_file_ratio > etcd_server:db_file_ratio offset 3m

      # Databases for which the page must continue.
      # Tested in rules/tests/native_growth_filling.yml.
      - record: etcd_server:db_endangered
        expr: |-
          # The file is nearly full.
          etcd_server:db_file_ratio > 0.95
          # Little time was left just now, as between two batches of writes.
          or (etcd_server:db_file_ratio > 0.5 and min_over_time(etcd_server:db_filling_seconds[6m]) < 15 * 60 unless etcd_server:db_growth_undone)

      # Tested in rules/tests/native_growth_filling.yml.
      - alert: EtcdServerDatabaseFillingUp
        # Fires when a growing file is over half its quota, and will reach it within 15 minutes.
        expr: |-
          # starts
          min by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:db_seconds_left
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by (cluster, via, instance, pod, member) (ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="critical"})
            and on (cluster, via) label_replace(label_join(
              # A member cannot be measured, or a database is still in danger.
              etcd_server:partly_unseen or etcd_server:db_endangered
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            # clears
            unless on (cluster, via, instance, pod, member) label_replace(label_join(
              # The file is measured and is out of danger, or the member was removed.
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
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
