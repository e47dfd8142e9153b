groups:
  - name: etcd-monitor-data-volume
    rules:
      - record: etcd_monitor:volume_avail_bytes
        expr: |-
          label_replace(min by (instance, mountpoint«keep:, LABEL») (
            last_over_time(node_filesystem_avail_bytes{job="node"}[5m])
            unless last_over_time(node_filesystem_readonly{job="node"}[5m]) == 1
          ), "«cluster:»", "default", "", "")
      - record: etcd_monitor:volume_inodes_free_ratio
        expr: |-
          label_replace(min by (instance, mountpoint«keep:, LABEL») (
            last_over_time(node_filesystem_files_free{job="node"}[5m]) / last_over_time(node_filesystem_files{job="node"}[5m])
            unless last_over_time(node_filesystem_readonly{job="node"}[5m]) == 1
          ), "«cluster:»", "default", "", "")
      - record: etcd_monitor:volume_fall_bytes:2m
        expr: |-
          max_over_time(etcd_monitor:volume_avail_bytes[150s]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_fall_bytes:6m
        expr: |-
          max_over_time(etcd_monitor:volume_avail_bytes[6m]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_fall_bytes:15m
        expr: |-
          max_over_time(etcd_monitor:volume_avail_bytes[15m]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_fall_bytes:2h
        expr: |-
          max_over_time(etcd_monitor:volume_avail_bytes[2h]) - etcd_monitor:volume_avail_bytes
      - record: etcd_monitor:volume_inodes_fall_ratio:6m
        expr: |-
          max_over_time(etcd_monitor:volume_inodes_free_ratio[6m]) - etcd_monitor:volume_inodes_free_ratio
      - record: etcd_monitor:volume_fall_bytes:burst
        expr: |-
          min_over_time(etcd_monitor:volume_fall_bytes:2m[3m])
      - record: etcd_monitor:volume_fill_bytes_per_second
        expr: |-
          min_over_time(etcd_monitor:volume_fall_bytes:15m[30m]) / 900 > min_over_time(etcd_monitor:volume_fall_bytes:2h[3h]) / 7200 or min_over_time(etcd_monitor:volume_fall_bytes:2h[3h]) / 7200
      - record: etcd_monitor:volume_seconds_until_full
        expr: |-
          etcd_monitor:volume_avail_bytes / (etcd_monitor:volume_fall_bytes:burst / 120) < 15 * 60
          or etcd_monitor:volume_avail_bytes / (min_over_time(etcd_monitor:volume_fall_bytes:6m[12m]) / 360) < 12 * 60
          or etcd_monitor:volume_avail_bytes / etcd_monitor:volume_fill_bytes_per_second < 30 * 60
      - alert: EtcdDataVolumeFillingUp
        expr: |-
          etcd_monitor:volume_avail_bytes / on («cluster:», instance, mountpoint«keep:, LABEL») (etcd_monitor:volume_fill_bytes_per_second > 0) < 6 * 3600 unless on («cluster:», instance, mountpoint«keep:, LABEL») (
            etcd_monitor:volume_fall_bytes:2h < 16 * 64e6
            and etcd_monitor:volume_avail_bytes >= min_over_time(etcd_monitor:volume_avail_bytes[6h] offset 90m)
          ) or on («cluster:», instance, mountpoint«keep:, LABEL») -1 - (etcd_monitor:volume_inodes_free_ratio / (min_over_time(etcd_monitor:volume_inodes_fall_ratio:6m[30m]) / 360) < 6 * 3600)
        for: 10m
        labels: {severity: warning, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
        annotations:
          summary: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.«cluster:» }} will run out of space or inodes within hours.'
          description: >-
            At the current rate, {{ $labels.mountpoint }} on {{ $labels.instance }} will be {{ if lt $value 0.0 }}out of inodes{{ else }}full{{ end }} in about {{ $value | humanizeDuration | reReplaceAll "^-| [0-9]+s$" "" }}. That host's member of {{ $labels.«cluster:» }} will then exit.
          resolved: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.«cluster:» }} was filling up.'
          command: df -h '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}' && df -i '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}'
          run_on: the host of {{ $labels.instance }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDataVolumeFillingUp
        expr: |-
          # starts
          min by («cluster:», instance, mountpoint«keep:, LABEL») (
            etcd_monitor:volume_avail_bytes < 2 * 64e6
            or etcd_monitor:volume_avail_bytes < 5 * 60 * etcd_monitor:volume_fall_bytes:burst / 120
            or etcd_monitor:volume_avail_bytes < 12 * 60 * min_over_time(etcd_monitor:volume_fall_bytes:6m[12m]) / 360
            or etcd_monitor:volume_avail_bytes < 15 * 60 * min_over_time(etcd_monitor:volume_fall_bytes:2m[12m]) / 120
            or etcd_monitor:volume_avail_bytes < 30 * 60 * etcd_monitor:volume_fill_bytes_per_second
          )
          or -2 * group by («cluster:», instance, mountpoint«keep:, LABEL») (
            etcd_monitor:volume_inodes_free_ratio < 0.01
            or etcd_monitor:volume_inodes_free_ratio < 15 * 60 * min_over_time(etcd_monitor:volume_inodes_fall_ratio:6m[12m]) / 360
          )
          or (
            # holds
            -1 * group by («cluster:», instance, mountpoint«keep:, LABEL») (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
            and on («cluster:», instance, mountpoint«keep:, LABEL») last_over_time(etcd_monitor:volume_avail_bytes[1d])
            # clears
            unless on («cluster:», instance, mountpoint«keep:, LABEL») (
              etcd_monitor:volume_avail_bytes
              unless (last_over_time(etcd_monitor:volume_inodes_free_ratio[1d]) unless etcd_monitor:volume_inodes_free_ratio)
            )
          )
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
        annotations:
          summary: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.«cluster:» }} is running out of space or inodes.'
          description: >-
            {{ if ge $value 0.0 }}{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanize1024 }}B left {{- range printf "min(etcd_monitor:volume_seconds_until_full{«cluster:»=%q«keep:,LABEL=%q»,instance=%q,mountpoint=%q} > 0)" $labels.«cluster:»«keep: $labels.LABEL» $labels.instance $labels.mountpoint | query }}, and at the current rate will be full in about {{ .Value | humanizeDuration | reReplaceAll " [0-9]+s$" "" }}{{ end }}. That host's member of {{ $labels.«cluster:» }} exits when the volume is full{{ else if lt $value -1.0 }}{{ $labels.mountpoint }} on {{ $labels.instance }} has less than 1% of its inodes left, or will use them up within 15 minutes. That host's member of {{ $labels.«cluster:» }} exits when it cannot create a file{{ else }}{{ $labels.mountpoint }} on {{ $labels.instance }} in {{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed, for up to a day{{ end }}. Do not defragment, and do not delete WAL files.
          resolved: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.«cluster:» }} was running out of space or inodes.'
          command: df -h '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}' && df -i '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}'
          run_on: the host of {{ $labels.instance }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDataVolumeNoRoomToDefragment
        expr: |-
          etcd_monitor:volume_avail_bytes < on («cluster:»«keep:, LABEL») group_left () max by («cluster:»«keep:, LABEL») (
            last_over_time(etcd_monitor_member_db_in_use_bytes[5m]) or last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[5m])
          ) + 2 * 64e6 or etcd_monitor:volume_avail_bytes < on («cluster:»«keep:, LABEL») group_left () max by («cluster:»«keep:, LABEL») (
            max_over_time(etcd_monitor_member_db_in_use_bytes[2h]) or max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[2h])
          ) + 2 * 64e6 and on (instance, mountpoint) ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing"} unless on («cluster:»«keep:, LABEL») (resets(etcd_monitor_member_db_size_bytes[10m]) > 0 or resets(etcd_mvcc_db_total_size_in_bytes[10m]) > 0)
        for: 15m
        labels: {severity: warning, origin: exporter, kind: data_volume_no_room_to_defragment, type: disk_usage}
        annotations:
          summary: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.«cluster:» }} has no room for a defragmentation.'
          description: >-
            {{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanize1024 }}B left, which is too little for a copy of the database of {{ $labels.«cluster:» }}. A defragmentation could fill the volume and stop the member.
          resolved: 'The volume {{ $labels.mountpoint }} on {{ $labels.instance }} in etcd cluster {{ $labels.«cluster:» }} had no room for a defragmentation.'
          command: df -h '{{ reReplaceAll "'" "'\\''" $labels.mountpoint }}'
          run_on: the host of {{ $labels.instance }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeNoRoomToDefragment.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
