# Alerts on the file systems that hold etcd's data, based on node_exporter's metrics. They follow the
# conventions of etcd-monitor.rules.yml, to which `etcd-monitor render` adds them if a cluster has the key
# data_volume. The chart's _disks.tpl edits some of them by name.
groups:
  # One group holds everything, so that a page never waits for another group's evaluation.
  - name: etcd-monitor-data-volume
    rules:
      # `render` repeats the first two expressions for each cluster, with that cluster's selector, name and labels.
      # A read-only file system cannot fill up, and an image never has any free space.
      - record: etcd_monitor:volume_avail_bytes
        expr: |-
          label_replace(min by (instance, mountpoint) (
            last_over_time(node_filesystem_avail_bytes{job="node"}[5m])
            unless last_over_time(node_filesystem_readonly{job="node"}[5m]) == 1
          ), "cluster", "default", "", "")
      # A share, because on ZFS the number of free inodes follows the free bytes. A file system that reports no
      # inodes, such as btrfs, gives NaN or +Inf, which is below no limit.
      - record: etcd_monitor:volume_inodes_free_ratio
        expr: |-
          label_replace(min by (instance, mountpoint) (
            last_over_time(node_filesystem_files_free{job="node"}[5m]) / last_over_time(node_filesystem_files{job="node"}[5m])
            unless last_over_time(node_filesystem_readonly{job="node"}[5m]) == 1
          ), "cluster", "default", "", "")

      # How far the free space is below its recent peak. A forecast uses the smallest such fall in a range that
      # is longer than the peak is remembered. That is 0 after a single step, such as a backup, and if the space
      # has come back meanwhile, as when etcd purges its WAL files. A regression would see a trend in both.
      - record: etcd_monitor:volume_fall_bytes:2m
        # The range has room for two samples that are two minutes apart.
        expr: max_over_time(etcd_monitor:volume_avail_bytes[150s]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_fall_bytes:6m
        expr: max_over_time(etcd_monitor:volume_avail_bytes[6m]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_fall_bytes:15m
        expr: max_over_time(etcd_monitor:volume_avail_bytes[15m]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_fall_bytes:2h
        expr: max_over_time(etcd_monitor:volume_avail_bytes[2h]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_inodes_fall_ratio:6m
        expr: max_over_time(etcd_monitor:volume_inodes_free_ratio[6m]) - etcd_monitor:volume_inodes_free_ratio

      # The shortest trend that counts. The chart withholds it where the kubelet's pulls of images would look like one.
      - record: etcd_monitor:volume_fall_bytes:burst
        expr: min_over_time(etcd_monitor:volume_fall_bytes:2m[3m])

      # The faster of two rates. The second sees a volume that fills in steps, such as hourly backups.
      - record: etcd_monitor:volume_fill_bytes_per_second
        expr: >-
          min_over_time(etcd_monitor:volume_fall_bytes:15m[30m]) / 900 > min_over_time(etcd_monitor:volume_fall_bytes:2h[3h]) / 7200
          or min_over_time(etcd_monitor:volume_fall_bytes:2h[3h]) / 7200

      # The forecast in the page's text. It has the page's rates and horizons, and prefers the most recent rate.
      - record: etcd_monitor:volume_seconds_until_full
        expr: |-
          etcd_monitor:volume_avail_bytes / (etcd_monitor:volume_fall_bytes:burst / 120) < 15 * 60
          or etcd_monitor:volume_avail_bytes / (min_over_time(etcd_monitor:volume_fall_bytes:6m[12m]) / 360) < 12 * 60
          or etcd_monitor:volume_avail_bytes / etcd_monitor:volume_fill_bytes_per_second < 30 * 60

      # A quiet cluster collects WAL files for hours before it purges them. A fall of that size is no trend until
      # it goes deeper than the one before. The offset outlasts the pause between two steps of a real fall.
      #
      # The value is the time left, which is negative if it is the inodes that run out.
      - alert: EtcdDataVolumeFillingUp
        # Fires when the volume will run out of space or inodes within six hours.
        expr: >-
          etcd_monitor:volume_avail_bytes / on (cluster, instance, mountpoint) (etcd_monitor:volume_fill_bytes_per_second > 0)
          < 6 * 3600
          unless on (cluster, instance, mountpoint) (
            etcd_monitor:volume_fall_bytes:2h < 16 * 64e6
            and etcd_monitor:volume_avail_bytes >= min_over_time(etcd_monitor:volume_avail_bytes[6h] offset 90m)
          )
          or on (cluster, instance, mountpoint)
          -1 - (etcd_monitor:volume_inodes_free_ratio / (min_over_time(etcd_monitor:volume_inodes_fall_ratio:6m[30m]) / 360) < 6 * 3600)
        for: 10m
        labels: {severity: warning, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
        annotations:
          summary: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.cluster }} will run out of space or inodes within hours.'
          description: >-
            At the current rate, {{ $labels.mountpoint }} on {{ $labels.instance }} will be {{ if lt $value 0.0 }}out of inodes{{ else }}full{{ end }} in about
            {{ $value | humanizeDuration | reReplaceAll "^-| [0-9]+s$" "" }}. That host's member of {{ $labels.cluster }} will then exit.
          resolved: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.cluster }} was filling up.'
          command: df -h '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}' && df -i '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}'
          run_on: the host of {{ $labels.instance }} in {{ $labels.cluster }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # etcd reserves each WAL file of 64 MB in advance, and exits when it needs one that it could not reserve
      # (SegmentSizeBytes and filePipeline in its package wal). The page starts when there is no room for two.
      # It also starts if the volume will soon be full, and looks further ahead the longer the fall has lasted.
      # Without an inode, etcd cannot create that file either. Such a page has the value -2.
      #
      # A held page has the value -1, because 0 is a measurement. The hold ends after a day, because a host that
      # was removed is never measured again.
      - alert: EtcdDataVolumeFillingUp
        # Fires when the volume has under 128 MB or 1% of its inodes free, or will run out within 5 to 30 minutes.
        expr: |-
          # starts
          min by (cluster, instance, mountpoint) (
            etcd_monitor:volume_avail_bytes < 2 * 64e6
            or etcd_monitor:volume_avail_bytes < 5 * 60 * etcd_monitor:volume_fall_bytes:burst / 120
            or etcd_monitor:volume_avail_bytes < 12 * 60 * min_over_time(etcd_monitor:volume_fall_bytes:6m[12m]) / 360
            or etcd_monitor:volume_avail_bytes < 15 * 60 * min_over_time(etcd_monitor:volume_fall_bytes:2m[12m]) / 120
            or etcd_monitor:volume_avail_bytes < 30 * 60 * etcd_monitor:volume_fill_bytes_per_second
          )
          or -2 * group by (cluster, instance, mountpoint) (
            etcd_monitor:volume_inodes_free_ratio < 0.01
            or etcd_monitor:volume_inodes_free_ratio < 15 * 60 * min_over_time(etcd_monitor:volume_inodes_fall_ratio:6m[12m]) / 360
          )
          or (
            # holds
            -1 * group by (cluster, instance, mountpoint) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
            and on (cluster, instance, mountpoint) last_over_time(etcd_monitor:volume_avail_bytes[1d])
            # clears
            unless on (cluster, instance, mountpoint) (
              etcd_monitor:volume_avail_bytes
              unless (last_over_time(etcd_monitor:volume_inodes_free_ratio[1d]) unless etcd_monitor:volume_inodes_free_ratio)
            )
          )
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
        annotations:
          summary: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.cluster }} is running out of space or inodes.'
          description: >-
            {{ if ge $value 0.0 }}{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanize1024 }}B left
            {{- range printf "min(etcd_monitor:volume_seconds_until_full{cluster=%q,instance=%q,mountpoint=%q} > 0)"
            $labels.cluster $labels.instance $labels.mountpoint | query }}, and at the current rate will be full in about
            {{ .Value | humanizeDuration | reReplaceAll " [0-9]+s$" "" }}{{ end }}. That
            host's member of {{ $labels.cluster }} exits when the volume is full{{ else if lt $value -1.0 }}{{ $labels.mountpoint }} on
            {{ $labels.instance }} has less than 1% of its inodes left, or will use them up within 15 minutes. That host's member of
            {{ $labels.cluster }} exits when it cannot create a file{{ else }}{{ $labels.mountpoint }} on
            {{ $labels.instance }} in {{ $labels.cluster }} cannot be measured right now. The alert keeps firing until recovery
            is confirmed, for up to a day{{ end }}. Do not defragment, and do not delete WAL files.
          resolved: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.cluster }} was running out of space or inodes.'
          command: df -h '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}' && df -i '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}'
          run_on: the host of {{ $labels.instance }} in {{ $labels.cluster }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A defragmentation copies the data that is in use, and must leave room for two WAL files. Nothing says
      # which member runs on which host, so the cluster's largest database counts. `for` outlasts a
      # defragmentation, whose own copy takes up the space. The data in use grows back after each compaction, so
      # the alert ends only when there is room for its recent peak, or when a file has shrunk.
      - alert: EtcdDataVolumeNoRoomToDefragment
        # Fires when the volume's free space is less than the largest database's data plus 128 MB.
        expr: >-
          etcd_monitor:volume_avail_bytes < on (cluster) group_left () max by (cluster) (
            last_over_time(etcd_monitor_member_db_in_use_bytes[5m]) or last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[5m])
          ) + 2 * 64e6
          or etcd_monitor:volume_avail_bytes < on (cluster) group_left () max by (cluster) (
            max_over_time(etcd_monitor_member_db_in_use_bytes[2h]) or max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[2h])
          ) + 2 * 64e6
          and on (instance, mountpoint) ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing"}
          unless on (cluster) (resets(etcd_monitor_member_db_size_bytes[10m]) > 0 or resets(etcd_mvcc_db_total_size_in_bytes[10m]) > 0)
        for: 15m
        labels: {severity: warning, origin: exporter, kind: data_volume_no_room_to_defragment, type: disk_usage}
        annotations:
          summary: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.cluster }} has no room for a defragmentation.'
          description: >-
            {{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanize1024 }}B left, which is too little for a
            copy of the database of {{ $labels.cluster }}. A defragmentation could fill the volume and stop the member.
          resolved: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.cluster }} had no room for a defragmentation.'
          command: df -h '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}'
          run_on: the host of {{ $labels.instance }} in {{ $labels.cluster }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeNoRoomToDefragment.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}
