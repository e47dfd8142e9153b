groups:
  # etcd's own alarms, and members whose data differ.
  - name: etcd-monitor-alarms
    rules:
      # Whether an alarm still has a series, 1 or 0, while a member responds. An alarm that names no
      # current member loses its series when it is disarmed.
      - record: etcd_monitor:alarm_listed
        expr: >-
          group by (cluster, member, alarm) (etcd_monitor_member_alarm_active)
          or 0 * group by (cluster, member, alarm) (
            last_over_time(etcd_monitor_member_alarm_active[1h]) and on (cluster) etcd_monitor_member_alarm_active
          )

      # Every member reports all alarms in its status, so this works without a
      # quorum and after restarts. It also covers alarms that future versions of
      # etcd may add.
      # Tested in rules/tests/exporter_all_database.yml.
      - alert: EtcdAlarmActive
        # Fires when a member reports an alarm, such as NOSPACE or CORRUPT.
        expr: |-
          # starts
          # A member reports the alarm.
          max by (cluster, member, alarm) (etcd_monitor_member_alarm_active) == 1
          or (
            # No member responds, and the alarm was active when last seen.
            min by (cluster, member, alarm) (last_over_time(etcd_monitor_member_alarm_active[1h])) == 1
            unless on (cluster, member, alarm) last_over_time(etcd_monitor:alarm_listed[1h]) == 0
            and on (cluster) max by (cluster) (etcd_monitor_cluster_up) == 0
          )
          or (
            # holds
            group by (cluster, member, alarm) (ALERTS{alertname="EtcdAlarmActive",alertstate="firing"})
            and on (cluster) (
              etcd_monitor:cluster_unseen unless on (cluster, job, instance) etcd_monitor_member_alarm_active
              or ALERTS{alertname="EtcdQuorumLost"} unless on (cluster) etcd_monitor_member_alarm_active
            )
          )
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: alarm_active, type: system_alarm}
        annotations:
          summary: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.cluster }} became full{{ else }}The {{ $labels.alarm }} alarm is active in etcd cluster {{ $labels.cluster }}{{ end }}.'
          description: >-
            ${cause_of_alarm}
            {{ $labels.cluster }} rejects writes until the {{ $labels.alarm }} alarm{{ with $labels.member }} on
            {{ . }}{{ end }} is disarmed. {{- if eq $labels.alarm "NOSPACE" }} {{- range printf
            "max(etcd_monitor_member_db_size_bytes{cluster=%q,member=%q})"
            $labels.cluster $labels.member | query }} Size: {{ .Value | humanize1024 }}B {{- range printf
            "min(etcd_monitor_member_db_quota_bytes{cluster=%q,member=%q})"
            $labels.cluster $labels.member | query }}, quota: {{ .Value | humanize1024 }}B{{ end }}.{{ end }}
            Reclaim space if needed, then disarm the alarm {{- else }} Do not disarm it until the cause is fixed{{ end }}.
          resolved: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.cluster }} was full{{ else }}The {{ $labels.alarm }} alarm was active in etcd cluster {{ $labels.cluster }}{{ end }}.'
          command: etcd-monitor {{ if eq $labels.alarm "NOSPACE" }}ctl repair nospace{{ else }}diagnose{{ end }} ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Requires --collector.hash. Hashes are compared at the same revision on all
      # members, and only rarely, so the alert is kept for a while.
      # It is also held while there is no quorum or any member is down.
      # Tested in rules/tests/exporter_all_database.yml.
      - alert: EtcdDataInconsistent
        # Fires when the members' hashes differ at the same revision.
        expr: |-
          # starts
          # The hashes of the members differ.
          max by (cluster) (etcd_monitor_cluster_hash_mismatch) == 1
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdDataInconsistent",alertstate="firing"})
            and on (cluster) (
              etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on (cluster) ALERTS{alertname="EtcdQuorumLost"}
              or max by (cluster, member) (etcd_monitor_member_up) == 0
            )
          )
        keep_firing_for: 30m
        labels: {severity: critical, origin: exporter, kind: data_inconsistent, type: data_consistency}
        annotations:
          summary: 'The members of etcd cluster {{ $labels.cluster }} hold different data.'
          description: >-
            ${cause}
            What a client of {{ $labels.cluster }} reads depends on the member it is connected to.
          resolved: 'The members of etcd cluster {{ $labels.cluster }} held different data.'
          command: etcd-monitor ctl repair corrupt --dry-run ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
