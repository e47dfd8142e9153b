groups:
  - name: etcd-native-database
    rules:
      # A quota of -1 means none. etcd compares the quota with the size of the file,
      # free pages included.
      - alert: EtcdServerDatabaseNearQuota
        # Fires when the database file exceeds `db_quota_ratio_warning` of its quota.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes[3m]) / (last_over_time(etcd_server_quota_backend_bytes[3m]) > 0) > 0.8
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is close to its quota.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} is at {{ $value | printf "%.3g" | humanizePercentage }} of
            its quota. At 100%, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was close to its quota.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # This also fires together with EtcdServerAlarmActive, whose metric is lost when the members restart.
      # Tested in rules/tests/native_space.yml and native_all_unseen.yml.
      - alert: EtcdServerDatabaseNearQuota
        # Fires when the database file exceeds `db_quota_ratio_critical` of its quota.
        expr: |-
          # starts
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes[3m]) / (last_over_time(etcd_server_quota_backend_bytes[3m]) > 0) > 0.95
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by (cluster, via, instance, pod, member) (ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"})
            and on (cluster, via) label_replace(label_join(
              # A member cannot be measured, or this page is pending, as for the new address of a member.
              etcd_server:partly_unseen or ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="pending",severity="critical"}
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            # clears
            unless on (cluster, via, instance, pod, member) label_replace(label_join(
              # The size is measured again, or the member was removed.
              etcd_mvcc_db_total_size_in_bytes or etcd_server:target_removed
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        for: 5m
        labels: {severity: critical, origin: native, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} has almost reached its quota.'
          description: >-
            {{ if $value }}{{ or $labels.member $labels.pod $labels.instance }} is at
            {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At 100%, {{ $labels.cluster }} will
            reject writes{{ else }}{{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} cannot be measured
            right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} had almost reached its quota.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # The free space of a fragmented file. The minimum applies to that space: small
      # databases do not matter, and a large file may be nearly empty.
      - record: etcd_server:db_fragmented_bytes
        expr: >-
          max by (cluster, job, via, instance, pod, member) (
            (last_over_time(etcd_mvcc_db_total_size_in_bytes[5m]) - last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[5m]) > 200 * 1024 * 1024)
            > last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[5m])
          )

      # The free space comes back with each compaction, so the alert ends only when the file shrinks,
      # or has not been fragmented for a day.
      - alert: EtcdServerDatabaseFragmented
        # Fires when over half of the database file, and over 200 MiB, is free space.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:db_fragmented_bytes
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          or max by (cluster, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes[5m]) - last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[5m])
            and on (cluster, job, instance) last_over_time(etcd_server:db_fragmented_bytes[1d])
            unless resets(etcd_mvcc_db_total_size_in_bytes[10m]) > 0
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          and on (cluster, via, instance, pod, member) ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing"}
        for: 30m
        labels: {severity: info, origin: native, kind: database_fragmented, type: disk_usage}
        annotations:
          summary: 'More than half of the database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is free space.'
          description: >-
            Defragmenting {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} would free
            {{ $value | humanize1024 }}B.
          resolved: 'Much of the database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was free space.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Since etcd 3.6, etcd_debugging_server_alarms goes up each time an alarm is
      # raised, once for every write in flight, but down by only one when it is
      # disarmed. So it stays above 0 until the member restarts, and then it is gone
      # even if the alarm is still active.
      - record: etcd_server:alarms
        expr: sum by (cluster, job, instance) (etcd_debugging_server_alarms)

      # To tell whether an alarm is over, this records the number of puts at the time the count
      # last rose, or at the last restart. The offset selects the count of the previous evaluation.
      # That count is recorded first, so that a scrape between the two rules cannot hide a rise.
      - record: etcd_server:puts_at_alarm
        expr: |-
          (
            # The alarm count has just risen or appeared.
            (
              max by (cluster, job, instance) (etcd_mvcc_put_total)
              and on (cluster, job, instance) (
                sum by (cluster, job, instance) (etcd_debugging_server_alarms)
                unless on (cluster, job, instance)
                  sum by (cluster, job, instance) (etcd_debugging_server_alarms)
                  <= max by (cluster, job, instance) (last_over_time(etcd_server:alarms[1h] offset 1ms))
              )
            )
            # A restart has reset the number of puts.
            or max by (cluster, job, instance) (etcd_mvcc_put_total) < on (cluster, job, instance) last_over_time(etcd_server:puts_at_alarm[1h])
            # Otherwise the recorded number is kept.
            or max by (cluster, job, instance) (last_over_time(etcd_server:puts_at_alarm[1h]))
            # The first rise was missed. Without this branch, the alert would never end.
            or max by (cluster, job, instance) (etcd_mvcc_put_total)
          )
          and on (cluster, job, instance) sum by (cluster, job, instance) (etcd_debugging_server_alarms) > 0

      # Within one process, the alarm count falls only when the alarm is disarmed, and rises again if
      # the alarm is raised again. This records the count that remains after a fall.
      - record: etcd_server:alarm_disarmed
        expr: |-
          (
            # The count has fallen.
            max by (cluster, job, instance, server_id, alarm_type) (etcd_debugging_server_alarms < max_over_time(etcd_debugging_server_alarms[20m]))
            # It has not changed since it fell.
            or max by (cluster, job, instance, server_id, alarm_type) (etcd_debugging_server_alarms)
              == on (cluster, job, instance, server_id, alarm_type) last_over_time(etcd_server:alarm_disarmed[15m])
          )
          # A fall across a restart proves nothing.
          unless on (cluster, job, instance) (resets(process_cpu_seconds_total[20m]) > 0 or resets(etcd_mvcc_put_total[20m]) > 0)

      # etcd rejects every put while either alarm is active, so a successful put proves that the alarm
      # was disarmed. That also works if a fall of the count was hidden by a rise between the same two
      # scrapes.
      - record: etcd_server:alarm_active
        expr: |-
          group by (cluster, job, via, server_id, alarm) (label_replace(label_replace(label_join(
            etcd_debugging_server_alarms > 0
            # A put has succeeded since the alarm was last raised.
            unless on (cluster, job, instance)
              max by (cluster, job, instance) (etcd_mvcc_put_total) > on (cluster, job, instance) etcd_server:puts_at_alarm
            # The count has fallen, so the alarm was disarmed.
            unless on (cluster, job, instance, server_id, alarm_type) etcd_server:alarm_disarmed
          , "was", "", "job"), "job", "", "cluster", ".+"), "alarm", "$1", "alarm_type", "(.*)"))

      # Tested in rules/tests/native_space.yml and native_space_alarms.yml.
      - alert: EtcdServerAlarmActive
        # Fires when a member reports an alarm, and nothing shows that it was disarmed.
        expr: |-
          # starts
          (
            group by (cluster, via, server_id, alarm) (label_replace(label_join(
              etcd_server:alarm_active
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
            # An exporter that sees no such alarm takes precedence, because it reads the alarms directly.
            unless on (cluster, alarm) max by (cluster, alarm) (last_over_time(etcd_monitor_member_alarm_active[3m])) == 0
          )
          or (
            # holds
            group by (cluster, via, server_id, alarm) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})
            and on (cluster, via) label_replace(label_join(
              etcd_server:cluster_unseen
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        keep_firing_for: 3m
        labels: {severity: critical, origin: native, kind: alarm_active, type: system_alarm}
        annotations:
          summary: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.cluster }} became full{{ else }}The {{ $labels.alarm }} alarm is active in etcd cluster {{ $labels.cluster }}{{ end }}.'
          description: >-
            {{ $labels.cluster }} rejects writes until the {{ $labels.alarm }} alarm on {{ $labels.server_id }} is disarmed.
            {{- if eq $labels.alarm "NOSPACE" }} {{- range printf
            "max(etcd_mvcc_db_total_size_in_bytes and on (cluster, job, instance) (etcd_debugging_server_alarms{cluster=%q} or etcd_debugging_server_alarms{job=%q,server_id=%q}))"
            $labels.cluster $labels.cluster $labels.server_id | query }} Size: {{ .Value | humanize1024 }}B {{- range printf
            "min(etcd_server_quota_backend_bytes > 0 and on (cluster, job, instance) (etcd_debugging_server_alarms{cluster=%q} or etcd_debugging_server_alarms{job=%q,server_id=%q}))"
            $labels.cluster $labels.cluster $labels.server_id | query }}, quota:
            {{ .Value | humanize1024 }}B{{ end }}.{{ end }} Reclaim space if needed, then disarm the alarm {{- else }} Do not disarm it until the cause is
            fixed{{ end }}.
          resolved: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.cluster }} was full{{ else }}The {{ $labels.alarm }} alarm was active in etcd cluster {{ $labels.cluster }}{{ end }}.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Every member applies every put, so all of them have the same keys. Deleted keys count until
      # they are compacted, so keep_firing_for bridges the dip after an hourly compaction.
      - alert: EtcdServerKeysGrowth
        # Fires when there are over 100000 keys, more than twice as many as a day ago.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            last_over_time(etcd_debugging_mvcc_keys_total[5m]) > 100000
            and last_over_time(etcd_debugging_mvcc_keys_total[5m]) > 2 * last_over_time(etcd_debugging_mvcc_keys_total[3m] offset 1d)
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 30m
        keep_firing_for: 1h
        labels: {severity: info, origin: native, kind: keys_growth, type: disk_usage}
        annotations:
          summary: 'The number of keys in etcd cluster {{ $labels.cluster }} has doubled within a day.'
          description: >-
            {{ $labels.cluster }} has {{ $value | printf "%.0f" }} keys, more than twice as many as a day ago.
          resolved: 'etcd cluster {{ $labels.cluster }} had many more keys than a day before.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Never sent to anyone. Alertmanager uses it to mute other alerts for the
      # member, which does not respond until it is finished.
      - alert: EtcdServerDefragRunning
        # Fires when a member is being defragmented.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_disk_defrag_inflight
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")) == 1
        labels: {severity: none, origin: native, kind: defrag_running, type: disk_usage}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is being defragmented.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} will not respond until its
            defragmentation has finished.
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

  # Leases over a day.
  - name: etcd-native-leases
    interval: 1m
    rules:
      # An expired lease is revoked on every member, so the revocations already
      # include the expired leases. etcd does not report how many leases it has, but no increase
      # can exceed that number. The increase since the start shows a slow leak, and that of a day
      # survives a restart.
      - alert: EtcdServerLeaseExplosion
        # Fires when leases granted minus revoked, since a restart or in a day, exceed `leases`.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            (
              last_over_time(etcd_debugging_lease_granted_total[3m]) - last_over_time(etcd_debugging_lease_revoked_total[3m])
              or label_replace(increase(etcd_debugging_lease_granted_total[1d]) - increase(etcd_debugging_lease_revoked_total[1d]), "across", "restarts", "", "")
            ) > 100000
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: lease_explosion, type: resource}
        annotations:
          summary: 'Leases are piling up in etcd cluster {{ $labels.cluster }}.'
          description: >-
            {{ $labels.cluster }} has at least {{ $value | printf "%.0f" }} leases. Clients may be creating leases
            without reusing or revoking them.
          resolved: 'Leases were piling up in etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor ctl --local lease list | head -1
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
