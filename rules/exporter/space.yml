groups:
  # Database sizes without scrape labels: forecasts need history that survives a new
  # exporter instance.
  - name: etcd-monitor-database
    rules:
      - record: etcd_monitor:db_size_bytes
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_db_size_bytes[3m]))
      - record: etcd_monitor:db_in_use_bytes
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_db_in_use_bytes[3m]))
      - record: etcd_monitor:db_quota_bytes
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_db_quota_bytes[3m]))
      - record: etcd_monitor:revision
        expr: max by (cluster) (last_over_time(etcd_monitor_member_revision[3m]))
      - record: etcd_monitor:compact_revision
        expr: max by (cluster) (last_over_time(etcd_monitor_member_compact_revision[3m]))

      # The quotient comes first, so that the larger quota of another cluster with the same name cannot hide a full database.
      - record: etcd_monitor:db_quota_ratio
        expr: >-
          max by (cluster, member) (
            last_over_time(etcd_monitor_member_db_size_bytes[3m]) / max without (source) (last_over_time(etcd_monitor_member_db_quota_bytes[3m]))
          )

      # etcd raises NOSPACE by the size of the whole file, not by the part in use.
      # Without a quota the exporter reports +Inf, and the ratio is 0.
      #
      # Alertmanager drops the resolution of a muted alert. So if this warning was sent before
      # EtcdAlarmActive began, it keeps firing until that has ended. It counts as sent a minute
      # after its `for` has elapsed.
      - alert: EtcdDatabaseNearQuota
        # Fires when the file exceeds `db_quota_ratio_warning` of its quota, or leaves less than `min_disk_space_percent` free.
        expr: >-
          etcd_monitor:db_quota_ratio and on (cluster, member) (
            etcd_monitor:db_quota_ratio > on (cluster) group_left () min by (cluster) (
              etcd_monitor:threshold{name="db_quota_ratio_warning"} or 1 - etcd_monitor:threshold{name="min_free_quota_ratio"}
            )
            or ALERTS_FOR_STATE{alertname="EtcdDatabaseNearQuota",kind="database_near_quota",severity="warning"} + 11 * 60
            < on (cluster) group_left () min by (cluster) (ALERTS_FOR_STATE{alertname="EtcdAlarmActive",alarm="NOSPACE"})
          )
        for: 10m
        labels: {severity: warning, origin: exporter, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is close to its quota.'
          description: >-
            ${cause_of_member}
            {{ $labels.member }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At 100%,
            {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was close to its quota.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # This page does not begin once the database is full, because it would come too late.
      # Tested in rules/tests/exporter_all_database.yml.
      - alert: EtcdDatabaseNearQuota
        # Fires when the file exceeds `db_quota_ratio_critical` of its quota, and is not full yet.
        expr: |-
          # starts
          (
            max by (cluster, member) (etcd_monitor:db_quota_ratio > on (cluster) group_left () etcd_monitor:threshold{name="db_quota_ratio_critical"})
            # A NOSPACE alarm keeps this page from starting, but does not end it.
            unless on (cluster) (
              ALERTS{alertname="EtcdAlarmActive",alarm="NOSPACE"}
              unless on (cluster) ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"}
            )
          )
          or (
            # holds
            0 * group by (cluster, member) (ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"})
            and on (cluster, member) (
              # The member is listed without a size, or its whole cluster is unseen.
              last_over_time(etcd_monitor_member_configured[3m]) unless on (cluster, member) etcd_monitor:db_quota_ratio
              or ALERTS{alertname="EtcdDatabaseNearQuota",severity="critical"} and on (cluster) etcd_monitor:cluster_unseen
            )
          )
        for: 5m
        labels: {severity: critical, origin: exporter, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} has almost reached its quota.'
          description: >-
            ${cause_of_member}
            {{ if $value }}{{ $labels.member }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At
            100%, {{ $labels.cluster }} will reject writes{{ else }}{{ $labels.member }} in {{ $labels.cluster }} cannot be
            measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} had almost reached its quota.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A limit in bytes, independent of the quota.
      - alert: EtcdDatabaseNearQuota
        # Fires when the file exceeds `max_database_size_mb`.
        expr: >-
          etcd_monitor:db_size_bytes
          > on (cluster) group_left () etcd_monitor:threshold{name="max_db_size_bytes"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: database_too_large, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is larger than the configured limit.'
          description: >-
            ${cause_of_member}
            The database on {{ $labels.member }} in {{ $labels.cluster }} is {{ $value | humanize1024 }}B, above the
            configured limit. etcd recommends at most 8 GiB: the larger the database, the longer startups, snapshots and
            defragmentations take.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was larger than the configured limit.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A single resource takes up half of the space that may be used before
      # EtcdDatabaseNearQuota fires. The data is from the last census that a backup job
      # has pushed, if that is less than two days old.
      - alert: EtcdDatabaseResourceLarge
        # Fires when one resource in a recent census takes half of `db_quota_ratio_warning` of the quota.
        expr: >-
          max by (cluster, resource) (etcd_monitor_census_resource_bytes{resource!="other"})
          / on (cluster) group_left () min by (cluster) (etcd_monitor:db_quota_bytes)
          > on (cluster) group_left () (etcd_monitor:threshold{name="db_quota_ratio_warning"} / 2)
          and on (cluster)
          time() - max by (cluster) (etcd_monitor_census_timestamp_seconds) < 172800
        labels: {severity: warning, origin: exporter, kind: database_resource_large, type: disk_usage}
        annotations:
          summary: 'Much of the database of etcd cluster {{ $labels.cluster }} is taken up by {{ $labels.resource }}.'
          description: >-
            In the last backup of {{ $labels.cluster }}, {{ $labels.resource }} and its old revisions took
            up {{ $value | printf "%.3g" | humanizePercentage }} of the database quota.
          resolved: 'Much of the database of etcd cluster {{ $labels.cluster }} was taken up by {{ $labels.resource }}.'
          command: etcd-monitor ctl census ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The minimum applies to the space that a defragmentation would free, not to the space in use: a large,
      # nearly empty file is exactly the case that matters.
      - record: etcd_monitor:db_fragmented_bytes
        expr: (etcd_monitor:db_size_bytes - etcd_monitor:db_in_use_bytes > 209715200) > etcd_monitor:db_in_use_bytes

      # The free space comes back with each compaction, so the alert ends only when the file shrinks,
      # or has not been fragmented for a day.
      - alert: EtcdDatabaseFragmented
        # Fires when more than half of the file, and more than 200 MiB, is free.
        expr: >-
          max by (cluster, member) (
            etcd_monitor:db_fragmented_bytes
            or etcd_monitor:db_size_bytes - etcd_monitor:db_in_use_bytes
            and on (cluster, member) ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"}
            and last_over_time(etcd_monitor:db_fragmented_bytes[1d]) unless resets(etcd_monitor:db_size_bytes[10m]) > 0
          )
        for: 30m
        labels: {severity: info, origin: exporter, kind: database_fragmented, type: disk_usage}
        annotations:
          summary: 'More than half of the database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is free space.'
          description: >-
            Defragmenting {{ $labels.member }} in {{ $labels.cluster }} would free {{ $value | humanize1024 }}B, which
            counts towards the quota until then.
          resolved: 'Much of the database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was free space.'
          command: etcd-monitor ctl defrag --dry-run ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # This covers a job that fails, that is not started, and that never meets its hours. On a busy cluster, the free
      # space can be back before the next scrape, so a file that shrinks also counts as defragmented.
      - alert: EtcdDefragOverdue
        # Fires when a cluster has `etcd.scheduled_defrag`, and a member's defragmentation is due.
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_defrag_due[15m])) == 1
          unless on (cluster, member) resets(etcd_monitor:db_size_bytes[10m]) > 0
        for: 50h
        labels: {severity: warning, origin: exporter, kind: defrag_overdue, type: disk_usage}
        annotations:
          summary: 'The scheduled defragmentation of {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is overdue.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} still needs a defragmentation. The job is
            failing, is not running, or never starts within the allowed hours.
          resolved: 'The scheduled defragmentation of {{ $labels.member }} in etcd cluster {{ $labels.cluster }} was overdue.'
          command: etcd-monitor ctl defrag --dry-run --hours= ${cluster_flags}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Only for clusters that have been compacted before. Some are never compacted
      # on purpose; for those, the alerts on the size are enough.
      - alert: EtcdCompactionStalled
        # Fires when a cluster that was compacted before adds 10,000 revisions in two hours without a compaction.
        expr: >-
          etcd_monitor:revision - on (cluster) (etcd_monitor:revision offset 2h) > 10000
          and on (cluster) changes(etcd_monitor:compact_revision[2h]) == 0
          and on (cluster) etcd_monitor:compact_revision > 0
        for: 30m
        labels: {severity: warning, origin: exporter, kind: compaction_stalled, type: disk_usage}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} is no longer being compacted.'
          description: >-
            ${cause}
            {{ $labels.cluster }} added {{ $value | printf "%.0f" }} revisions within two hours, and none were compacted.
            Compaction worked before, so whatever ran it has stopped or runs rarely. Old revisions take up space until it runs.
          resolved: 'etcd cluster {{ $labels.cluster }} was not being compacted.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
