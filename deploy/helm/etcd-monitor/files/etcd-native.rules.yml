groups:
  - name: etcd-native-members
    rules:
      - record: etcd_server:target
        expr: |-
          group by («cluster:», job, via, instance, pod, member, server_id«keep:, LABEL») (etcd_server_id«selector:{SELECTOR}») or on («cluster:», job, instance«keep:, LABEL») (
            last_over_time(etcd_server:target[15m])
            and on («cluster:», job, instance«keep:, LABEL») max by («cluster:», job, instance«keep:, LABEL») (up«selector:{SELECTOR}») == 0
          )
      - record: etcd_server:member
        expr: |-
          group by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_join(
            etcd_server:target
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:has_leader
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            # The target is an etcd member, but not a learner.
            (etcd_server_has_leader«selector:{SELECTOR}» and on («cluster:», job, instance«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»)
            unless on («cluster:», job, instance«keep:, LABEL») etcd_server_is_learner«selector:{SELECTOR}» == 1
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:leader
        expr: |-
          group by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_join(
            etcd_server_id«selector:{SELECTOR}» and on («cluster:», job, instance«keep:, LABEL») etcd_server_is_leader«selector:{SELECTOR}» == 1
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:peer
        expr: |-
          group by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_replace(label_join(
            increase(etcd_network_peer_round_trip_time_seconds_count«selector:{SELECTOR}»[5m]) > 0
            or histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds«selector:{SELECTOR}»[5m])) >= 0
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "server_id", "$1", "To", "(.*)"))
      - record: etcd_server:cluster_unseen
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (last_over_time(etcd_server:member[1h]))
          # One lost scrape does not count: it would prolong a page whose fault is over.
          unless on («cluster:», job, via«keep:, LABEL») (etcd_server:has_leader or last_over_time(etcd_server:has_leader[2m]))
          # An exporter shows that the cluster was removed on purpose.
          unless on («cluster:»«keep:, LABEL») etcd_monitor:cluster_removed
          or on («cluster:», job, via«keep:, LABEL») etcd_server:namesake_unreachable
      - record: etcd_server:has_quorum
        expr: |-
          max by («cluster:», job, via«keep:, LABEL») (
            # A last value of 0 bridges a lost scrape. A last value of 1 may be from a dead member.
            etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m]) == 0
            # If no member has a value, as when the last one keeps crashing, the best recent one counts.
            or on («cluster:», job, via«keep:, LABEL») max_over_time(etcd_server:has_leader[5m])
          )
      - record: etcd_server:quorum_unsettled
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (label_replace(label_join(
            (time() - timestamp(etcd_server_has_leader«selector:{SELECTOR}») >= 60 and etcd_server_has_leader«selector:{SELECTOR}»)
            # A sample that agrees with the one before is settled.
            unless etcd_server_has_leader«selector:{SELECTOR}» == last_over_time(etcd_server_has_leader«selector:{SELECTOR}»[5m] offset 2m)
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - alert: EtcdServerQuorumLost
        expr: |-
          # starts
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            # No member has a leader, and this is not just one scrape during an election.
            ((etcd_server:has_quorum == 0 or 0 * etcd_server:namesake_leaderless) unless on («cluster:», job, via«keep:, LABEL») etcd_server:quorum_unsettled)
            or (
              # Short outages keep recurring.
              min_over_time(etcd_server:has_quorum[2m]) == 0
              and avg_over_time(etcd_server:has_quorum[10m]) < 0.7 and resets(etcd_server:has_quorum[10m]) >= 4
            )
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          or (
            # holds
            group by («cluster:», via«keep:, LABEL») (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              etcd_server:cluster_unseen
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 1m
        keep_firing_for: 4m
        labels: {severity: critical, origin: native, kind: quorum_lost, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} {{ if printf "label_replace(resets(etcd_server:has_quorum[10m]) >= 4, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:», via«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,alertname=\"EtcdServerQuorumLost\"}" $labels.«cluster:»«keep: $labels.LABEL» | query }}keeps losing its{{ else }}has no{{ end }} leader.'
          description: >-
            {{ if $value }}{{ $labels.«cluster:» }} cannot be checked right now. The alert keeps firing until recovery is confirmed {{- else }}Without a leader, writes and linearizable reads fail on scraped members of {{ $labels.«cluster:» }}{{ end }}. Do not remove members or use --force-new-cluster.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had lost its quorum.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdQuorumLost.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:cluster_retired
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (
            # The members respond on the same hosts under another name, as when a job is renamed.
            label_replace(label_join(
              label_replace(last_over_time(etcd_server:target[1h]), "host", "$1", "instance", "(.*?)(:[0-9]+)?")
              and on (via, host, server_id) label_replace(etcd_server_id«selector:{SELECTOR}», "host", "$1", "instance", "(.*?)(:[0-9]+)?")
            , "was", "", "job"), "job", "", "«cluster:»", ".+")
            # An exporter dropped the cluster at about the same time. The offset selects a later rule's previous result.
            or ((last_over_time(etcd_server:member[15m]) or etcd_server:partly_unseen offset 1ms) and on («cluster:»«keep:, LABEL») etcd_monitor:cluster_removed)
            # The result is kept for the hour in which the targets would count as missing.
            or (etcd_server:cluster_retired and on («cluster:», job, via«keep:, LABEL») last_over_time(etcd_server:member[1h]))
          )
          # A cluster that still has targets is not retired.
          unless on («cluster:», job, via«keep:, LABEL») etcd_server:member
      - alert: EtcdServerClusterUnreachable
        expr: |-
          group by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            # starts
            # Every cluster that had a target in the last hour is a candidate.
            last_over_time(etcd_server:member[1h])
            # holds
            or ALERTS_FOR_STATE{alertname="EtcdServerClusterUnreachable"} > time() - 86400
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          # clears
          unless on («cluster:», via«keep:, LABEL») label_replace(label_join(
            (
              # A voting member can be scraped.
              etcd_server:has_leader unless on («cluster:», job, via«keep:, LABEL») etcd_server:namesake_unreachable
              # The moments between the crashes of a crash loop do not count.
              unless on («cluster:», job, via«keep:, LABEL») (
                min_over_time(etcd_server:reachable[3m]) == 0
                and resets(etcd_server:reachable[20m]) >= 4 and avg_over_time(etcd_server:reachable[20m]) < 0.8
                # Restarts distinguish a crash loop from lost scrapes.
                and on («cluster:», job, via«keep:, LABEL») label_replace(label_join(
                  (resets(process_cpu_seconds_total«selector:{SELECTOR}»[20m]) >= 3 or changes(process_start_time_seconds«selector:{SELECTOR}»[20m]) >= 3)
                  and on («cluster:», job, instance«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»
                , "was", "", "job"), "job", "", "«cluster:»", ".+")
              )
            )
            # The targets were removed on purpose.
            or etcd_server:cluster_retired
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          # If the proxying exporter is down, the page does not start, but it does continue.
          unless on («cluster:», via«keep:, LABEL») (
            label_replace(etcd_monitor:exporter_missed, "via", "proxy", "", "")
            unless on («cluster:», via«keep:, LABEL») ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"}
          )
        for: 2m
        keep_firing_for: 3m
        labels: {severity: critical, origin: native, kind: cluster_unreachable, type: cluster_health}
        annotations:
          summary: '{{ if printf "label_replace(resets(etcd_server:reachable[20m]) >= 4, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:», via«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,alertname=\"EtcdServerClusterUnreachable\"}" $labels.«cluster:»«keep: $labels.LABEL» | query }}etcd cluster {{ $labels.«cluster:» }} keeps becoming unreachable{{ else }}No voting member of etcd cluster {{ $labels.«cluster:» }} can be scraped{{ end }}.'
          description: >-
            The fault is in {{ $labels.«cluster:» }}, or between it and Prometheus. Clients may or may not be affected.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} was unreachable.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterUnreachable.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerMemberNoLeader
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m])) == 0
            and on («cluster:», job, via«keep:, LABEL») max by («cluster:», job, via«keep:, LABEL») (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m])) == 1
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 2m
        keep_firing_for: 3m
        labels: {severity: warning, origin: native, kind: network_partition, type: network_partition}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} sees no leader.'
          description: >-
            Other members of {{ $labels.«cluster:» }} have a leader, but {{ or $labels.member $labels.pod $labels.instance }} does not: it is stalled, or cut off from its peers. Clients connected to it cannot write. {{ range printf "max(label_replace(etcd_server:failure_tolerance, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:», via«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,alertname=\"EtcdServerMemberNoLeader\"})" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure {{- else }}One more failure may cost the cluster its quorum{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was cut off from its peers.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerMemberDown
        expr: |-
          group by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:target and on («cluster:», job, instance«keep:, LABEL») max by («cluster:», job, instance«keep:, LABEL») (up«selector:{SELECTOR}») == 0
            unless on («cluster:», job, via, server_id«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»
            unless on («cluster:», job, instance, server_id«keep:, LABEL») etcd_server:target_removed
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 3m
        labels: {severity: warning, origin: native, kind: member_down, type: cluster_health}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is down.'
          description: >-
            Prometheus cannot scrape {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }}. {{ range printf "max(label_replace(etcd_server:failure_tolerance, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:», via«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,alertname=\"EtcdServerMemberDown\"})" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure {{- else }}One more failure may cost the cluster its quorum{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was down.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerMemberMissing
        expr: |-
          group by («cluster:», via, server_id«keep:, LABEL») (label_replace(label_join(
            etcd_server:peer unless on («cluster:», job, via, server_id«keep:, LABEL») etcd_server:member
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: member_down, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.server_id }} of etcd cluster {{ $labels.«cluster:» }} is not being scraped.'
          description: >-
            Members of {{ $labels.«cluster:» }} have a peer with the ID {{ $labels.server_id }} that is not a Prometheus target. It is down, was never started, or is running unmonitored. {{ range printf "max(label_replace(etcd_server:failure_tolerance, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:», via«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,alertname=\"EtcdServerMemberMissing\"})" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure {{- else }}One more failure may cost the cluster its quorum{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ $labels.server_id }} of etcd cluster {{ $labels.«cluster:» }} was not being scraped.'
          command: etcd-monitor ctl --local member list -w table
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:rival_leaders
        expr: |-
          count by («cluster:», job, via«keep:, LABEL») (etcd_server:leader)
          # Some member finds more than one leader among itself and its peers.
          and on («cluster:», job, via«keep:, LABEL») count by («cluster:», job, via, instance«keep:, LABEL») (
            group by («cluster:», job, via, instance, server_id«keep:, LABEL») (label_replace(label_join(
              label_replace(
                etcd_network_peer_round_trip_time_seconds_count«selector:{SELECTOR}» or etcd_network_peer_round_trip_time_seconds«selector:{SELECTOR}»
              , "server_id", "$1", "To", "(.*)")
              or etcd_server_id«selector:{SELECTOR}»
            , "was", "", "job"), "job", "", "«cluster:»", ".+"))
            and on («cluster:», job, via, server_id«keep:, LABEL») etcd_server:leader
          ) > 1
          # A sample that is a minute old and differs from the one before may have caught an election.
          unless on («cluster:», job, via«keep:, LABEL») label_replace(label_join(
            (time() - timestamp(etcd_server_is_leader«selector:{SELECTOR}») >= 60 and etcd_server_is_leader«selector:{SELECTOR}»)
            unless etcd_server_is_leader«selector:{SELECTOR}» == last_over_time(etcd_server_is_leader«selector:{SELECTOR}»[5m] offset 2m)
          , "was", "", "job"), "job", "", "«cluster:»", ".+")
      - alert: EtcdServerMultipleLeaders
        expr: |-
          # starts
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            etcd_server:rival_leaders
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by («cluster:», via«keep:, LABEL») (ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing",severity="critical"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              # No voting member can be scraped, or some member has been down for over a minute.
              etcd_server:cluster_unseen or ALERTS_FOR_STATE{alertname="EtcdServerMemberDown"} < time() - 60
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 1m
        keep_firing_for: 3m
        labels: {severity: critical, origin: native, kind: split_brain, type: leader_election}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} has {{ if $value }}{{ $value | humanize }}{{ else }}several{{ end }} leaders.'
          description: >-
            {{ if $value }}If more than one leader is accepting writes, the data in {{ $labels.«cluster:» }} is diverging{{ else }}Not all members of {{ $labels.«cluster:» }} can be checked right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had more than one leader.'
          command: etcd-monitor diagnose
          run_on: each etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerMultipleLeaders
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            count by («cluster:», job, via«keep:, LABEL») (
              etcd_server:leader
              or last_over_time(etcd_server:leader[1m]) unless on («cluster:», job, via«keep:, LABEL») etcd_server:leader
            ) > 1
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: split_brain, type: leader_election}
        annotations:
          summary: '{{ $value | humanize }} leaders are being scraped as etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            {{ $value | humanize }} members that are scraped as {{ $labels.«cluster:» }} are leaders. If they belong to different clusters, give each cluster its own `cluster` label. Until then, alerts cannot say which one they are about.
          resolved: 'Several leaders were being scraped as etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor diagnose
          run_on: each etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:partly_unseen
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (label_replace(
            label_replace(label_join(
              # The previous result keeps the cluster known after its targets are gone.
              last_over_time(etcd_server:member[5m]) or last_over_time(etcd_server:partly_unseen[5m])
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            and on («cluster:», via«keep:, LABEL») (
              # An alert about an outage is pending or firing.
              last_over_time(ALERTS{alertname=~"EtcdServer(MemberDown|MemberNoLeader|QuorumLost|ClusterUnreachable)"}[5m])
              # A member without a target counts for a day.
              or last_over_time(ALERTS_FOR_STATE{alertname="EtcdServerMemberMissing"}[5m]) > time() - 86400
            )
          , "«cluster:»", "", "either", ";.*"))
      - alert: EtcdServerLearnerStuck
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_server_is_learner«selector:{SELECTOR}»[5m])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) == 1
        for: 1h
        labels: {severity: warning, origin: native, kind: learner_stuck, type: cluster_health}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is still a learner.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} is still a learner. A learner does not vote, so it adds no fault tolerance until it is promoted.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was a learner for too long.'
          command: etcd-monitor ctl --local endpoint status --cluster -w table
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLearnerStuck.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerVersionSkew
        expr: |-
          count by («cluster:», via«keep:, LABEL») (group by («cluster:», via, server_version«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_server_version«selector:{SELECTOR}»[5m]) and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server_id«selector:{SELECTOR}»[5m])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))) > 1
        for: 24h
        labels: {severity: info, origin: native, kind: version_skew, type: version}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} is still running {{ $value | humanize }} different versions.'
          description: >-
            Members of {{ $labels.«cluster:» }} are still running {{ $value | humanize }} different versions of etcd. An upgrade was probably left unfinished.
          resolved: 'The members of etcd cluster {{ $labels.«cluster:» }} were running different versions.'
          command: etcd-monitor ctl --local endpoint status --cluster -w table
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdVersionSkew.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-reachability
    rules:
      - record: etcd_server:reachable
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (etcd_server:has_leader) or 0 * group by («cluster:», job, via«keep:, LABEL») (last_over_time(etcd_server:has_leader[5m]))
  - name: etcd-native-namesakes
    rules:
      - record: etcd_server:leaders
        expr: |-
          count by («cluster:», job, via«keep:, LABEL») (etcd_server:leader)
      - record: etcd_server:name_shared
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (min_over_time(etcd_server:leaders[5m]) > 1)
      - record: etcd_server:namesake_peer
        expr: |-
          group by («cluster:», job, via, instance, server_id«keep:, LABEL») (label_replace(label_replace(label_join(
            etcd_network_peer_round_trip_time_seconds_count«selector:{SELECTOR}» or etcd_network_peer_round_trip_time_seconds«selector:{SELECTOR}» or etcd_server_id«selector:{SELECTOR}»
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "server_id", "$1", "To", "(.*)")) and on («cluster:», job, via«keep:, LABEL») last_over_time(etcd_server:name_shared[1d])
      - record: etcd_server:peers_have_leader
        expr: |-
          max by («cluster:», job, via, instance«keep:, LABEL») (
            last_over_time(etcd_server:namesake_peer[1d]) * on («cluster:», job, via, server_id«keep:, LABEL») group_left ()
            max by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_join(
              (etcd_server_id«selector:{SELECTOR}» or last_over_time(etcd_server_id«selector:{SELECTOR}»[1m])) * on («cluster:», job, instance«keep:, LABEL») group_left ()
              max by («cluster:», job, instance«keep:, LABEL») (etcd_server_has_leader«selector:{SELECTOR}» or last_over_time(etcd_server_has_leader«selector:{SELECTOR}»[1m]))
            , "was", "", "job"), "job", "", "«cluster:»", ".+"))
          )
      - record: etcd_server:namesake_leaderless
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (
            (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m])) == 0
            and on («cluster:», job, via, instance«keep:, LABEL») last_over_time(etcd_server:namesake_peer{server_id!=""}[1d])
            unless on («cluster:», job, via, instance«keep:, LABEL») etcd_server:peers_have_leader == 1
          )
      - record: etcd_server:namesake_unreachable
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (
            label_replace(label_join(
              etcd_server:target and on («cluster:», job, instance«keep:, LABEL») max by («cluster:», job, instance«keep:, LABEL») (up«selector:{SELECTOR}») == 0
            , "was", "", "job"), "job", "", "«cluster:»", ".+")
            unless on («cluster:», job, via, instance«keep:, LABEL») (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m]))
            and on («cluster:», job, via, instance«keep:, LABEL») last_over_time(etcd_server:namesake_peer[1d])
            unless on («cluster:», job, via, instance«keep:, LABEL») etcd_server:peers_have_leader
          )
  - name: etcd-native-removals
    rules:
      - record: etcd_server:target_removed
        expr: |-
          last_over_time(etcd_server:target[1h]) and on («cluster:», server_id«keep:, LABEL») (etcd_monitor:member_removed or max by (server_id«keep:, LABEL») (etcd_monitor:member_removed)) unless on («cluster:», job, instance«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»
  - name: etcd-native-elections
    rules:
      - record: etcd_server:leaders_seen:count1h
        expr: |-
          max by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_join(
            topk by («cluster:», job, instance«keep:, LABEL») (1, last_over_time(etcd_server_id«selector:{SELECTOR}»[1h]))
            * on («cluster:», job, instance«keep:, LABEL») group_left () max by («cluster:», job, instance«keep:, LABEL») (
              last_over_time(etcd_server_leader_changes_seen_total«selector:{SELECTOR}»[1h]) - min_over_time(etcd_server_leader_changes_seen_total«selector:{SELECTOR}»[1h])
              or label_replace(
                changes(etcd_server_leader_changes_seen_total«selector:{SELECTOR}»[1h]) - 2 * resets(etcd_server_leader_changes_seen_total«selector:{SELECTOR}»[1h])
              , "across", "restarts", "", "")
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:leader_changes:count1h
        expr: |-
          max by («cluster:», job, via«keep:, LABEL») (
            min by («cluster:», job, via«keep:, LABEL») (
              topk by («cluster:», job, via«keep:, LABEL») (2, etcd_server:leaders_seen:count1h)
              or max by («cluster:», job, via«keep:, LABEL») (etcd_server:leaders_seen:count1h and last_over_time(etcd_server:leader[1h]))
            )
            or label_replace(
              sum by («cluster:», job, via«keep:, LABEL») (max by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_join(
                topk by («cluster:», job, instance«keep:, LABEL») (1, last_over_time(etcd_server_id«selector:{SELECTOR}»[1h]))
                * on («cluster:», job, instance«keep:, LABEL») group_left () max by («cluster:», job, instance«keep:, LABEL») (
                  resets(etcd_server_is_leader«selector:{SELECTOR}»[1h])
                )
              , "was", "", "job"), "job", "", "«cluster:»", ".+")))
            , "across", "restarts", "", "")
          )
      - alert: EtcdServerLeaderFlapping
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            etcd_server:leader_changes:count1h
            and on («cluster:», job, via«keep:, LABEL») etcd_server:leader_changes:count1h - on («cluster:», job, via«keep:, LABEL») group_left () clamp_min(
              count by («cluster:», job, via«keep:, LABEL») (group by («cluster:», job, via, server_id«keep:, LABEL») (last_over_time(etcd_server:member[1h]))) - 3
            , 0) > «limit:max_leader_changes_per_hour=3»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        keep_firing_for: 15m
        labels: {severity: warning, origin: native, kind: leader_flapping, type: leader_election}
        annotations:
          summary: 'The leader of etcd cluster {{ $labels.«cluster:» }} keeps changing.'
          description: >-
            A new raft term began at least {{ $value | printf "%.0f" }} times in {{ $labels.«cluster:» }} within an hour, including any planned maintenance. Writes wait each time.
          resolved: 'The leader of etcd cluster {{ $labels.«cluster:» }} changed too often.'
          command: journalctl -u etcd --since=-1h | etcd-monitor explain
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaderFlapping.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:restarts:count2h
        expr: |-
          max by («cluster:», job, via, instance«keep:, LABEL») (label_replace(label_join(
            resets(process_cpu_seconds_total«selector:{SELECTOR}»[2h]) and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server_id«selector:{SELECTOR}»[1h])
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - alert: EtcdServerRestarting
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            resets(process_cpu_seconds_total«selector:{SELECTOR}»[1h]) >= 3
            and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server_id«selector:{SELECTOR}»[15m])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          unless on («cluster:», via, instance«keep:, LABEL») label_replace(label_join(
            # No member is more than one turn behind.
            etcd_server:restarts:count2h <= on («cluster:», job, via«keep:, LABEL») group_left () 1 + min by («cluster:», job, via«keep:, LABEL») (etcd_server:restarts:count2h)
            unless on («cluster:», via, instance«keep:, LABEL») resets(process_cpu_seconds_total«selector:{SELECTOR}»[1h]) > 3
            # With fewer members, each restart is an outage.
            and on («cluster:», job, via«keep:, LABEL») count by («cluster:», job, via«keep:, LABEL») (group by («cluster:», job, via, instance«keep:, LABEL») (etcd_server:restarts:count2h)) >= 3
            # The members did not wait for each other.
            unless on («cluster:», job, via«keep:, LABEL») min_over_time(etcd_server:has_quorum[1h]) == 0
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
        labels: {severity: warning, origin: native, kind: member_restarting, type: cluster_health}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} keeps restarting.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} restarted at least {{ $value | printf "%.0f" }} times within an hour.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} restarted repeatedly.'
          command: journalctl -u etcd --since=-2h | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberRestarting.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:failure_tolerance
        expr: |-
          count by («cluster:», job, via«keep:, LABEL») (group by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_join(
            etcd_server_id«selector:{SELECTOR}» and on («cluster:», job, instance«keep:, LABEL») etcd_server_has_leader«selector:{SELECTOR}» == 1
            unless on («cluster:», job, instance«keep:, LABEL») etcd_server_is_learner«selector:{SELECTOR}» == 1
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))) - floor(1 + count by («cluster:», job, via«keep:, LABEL») (
            (etcd_server:peer or etcd_server:member)
            unless on («cluster:», job, via, server_id«keep:, LABEL») label_replace(label_join(
              etcd_server_id«selector:{SELECTOR}» and on («cluster:», job, instance«keep:, LABEL») etcd_server_is_learner«selector:{SELECTOR}» == 1
            , "was", "", "job"), "job", "", "«cluster:»", ".+")
          ) / 2)
  - name: etcd-native-latency
    rules:
      - record: etcd_server:wal_fsync_seconds:p99_floor
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (
            (
              0.001 * 2 ^ (ceil(log2((
                histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket«selector:{SELECTOR}»[5m]))
                or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds«selector:{SELECTOR}»[5m]))
              ) / 0.001)) - 1)
              or label_replace(
                rate(etcd_disk_wal_fsync_duration_seconds_sum«selector:{SELECTOR}»[5m]) / rate(etcd_disk_wal_fsync_duration_seconds_count«selector:{SELECTOR}»[5m])
                <= histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket«selector:{SELECTOR}»[5m]))
              , "source", "mean", "", "")
            )
            unless ignoring (source) (rate(etcd_disk_wal_fsync_duration_seconds_count«selector:{SELECTOR}»[5m]) or rate(etcd_server_proposals_committed_total«selector:{SELECTOR}»[5m])) < 0.1
          )
      - alert: EtcdServerWALFsyncSlow
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:wal_fsync_seconds:p99_floor >= «limit:wal_fsync_p99_seconds_warning=0.1»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            WAL syncs on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} are taking over {{ $value | humanizeDuration }} (p99). Below 10ms is healthy. Every write waits for a sync.
          resolved: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:wal_fsync_stuck
        expr: |-
          group by («cluster:», job, via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            # Fewer than one sync completes in ten seconds.
            (rate(etcd_disk_wal_fsync_duration_seconds_count«selector:{SELECTOR}»[5m]) or rate(etcd_server_proposals_committed_total«selector:{SELECTOR}»[5m])) < 0.1
            and (
              # The member is not idle: proposals are waiting, or syncs take over a second.
              max_over_time(etcd_server_proposals_pending«selector:{SELECTOR}»[5m]) > 0
              or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket«selector:{SELECTOR}»[5m])) > 1
              or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds«selector:{SELECTOR}»[5m])) > 1
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:wal_fsync_measurable
        expr: |-
          # A member that was unavailable must first have had a leader for three minutes.
          (min_over_time(etcd_server:has_leader[3m]) == 1 and etcd_server:has_leader and etcd_server:has_leader offset 3m)
          # A stuck disk has no percentile.
          unless etcd_server:wal_fsync_stuck
      - record: etcd_server:wal_fsync_slow:ongoing
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket«selector:{SELECTOR}»[2m])) >= 0
            or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds«selector:{SELECTOR}»[2m])) >= 0
          , "was", "", "job"), "job", "", "«cluster:»", ".+")) / 0.512 > bool «limit:wal_fsync_p99_seconds_critical=0.5»
      - alert: EtcdServerWALFsyncSlow
        expr: |-
          # starts
          (
            max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
              etcd_server:wal_fsync_seconds:p99_floor >= «limit:wal_fsync_p99_seconds_critical=0.5»
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
            unless on («cluster:», via, instance, pod, member«keep:, LABEL») (
              label_replace(label_join(
                # The page does not start for a defragmentation.
                max_over_time(etcd_disk_defrag_inflight«selector:{SELECTOR}»[6m]) == 1
                or (
                  # Nor does it start for a single episode that is over before it would fire.
                  etcd_server:wal_fsync_slow:ongoing == 0 and resets(etcd_server:wal_fsync_slow:ongoing[1h]) == 1
                  and etcd_server:wal_fsync_slow:ongoing offset 5m == 1
                )
              , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
              # Neither exception ends a page that is already firing.
              unless on («cluster:», via, instance, pod, member«keep:, LABEL») ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}
            )
          )
          or (
            # holds
            0 * group by («cluster:», via, instance, pod, member«keep:, LABEL») (ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              # A member cannot be measured, or its disk is too slow for a percentile.
              etcd_server:partly_unseen or etcd_server:wal_fsync_stuck
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            # clears
            unless on («cluster:», via, instance, pod, member«keep:, LABEL») label_replace(label_join(
              # The disk can be judged again, or the member was removed.
              etcd_server:wal_fsync_measurable or etcd_server:target_removed
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 5m
        labels: {severity: critical, origin: native, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} are very slow.'
          description: >-
            {{ if $value }}WAL syncs on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} are taking over {{ $value | humanizeDuration }} (p99). Expect timeouts and failed writes{{ else }}{{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} were slow enough to make writes fail.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:stall_timestamp_seconds
        expr: |-
          max_over_time((time() * group by («cluster:», job, via, instance, pod, member«keep:, LABEL») (
            (
              histogram_quantile(1,
                last_over_time(etcd_disk_wal_fsync_duration_seconds_bucket{«selector:SELECTOR,»le=~"1.024|8.192|.Inf"}[5m])
                - last_over_time(etcd_disk_wal_fsync_duration_seconds_bucket{«selector:SELECTOR,»le=~"1.024|8.192|.Inf"}[5m] offset 1m)
              ) > 1.5
              or histogram_quantile(1,
                last_over_time(etcd_disk_wal_fsync_duration_seconds«selector:{SELECTOR}»[5m])
                - last_over_time(etcd_disk_wal_fsync_duration_seconds«selector:{SELECTOR}»[5m] offset 1m)
              ) > 1.5
            )
            unless on («cluster:», job, instance«keep:, LABEL»)
              last_over_time(process_cpu_seconds_total«selector:{SELECTOR}»[5m]) < last_over_time(process_cpu_seconds_total«selector:{SELECTOR}»[5m] offset 1m)
            unless on («cluster:», job, instance«keep:, LABEL»)
              sum by («cluster:», job, instance«keep:, LABEL») (last_over_time(grpc_server_started_total{«selector:SELECTOR,»grpc_service="etcdserverpb.Maintenance", grpc_method=~"Defragment|Snapshot"}[5m]))
              > sum by («cluster:», job, instance«keep:, LABEL») (last_over_time(grpc_server_handled_total{«selector:SELECTOR,»grpc_service="etcdserverpb.Maintenance", grpc_method=~"Defragment|Snapshot"}[5m] offset 1m))
          ))[5m:1m])
      - alert: EtcdServerMemberStalling
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            changes(etcd_server:stall_timestamp_seconds[1h]) + 1 >= 3
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: member_stalling, type: high_latency}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} keeps stalling.'
          description: >-
            WAL syncs on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} took more than a second on at least {{ $value | printf "%.0f" }} occasions in the last hour. Each stall can expire leases and interrupt clients.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} stalled repeatedly.'
          command: journalctl -u etcd --since=-1h | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberStalling.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:backend_commit_seconds:p99_floor
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (
            (
              0.001 * 2 ^ (ceil(log2((
                histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket«selector:{SELECTOR}»[5m]))
                or histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds«selector:{SELECTOR}»[5m]))
              ) / 0.001)) - 1)
              or label_replace(
                rate(etcd_disk_backend_commit_duration_seconds_sum«selector:{SELECTOR}»[5m]) / rate(etcd_disk_backend_commit_duration_seconds_count«selector:{SELECTOR}»[5m])
                <= histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket«selector:{SELECTOR}»[5m]))
              , "source", "mean", "", "")
            )
            unless ignoring (source) (rate(etcd_disk_backend_commit_duration_seconds_count«selector:{SELECTOR}»[5m]) or rate(etcd_server_proposals_committed_total«selector:{SELECTOR}»[5m])) < 0.1
          )
      - alert: EtcdServerBackendCommitSlow
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:backend_commit_seconds:p99_floor >= «limit:backend_commit_p99_seconds=0.25»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: backend_commit_slow, type: high_latency}
        annotations:
          summary: 'Database commits on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            Commits on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} are taking over {{ $value | humanizeDuration }} (p99). Below 25ms is healthy.
          resolved: 'Database commits on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: journalctl -u etcd --since=-30min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBackendCommitSlow.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerPeerRoundTripSlow
        expr: |-
          max by («cluster:», via, instance, pod, member, peer«keep:, LABEL») (label_replace(label_replace(label_join(
            0.0001 * 2 ^ (ceil(log2((
              histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds_bucket«selector:{SELECTOR}»[5m]))
              or histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds«selector:{SELECTOR}»[5m]))
            ) / 0.0001)) - 1) >= «limit:peer_round_trip_p99_seconds=0.15»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"), "peer", "$1", "To", "(.*)"))
        for: 6m
        keep_firing_for: 6m
        labels: {severity: warning, origin: native, kind: peer_round_trip_slow, type: high_latency}
        annotations:
          summary: 'The network from member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} to its peer {{ $labels.peer }} is slow.'
          description: >-
            Most round trips from {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} to the member with the ID {{ $labels.peer }} take more than {{ $value | humanizeDuration }}, including the peer's response time. They must fit within the heartbeat interval (100ms by default).
          resolved: 'The network from member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} to its peer {{ $labels.peer }} was slow.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdPeerRoundTripSlow.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:heartbeats_late
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (increase(etcd_server_heartbeat_send_failures_total«selector:{SELECTOR}»[5m])) > 5
      - record: etcd_server:heartbeats_late:ongoing
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (increase(etcd_server_heartbeat_send_failures_total«selector:{SELECTOR}»[2m])) > bool 1 and on («cluster:», job, instance«keep:, LABEL») etcd_server:heartbeats_late
      - alert: EtcdServerHeartbeatSendFailures
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:heartbeats_late
            # A single episode ended before the alert was due.
            unless (
              etcd_server:heartbeats_late:ongoing == 0 and etcd_server:heartbeats_late:ongoing offset 6m
              and resets(etcd_server:heartbeats_late:ongoing[15m]) == 1
              and sum_over_time(etcd_server:heartbeats_late:ongoing[15m]) <= count_over_time(etcd_server:heartbeats_late:ongoing[6m])
            )
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 6m
        labels: {severity: warning, origin: native, kind: heartbeat_send_failures, type: high_latency}
        annotations:
          summary: 'Leader {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is sending heartbeats too late.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} sent {{ $value | printf "%.0f" }} late heartbeats within five minutes. Its disk or CPU cannot keep up. Followers may elect a new leader.
          resolved: 'Leader {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was sending heartbeats too late.'
          command: journalctl -u etcd --since=-30min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerHeartbeatSendFailures.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:peer_round_trip_seconds:p25
        expr: |-
          max by («cluster:», job, via, instance, server_id«keep:, LABEL») (label_replace(
            histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds_bucket«selector:{SELECTOR}»[5m])) >= 0
            or histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds«selector:{SELECTOR}»[5m])) >= 0
          , "server_id", "$1", "To", "(.*)")) unless on («cluster:», job, instance, server_id«keep:, LABEL») label_replace(etcd_network_active_peers«selector:{SELECTOR}» == 0, "server_id", "$1", "Remote", "(.*)")
      - record: etcd_server:quorum_round_trip_seconds
        expr: |-
          max by («cluster:», job, via, instance«keep:, LABEL») (
            # The member forms a majority with the nearer half of its peers.
            etcd_server:peer_round_trip_seconds:p25
              <= on («cluster:», job, via, instance«keep:, LABEL») group_left () quantile by («cluster:», job, via, instance«keep:, LABEL») (0.5,
                etcd_server:peer_round_trip_seconds:p25
                # A peer that is down counts as an hour away, until it is removed.
                or on («cluster:», job, instance, server_id«keep:, LABEL») 3600 * group by («cluster:», job, via, instance, server_id«keep:, LABEL») (
                  label_replace(etcd_network_active_peers«selector:{SELECTOR}» == 0, "server_id", "$1", "Remote", "(.*)")
                  and on («cluster:», via, server_id«keep:, LABEL») etcd_server:peer
                )
              )
            # It needs the leader at any distance.
            or (etcd_server:peer_round_trip_seconds:p25 and on («cluster:», via, server_id«keep:, LABEL») etcd_server:leader)
            # If the leader is not scraped, it may be any peer.
            or (etcd_server:peer_round_trip_seconds:p25 unless on («cluster:», job, instance«keep:, LABEL») (
              etcd_server_is_leader«selector:{SELECTOR}» == 1 or (etcd_server:peer_round_trip_seconds:p25 and on («cluster:», via, server_id«keep:, LABEL») etcd_server:leader)
            ))
          )
      - alert: EtcdServerSlowApplies
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            rate(etcd_server_slow_apply_total«selector:{SELECTOR}»[5m]) > 0.1
            unless (
              rate(etcd_server_slow_apply_total«selector:{SELECTOR}»[5m]) - on («cluster:», job, instance«keep:, LABEL») group_left () sum by («cluster:», job, instance«keep:, LABEL») (
                max by («cluster:», job, instance, grpc_method, grpc_code«keep:, LABEL») (rate(grpc_server_handled_total{«selector:SELECTOR,»grpc_method=~"Range|RangeStream|Txn"}[5m]))
              ) <= 1.1
              and on («cluster:», job, instance«keep:, LABEL») etcd_server:quorum_round_trip_seconds > 0.0256
            )
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: slow_applies, type: high_latency}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is slow to apply requests.'
          description: >-
            On {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }}, {{ $value | printf "%.2f" }} requests per second are taking more than 100ms. etcd also counts those that only waited, for example for the leader or the disk.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was slow to apply requests.'
          command: journalctl -u etcd --since=-15min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowApplies.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:read_index_slow
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (increase(etcd_server_slow_read_indexes_total«selector:{SELECTOR}»[5m])) > 5 unless on («cluster:», job, instance«keep:, LABEL») changes(etcd_server_leader_changes_seen_total«selector:{SELECTOR}»[5m]) > 0 unless on («cluster:», job, instance«keep:, LABEL») etcd_server:quorum_round_trip_seconds > 0.2048
      - record: etcd_server:read_index_slow:ongoing
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (increase(etcd_server_slow_read_indexes_total«selector:{SELECTOR}»[2m])) > bool 1 and on («cluster:», job, instance«keep:, LABEL») etcd_server:read_index_slow
      - alert: EtcdServerSlowReadIndex
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:read_index_slow
            # A single episode ended before the alert was due.
            unless (
              etcd_server:read_index_slow:ongoing == 0 and etcd_server:read_index_slow:ongoing offset 6m
              and resets(etcd_server:read_index_slow:ongoing[15m]) == 1
              and sum_over_time(etcd_server:read_index_slow:ongoing[15m]) <= count_over_time(etcd_server:read_index_slow:ongoing[6m])
            )
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 6m
        labels: {severity: warning, origin: native, kind: slow_read_index, type: high_latency}
        annotations:
          summary: 'Linearizable reads through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            Within five minutes, {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} had {{ $value | printf "%.0f" }} long waits for the leader to confirm a linearizable read.
          resolved: 'Linearizable reads through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: journalctl -u etcd --since=-30min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerSlowReadIndex.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-requests
    rules:
      - record: etcd_server:grpc_responses:rate5m
        expr: |-
          sum by («cluster:», job, via, instance, method, grpc_code«keep:, LABEL») (label_replace(label_replace(label_join(
            max by («cluster:», job, via, instance, grpc_service, grpc_method, grpc_code«keep:, LABEL») (
              rate(grpc_server_handled_total{«selector:SELECTOR,»grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_code!~"Aborted|AlreadyExists"}[5m]) > 0
              or rate(grpc_server_handled_total{«selector:SELECTOR,»grpc_service="etcdserverpb.KV", grpc_type="unary", grpc_code="OK"}[5m])
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "method", "$1", "grpc_method", "(.*)"))
      - record: etcd_server:request_duration_seconds_bucket:rate5m
        expr: |-
          sum by («cluster:», job, via, method, le«keep:, LABEL») (label_replace(label_replace(label_join(
            max by («cluster:», job, via, instance, grpc_service, grpc_method, le«keep:, LABEL») (
              rate(grpc_server_handling_seconds_bucket{«selector:SELECTOR,»grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_method!~"Defragment|Compact|Hash.*"}[5m])
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "method", "$1", "grpc_method", "(.*)")) or on («cluster:», job, via«keep:, LABEL») sum by («cluster:», job, via, method, le«keep:, LABEL») (label_replace(label_replace(label_join(
            max by («cluster:», job, via, instance, type, success, le«keep:, LABEL») (
              rate(etcd_server_request_duration_seconds_bucket{«selector:SELECTOR,»type!~"Compact.*"}[5m])
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "method", "$1", "type", "(.*)"))
      - record: etcd_server:request_duration_seconds:p99
        expr: |-
          histogram_quantile(0.99, etcd_server:request_duration_seconds_bucket:rate5m) or on («cluster:», job, via«keep:, LABEL») histogram_quantile(0.99, sum by («cluster:», job, via, method«keep:, LABEL») (label_replace(label_replace(label_join(
            avg by («cluster:», job, via, instance, grpc_service, grpc_method«keep:, LABEL») (
              rate(grpc_server_handling_seconds{«selector:SELECTOR,»grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_method!~"Defragment|Compact|Hash.*"}[5m])
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "method", "$1", "grpc_method", "(.*)"))) or on («cluster:», job, via«keep:, LABEL») histogram_quantile(0.99, sum by («cluster:», job, via, method«keep:, LABEL») (label_replace(label_replace(label_join(
            avg by («cluster:», job, via, instance, type, success«keep:, LABEL») (
              rate(etcd_server_request_duration_seconds{«selector:SELECTOR,»type!~"Compact.*"}[5m])
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "method", "$1", "type", "(.*)")))
      - record: etcd_server:request_duration_measured
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (etcd_server:request_duration_seconds:p99) or on («cluster:», job, via«keep:, LABEL») 0 * group by («cluster:», job, via«keep:, LABEL») (etcd_server:member)
      - record: etcd_server:grpc_method_requests:rate5m
        expr: |-
          sum by («cluster:», job, via, method«keep:, LABEL») (etcd_server:grpc_responses:rate5m)
      - alert: EtcdServerGRPCRequestsSlow
        expr: |-
          max by («cluster:», via, method«keep:, LABEL») (label_replace(label_join(
            etcd_server:request_duration_seconds:p99
            and 0.001 * 2 ^ (ceil(log2(etcd_server:request_duration_seconds:p99 / 0.001)) - 1) >= «limit:request_p99_seconds=1»
            and on («cluster:», job, via, method«keep:, LABEL») 1 <= (
              etcd_server:request_duration_seconds_bucket:rate5m{le="+Inf"}
              or on («cluster:», job, via, method«keep:, LABEL») etcd_server:grpc_method_requests:rate5m
              or on («cluster:», job, via, method«keep:, LABEL») label_replace(etcd_server:grpc_method_requests:rate5m, "method", "ReadonlyTxn", "method", "Txn")
            )
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: latency_high, type: high_latency}
        annotations:
          summary: '{{ $labels.method }} requests to etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            The 99th percentile latency of {{ $labels.method }} requests to {{ $labels.«cluster:» }} is {{ $value | printf "%.3g" | humanizeDuration }}.
          resolved: '{{ $labels.method }} requests to etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:grpc_requests:rate5m
        expr: |-
          sum by («cluster:», job, via«keep:, LABEL») (etcd_server:grpc_responses:rate5m)
      - record: etcd_server:grpc_errors:rate5m
        expr: |-
          sum by («cluster:», job, via«keep:, LABEL») (
            etcd_server:grpc_responses:rate5m{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}
          ) or 0 * group by («cluster:», job, via«keep:, LABEL») (etcd_server:grpc_responses:rate5m)
      - record: etcd_server:grpc_errors:ratio5m
        expr: |-
          etcd_server:grpc_errors:rate5m / on («cluster:», job, via«keep:, LABEL») etcd_server:grpc_requests:rate5m
      - record: etcd_server:grpc_errors:fast_burn
        expr: |-
          etcd_server:grpc_errors:ratio5m > 0.0144 and on («cluster:», job, via«keep:, LABEL») sum_over_time(etcd_server:grpc_errors:rate5m[1h]) / on («cluster:», job, via«keep:, LABEL») sum_over_time(etcd_server:grpc_requests:rate5m[1h]) > 0.0144
      - record: etcd_server:requests_unseen
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_server_id«selector:{SELECTOR}»[1h])
            unless on («cluster:», job, server_id«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»
            and on («cluster:», job, server_id«keep:, LABEL») label_replace(etcd_network_active_peers«selector:{SELECTOR}» == 1, "server_id", "$1", "Remote", "(.*)")
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:grpc_errors:ongoing
        expr: |-
          sum by («cluster:», job, via«keep:, LABEL») (
            label_replace(label_join(
              rate(grpc_server_handled_total{«selector:SELECTOR,»grpc_service=~"etcdserverpb[.].*", grpc_type="unary", grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss",
                grpc_method=~"Range|Put|DeleteRange|Txn|Compact|Lease.*|Authenticate|MemberList|Status|Alarm"}[2m])
            , "was", "", "job"), "job", "", "«cluster:»", ".+")
            or on (method) etcd_server:grpc_responses:rate5m{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss",
              method!~"Range|Put|DeleteRange|Txn|Compact|Lease.*|Authenticate|MemberList|Status|Alarm"}
          ) > bool on («cluster:», job, via«keep:, LABEL») 0.0072 * etcd_server:grpc_requests:rate5m unless on («cluster:», job, via«keep:, LABEL») (
            etcd_server:grpc_responses:rate5m{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}
            unless on («cluster:», job, via, instance«keep:, LABEL») label_replace(label_join(
              grpc_server_handled_total{«selector:SELECTOR,»grpc_service="etcdserverpb.KV", grpc_type="unary", grpc_code="OK"}
            , "was", "", "job"), "job", "", "«cluster:»", ".+")
          )
      - alert: EtcdServerGRPCErrorBudgetBurn
        expr: |-
          # starts
          (
            max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
              etcd_server:grpc_errors:fast_burn
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
            and on («cluster:», via«keep:, LABEL») (
              (
                # The page starts only with enough requests and enough history.
                label_replace(label_join(
                  etcd_server:grpc_requests:rate5m > 1 and last_over_time(etcd_server:grpc_requests:rate5m[10m] offset 1h)
                , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
                # It does not start while the short window contains an outage that has already paged.
                unless on («cluster:», via«keep:, LABEL») last_over_time(ALERTS{origin="native",kind=~"quorum_lost|cluster_unreachable|alarm_active",severity!="none",alertstate="firing"}[5m])
                # Nor does it start for a single episode that is over before it would fire.
                unless on («cluster:», via«keep:, LABEL») (
                  label_replace(label_join(
                    etcd_server:grpc_errors:ongoing == 0 and resets(etcd_server:grpc_errors:ongoing[1h]) == 1
                  , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
                  and on («cluster:», via«keep:, LABEL») ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="pending"} offset 2m
                )
              )
              # Once it is firing, those conditions no longer apply.
              or ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}
            )
          )
          or (
            # holds
            0 * group by («cluster:», via«keep:, LABEL») (ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              etcd_server:requests_unseen or (
                last_over_time(etcd_server:cluster_unseen[5m])
                # clears
                unless etcd_server:grpc_errors:ratio5m <= 0.0144
              )
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 2m
        labels: {severity: critical, origin: native, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Requests to etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ if $value }}In the last five minutes, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.«cluster:» }} failed. The objective allows 0.1%{{ else }}{{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-requests-trends
    interval: 1m
    rules:
      - record: etcd_server:grpc_errors:slow_burn
        expr: |-
          (
            sum_over_time(etcd_server:grpc_errors:rate5m[30m]) / on («cluster:», job, via«keep:, LABEL») sum_over_time(etcd_server:grpc_requests:rate5m[30m]) > 0.006
            and sum_over_time(etcd_server:grpc_errors:rate5m[6h]) / on («cluster:», job, via«keep:, LABEL») sum_over_time(etcd_server:grpc_requests:rate5m[6h]) > 0.006
            and on («cluster:», job, via«keep:, LABEL») last_over_time(etcd_server:grpc_requests:rate5m[10m] offset 6h)
          ) or (
            sum_over_time(etcd_server:grpc_errors:rate5m[2h]) / on («cluster:», job, via«keep:, LABEL») sum_over_time(etcd_server:grpc_requests:rate5m[2h]) > 0.003
            and sum_over_time(etcd_server:grpc_errors:rate5m[1d]) / on («cluster:», job, via«keep:, LABEL») sum_over_time(etcd_server:grpc_requests:rate5m[1d]) > 0.003
            and on («cluster:», job, via«keep:, LABEL») last_over_time(etcd_server:grpc_requests:rate5m[10m] offset 1d)
          )
      - alert: EtcdServerGRPCErrorsSlowBurn
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            etcd_server:grpc_errors:slow_burn
            and on («cluster:», job, via«keep:, LABEL») etcd_server:grpc_requests:rate5m > 1
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) unless on («cluster:», via«keep:, LABEL») last_over_time(ALERTS{origin="native",kind=~"quorum_lost|cluster_unreachable|alarm_active",severity!="none",alertstate="firing"}[5m]) unless on («cluster:», via«keep:, LABEL») (
            label_replace(label_join(
              etcd_server:grpc_errors:rate5m <= 0.003 * etcd_server:grpc_requests:rate5m
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            and on («cluster:»«keep:, LABEL») last_over_time(ALERTS{origin=~"native|exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|grpc_error_budget_burn",severity!="none",alertstate="firing"}[125m])
          )
        for: 15m
        labels: {severity: warning, origin: native, kind: grpc_errors_slow_burn, type: errors}
        annotations:
          summary: 'Failed requests to etcd cluster {{ $labels.«cluster:» }} are using up the error budget.'
          description: >-
            In recent hours, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.«cluster:» }} failed. At this rate, the month's error budget (0.1% of requests) will be used up within days.
          resolved: 'Too many requests to etcd cluster {{ $labels.«cluster:» }} failed over several hours.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorsSlowBurn.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-writes
    rules:
      - record: etcd_server:write_duration_seconds_bucket:rate5m
        expr: |-
          max by («cluster:», job, via, instance, op, le«keep:, LABEL») (label_replace(label_join(
            sum by («cluster:», job, via, instance, le«keep:, LABEL») (max by («cluster:», job, via, instance, type, success, le«keep:, LABEL») (
              rate(etcd_server_request_duration_seconds_bucket{«selector:SELECTOR,»type=~"Put|DeleteRange|Txn", le=~"1[.]024|[+]Inf"}[5m])
            ))
            or on («cluster:», job, via, instance«keep:, LABEL»)
            sum by («cluster:», job, via, instance, op, le«keep:, LABEL») (label_replace(max by («cluster:», job, via, instance, grpc_method, le«keep:, LABEL») (
              rate(grpc_server_handling_seconds_bucket{«selector:SELECTOR,»grpc_service="etcdserverpb.KV", grpc_method=~"Put|DeleteRange|Txn", le=~"1|1[.]0|[+]Inf"}[5m])
            ), "op", "transaction", "grpc_method", "Txn"))
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:writes_slow:rate5m
        expr: |-
          max by («cluster:», job, via, instance, op«keep:, LABEL») (etcd_server:write_duration_seconds_bucket:rate5m{le="+Inf"}) - max by («cluster:», job, via, instance, op«keep:, LABEL») (etcd_server:write_duration_seconds_bucket:rate5m{le!="+Inf"})
      - record: etcd_server:writes_slow:ratio5m
        expr: |-
          etcd_server:writes_slow:rate5m / on («cluster:», job, via, instance, op«keep:, LABEL») etcd_server:write_duration_seconds_bucket:rate5m{le="+Inf"} or on («cluster:», job, via, instance«keep:, LABEL») max by («cluster:», job, via, instance, op«keep:, LABEL») (label_replace(label_join(
            1 - histogram_fraction(0, 1.024,
              sum by («cluster:», job, via, instance«keep:, LABEL») (rate(etcd_server_request_duration_seconds{«selector:SELECTOR,»type=~"Put|DeleteRange|Txn"}[5m]))
              or on («cluster:», job, via, instance«keep:, LABEL»)
              sum by («cluster:», job, via, instance, op«keep:, LABEL») (label_replace(
                rate(grpc_server_handling_seconds{«selector:SELECTOR,»grpc_service="etcdserverpb.KV", grpc_method=~"Put|DeleteRange|Txn"}[5m])
              , "op", "transaction", "grpc_method", "Txn"))
            )
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - alert: EtcdServerWritesSlow
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            etcd_server:writes_slow:ratio5m > 0.1
            unless on («cluster:», via, instance«keep:, LABEL») max_over_time(etcd_disk_defrag_inflight«selector:{SELECTOR}»[6m]) == 1
            unless on («cluster:», job, via«keep:, LABEL») (
              sum by («cluster:», job, via«keep:, LABEL») (etcd_server:writes_slow:rate5m)
              or on («cluster:», job, via«keep:, LABEL») max by («cluster:», job, via«keep:, LABEL») (label_replace(label_join(
                rate(etcd_server_proposals_committed_total«selector:{SELECTOR}»[5m])
              , "was", "", "job"), "job", "", "«cluster:»", ".+"))
            ) < 3 / 300
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: native, kind: writes_slow, type: high_latency}
        annotations:
          summary: 'Writes to etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            On the slowest member of {{ $labels.«cluster:» }}, {{ $value | printf "%.3g" | humanizePercentage }} of recent writes or transactions took more than a second.
          resolved: 'Writes to etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWritesSlow.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-raft
    rules:
      - alert: EtcdServerProposalsPending
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            min_over_time(etcd_server_proposals_pending«selector:{SELECTOR}»[3m]) > «limit:max_pending_proposals=100»
            unless on («cluster:», job, instance«keep:, LABEL») etcd_disk_defrag_inflight«selector:{SELECTOR}» == 1
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 2m
        labels: {severity: warning, origin: native, kind: proposals_pending, type: proposal_queue}
        annotations:
          summary: 'Writes are queuing up on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            At least {{ $value | printf "%.0f" }} writes are persistently pending on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }}.
          resolved: 'Writes were queuing up on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsPending.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:proposals_failing:ongoing
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (rate(etcd_server_proposals_failed_total«selector:{SELECTOR}»[2m])) > bool 0
      - alert: EtcdServerProposalsFailing
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            increase(etcd_server_proposals_failed_total«selector:{SELECTOR}»[5m]) > 5
            and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server_has_leader«selector:{SELECTOR}»[3m]) == 1
            unless on («cluster:», job, instance«keep:, LABEL») changes(etcd_server_leader_changes_seen_total«selector:{SELECTOR}»[5m]) > 0
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          # The alert does not start for a single episode that is over before it would fire.
          unless on («cluster:», via, instance, pod, member«keep:, LABEL») (
            label_replace(label_join(
              etcd_server:proposals_failing:ongoing == 0 and resets(etcd_server:proposals_failing:ongoing[1h]) == 1
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            and on («cluster:», via, instance, pod, member«keep:, LABEL») ALERTS{alertname="EtcdServerProposalsFailing",alertstate="pending"} offset 5m
            unless on («cluster:», via, instance, pod, member«keep:, LABEL») ALERTS{alertname="EtcdServerProposalsFailing",alertstate="firing"}
          )
        for: 5m
        labels: {severity: warning, origin: native, kind: proposals_failing, type: proposal_queue}
        annotations:
          summary: 'Writes through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ $value | printf "%.0f" }} proposals through {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} failed within five minutes, although the member has a leader.
          resolved: 'Writes through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: journalctl -u etcd --since=-15min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsFailing.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerApplyLag
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_server_proposals_committed_total«selector:{SELECTOR}»[3m]) - last_over_time(etcd_server_proposals_applied_total«selector:{SELECTOR}»[3m]) > 1000
            unless on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_disk_defrag_inflight«selector:{SELECTOR}»[3m]) == 1
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: apply_lag, type: proposal_queue}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} cannot apply writes fast enough.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} has a backlog of {{ $value | printf "%.0f" }} committed entries that it has not applied. At 5000, it will reject writes.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} did not apply writes fast enough.'
          command: journalctl -u etcd --since=-15min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdApplyLag.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerSnapshotSendFailing
        expr: |-
          max by («cluster:», via, instance, pod, member, peer«keep:, LABEL») (label_replace(label_replace(label_join(
            increase(etcd_network_snapshot_send_failures«selector:{SELECTOR}»[15m]) > 0
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"), "peer", "$1", "To", "(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: snapshot_send_failing, type: proposal_queue}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} cannot send a snapshot to {{ $labels.peer }}.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} has recently failed to send a snapshot to the member with the ID {{ $labels.peer }}, which cannot catch up without it.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} failed to send a snapshot to {{ $labels.peer }}.'
          command: journalctl -u etcd | grep -E 'snapshot' | tail -20
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerSnapshotSendFailing.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-database
    rules:
      - alert: EtcdServerDatabaseNearQuota
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»[3m]) / (last_over_time(etcd_server_quota_backend_bytes«selector:{SELECTOR}»[3m]) > 0) > «limit:db_quota_ratio_warning=0.8»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is close to its quota.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At 100%, {{ $labels.«cluster:» }} will reject writes.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was close to its quota.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerDatabaseNearQuota
        expr: |-
          # starts
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»[3m]) / (last_over_time(etcd_server_quota_backend_bytes«selector:{SELECTOR}»[3m]) > 0) > «limit:db_quota_ratio_critical=0.95»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by («cluster:», via, instance, pod, member«keep:, LABEL») (ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              # A member cannot be measured, or this page is pending, as for the new address of a member.
              etcd_server:partly_unseen or ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="pending",severity="critical"}
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            # clears
            unless on («cluster:», via, instance, pod, member«keep:, LABEL») label_replace(label_join(
              # The size is measured again, or the member was removed.
              etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}» or etcd_server:target_removed
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 5m
        labels: {severity: critical, origin: native, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} has almost reached its quota.'
          description: >-
            {{ if $value }}{{ or $labels.member $labels.pod $labels.instance }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At 100%, {{ $labels.«cluster:» }} will reject writes{{ else }}{{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} had almost reached its quota.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:db_fragmented_bytes
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (
            (last_over_time(etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»[5m]) - last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[5m]) > 200 * 1024 * 1024)
            > last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[5m])
          )
      - alert: EtcdServerDatabaseFragmented
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:db_fragmented_bytes
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) or max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»[5m]) - last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[5m])
            and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server:db_fragmented_bytes[1d])
            unless resets(etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»[10m]) > 0
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) and on («cluster:», via, instance, pod, member«keep:, LABEL») ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing"}
        for: 30m
        labels: {severity: info, origin: native, kind: database_fragmented, type: disk_usage}
        annotations:
          summary: 'More than half of the database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is free space.'
          description: >-
            Defragmenting {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} would free {{ $value | humanize1024 }}B.
          resolved: 'Much of the database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was free space.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFragmented.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:alarms
        expr: |-
          sum by («cluster:», job, instance«keep:, LABEL») (etcd_debugging_server_alarms«selector:{SELECTOR}»)
      - record: etcd_server:puts_at_alarm
        expr: |-
          (
            # The alarm count has just risen or appeared.
            (
              max by («cluster:», job, instance«keep:, LABEL») (etcd_mvcc_put_total«selector:{SELECTOR}»)
              and on («cluster:», job, instance«keep:, LABEL») (
                sum by («cluster:», job, instance«keep:, LABEL») (etcd_debugging_server_alarms«selector:{SELECTOR}»)
                unless on («cluster:», job, instance«keep:, LABEL»)
                  sum by («cluster:», job, instance«keep:, LABEL») (etcd_debugging_server_alarms«selector:{SELECTOR}»)
                  <= max by («cluster:», job, instance«keep:, LABEL») (last_over_time(etcd_server:alarms[1h] offset 1ms))
              )
            )
            # A restart has reset the number of puts.
            or max by («cluster:», job, instance«keep:, LABEL») (etcd_mvcc_put_total«selector:{SELECTOR}») < on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server:puts_at_alarm[1h])
            # Otherwise the recorded number is kept.
            or max by («cluster:», job, instance«keep:, LABEL») (last_over_time(etcd_server:puts_at_alarm[1h]))
            # The first rise was missed. Without this branch, the alert would never end.
            or max by («cluster:», job, instance«keep:, LABEL») (etcd_mvcc_put_total«selector:{SELECTOR}»)
          )
          and on («cluster:», job, instance«keep:, LABEL») sum by («cluster:», job, instance«keep:, LABEL») (etcd_debugging_server_alarms«selector:{SELECTOR}») > 0
      - record: etcd_server:alarm_disarmed
        expr: |-
          (
            # The count has fallen.
            max by («cluster:», job, instance, server_id, alarm_type«keep:, LABEL») (etcd_debugging_server_alarms«selector:{SELECTOR}» < max_over_time(etcd_debugging_server_alarms«selector:{SELECTOR}»[20m]))
            # It has not changed since it fell.
            or max by («cluster:», job, instance, server_id, alarm_type«keep:, LABEL») (etcd_debugging_server_alarms«selector:{SELECTOR}»)
              == on («cluster:», job, instance, server_id, alarm_type«keep:, LABEL») last_over_time(etcd_server:alarm_disarmed[15m])
          )
          # A fall across a restart proves nothing.
          unless on («cluster:», job, instance«keep:, LABEL») (resets(process_cpu_seconds_total«selector:{SELECTOR}»[20m]) > 0 or resets(etcd_mvcc_put_total«selector:{SELECTOR}»[20m]) > 0)
      - record: etcd_server:alarm_active
        expr: |-
          group by («cluster:», job, via, server_id, alarm«keep:, LABEL») (label_replace(label_replace(label_join(
            etcd_debugging_server_alarms«selector:{SELECTOR}» > 0
            # A put has succeeded since the alarm was last raised.
            unless on («cluster:», job, instance«keep:, LABEL»)
              max by («cluster:», job, instance«keep:, LABEL») (etcd_mvcc_put_total«selector:{SELECTOR}») > on («cluster:», job, instance«keep:, LABEL») etcd_server:puts_at_alarm
            # The count has fallen, so the alarm was disarmed.
            unless on («cluster:», job, instance, server_id, alarm_type«keep:, LABEL») etcd_server:alarm_disarmed
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "alarm", "$1", "alarm_type", "(.*)"))
      - alert: EtcdServerAlarmActive
        expr: |-
          # starts
          (
            group by («cluster:», via, server_id, alarm«keep:, LABEL») (label_replace(label_join(
              etcd_server:alarm_active
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
            # An exporter that sees no such alarm takes precedence, because it reads the alarms directly.
            unless on («cluster:», alarm«keep:, LABEL») max by («cluster:», alarm«keep:, LABEL») (last_over_time(etcd_monitor_member_alarm_active[3m])) == 0
          )
          or (
            # holds
            group by («cluster:», via, server_id, alarm«keep:, LABEL») (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              etcd_server:cluster_unseen
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        keep_firing_for: 3m
        labels: {severity: critical, origin: native, kind: alarm_active, type: system_alarm}
        annotations:
          summary: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.«cluster:» }} became full{{ else }}The {{ $labels.alarm }} alarm is active in etcd cluster {{ $labels.«cluster:» }}{{ end }}.'
          description: >-
            {{ $labels.«cluster:» }} rejects writes until the {{ $labels.alarm }} alarm on {{ $labels.server_id }} is disarmed. {{- if eq $labels.alarm "NOSPACE" }} {{- range printf "max(etcd_mvcc_db_total_size_in_bytes and on («cluster:», job, instance«keep:, LABEL») (etcd_debugging_server_alarms{«cluster:»=%q«keep:,LABEL=%q»} or etcd_debugging_server_alarms{job=%q,server_id=%q}))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:» $labels.server_id | query }} Size: {{ .Value | humanize1024 }}B {{- range printf "min(etcd_server_quota_backend_bytes > 0 and on («cluster:», job, instance«keep:, LABEL») (etcd_debugging_server_alarms{«cluster:»=%q«keep:,LABEL=%q»} or etcd_debugging_server_alarms{job=%q,server_id=%q}))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:» $labels.server_id | query }}, quota: {{ .Value | humanize1024 }}B{{ end }}.{{ end }} Reclaim space if needed, then disarm the alarm {{- else }} Do not disarm it until the cause is fixed{{ end }}.
          resolved: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.«cluster:» }} was full{{ else }}The {{ $labels.alarm }} alarm was active in etcd cluster {{ $labels.«cluster:» }}{{ end }}.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerKeysGrowth
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»[5m]) > 100000
            and last_over_time(etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»[5m]) > 2 * last_over_time(etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»[3m] offset 1d)
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 30m
        keep_firing_for: 1h
        labels: {severity: info, origin: native, kind: keys_growth, type: disk_usage}
        annotations:
          summary: 'The number of keys in etcd cluster {{ $labels.«cluster:» }} has doubled within a day.'
          description: >-
            {{ $labels.«cluster:» }} has {{ $value | printf "%.0f" }} keys, more than twice as many as a day ago.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had many more keys than a day before.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerKeysGrowth.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerDefragRunning
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_disk_defrag_inflight«selector:{SELECTOR}»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) == 1
        labels: {severity: none, origin: native, kind: defrag_running, type: disk_usage}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is being defragmented.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} will not respond until its defragmentation has finished.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragRunning.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-leases
    interval: 1m
    rules:
      - alert: EtcdServerLeaseExplosion
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            (
              last_over_time(etcd_debugging_lease_granted_total«selector:{SELECTOR}»[3m]) - last_over_time(etcd_debugging_lease_revoked_total«selector:{SELECTOR}»[3m])
              or label_replace(increase(etcd_debugging_lease_granted_total«selector:{SELECTOR}»[1d]) - increase(etcd_debugging_lease_revoked_total«selector:{SELECTOR}»[1d]), "across", "restarts", "", "")
            ) > «limit:leases=100000»
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: lease_explosion, type: resource}
        annotations:
          summary: 'Leases are piling up in etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            {{ $labels.«cluster:» }} has at least {{ $value | printf "%.0f" }} leases. Clients may be creating leases without reusing or revoking them.
          resolved: 'Leases were piling up in etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor ctl --local lease list | head -1
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaseExplosion.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-growth
    rules:
      - record: etcd_server:db_file_ratio
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»[5m]) / (last_over_time(etcd_server_quota_backend_bytes«selector:{SELECTOR}»[5m]) > 0)
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:db_data_ratio
        expr: |-
          max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[5m]) / (last_over_time(etcd_server_quota_backend_bytes«selector:{SELECTOR}»[5m]) > 0)
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:db_file_burst_ratio
        expr: |-
          etcd_server:db_file_ratio - min_over_time(etcd_server:db_file_ratio[8m])
      - record: etcd_server:db_data_burst_ratio
        expr: |-
          etcd_server:db_data_ratio - min_over_time(etcd_server:db_data_ratio[8m])
      - record: etcd_server:db_data_burst_ratio:max2h
        expr: |-
          max_over_time(etcd_server:db_data_burst_ratio[2h])
      - record: etcd_server:db_data_ratio:max2h
        expr: |-
          max_over_time(etcd_server:db_data_ratio[2h])
      - record: etcd_server:db_data_ratio:min2h
        expr: |-
          min_over_time(etcd_server:db_data_ratio[2h])
      - record: etcd_server:db_data_ratio:min6h
        expr: |-
          min_over_time(etcd_server:db_data_ratio[6h])
      - record: etcd_server:db_overflow_ratio
        expr: |-
          (
            max by («cluster:», job, via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
              # The trends over two and six hours both exceed the quota.
              predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[2h], 86400) / (last_over_time(etcd_server_quota_backend_bytes«selector:{SELECTOR}»[5m]) > 0) > 1
              and predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[6h], 86400) > last_over_time(etcd_server_quota_backend_bytes«selector:{SELECTOR}»[5m])
              # There are three hours of history.
              and last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[10m] offset 3h)
              # If the file is smaller than the data was, the trend predates a repair.
              unless last_over_time(etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»[5m]) < 0.9 * max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes«selector:{SELECTOR}»[2h])
            , "was", "", "job"), "job", "", "«cluster:»", ".+"))
            # There is enough data.
            and on («cluster:», job, via, instance, pod, member«keep:, LABEL») etcd_server:db_data_ratio > 0.3
          )
          # All other members get the value 0.
          or on («cluster:», job, via, instance, pod, member«keep:, LABEL») 0 * etcd_server:db_data_ratio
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
        expr: |-
          max_over_time(etcd_server:db_data_burst_ratio[5m]) < etcd_server:db_data_burst_ratio:max2h / 5 and etcd_server:db_file_burst_ratio == 0
      - record: etcd_server:db_growth_undone
        expr: |-
          etcd_server:db_growth_paused
          and etcd_server:db_data_ratio < 0.9 * etcd_server:db_data_ratio:max2h
          and etcd_server:db_data_ratio < (etcd_server:db_data_ratio:min2h + etcd_server:db_file_ratio) / 2
          # The quota applies to the file.
          and etcd_server:db_file_ratio <= 0.95
          # Regular batches have been leaving more and more data behind.
          unless etcd_server:db_data_ratio:min2h - etcd_server:db_data_ratio:min6h > (1 - etcd_server:db_data_ratio) / 48
      - alert: EtcdServerDatabaseFillingUp
        expr: |-
          min by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            round(etcd_server:db_filling_seconds unless etcd_server:db_growth_undone, 60)
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        labels: {severity: warning, origin: native, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is filling up.'
          description: >-
            {{ if $value }}{{ if printf "etcd_server:db_growth_paused{«cluster:»=%q«keep:,LABEL=%q»,instance=%q} or etcd_server:db_growth_paused{job=%q,instance=%q}" $labels.«cluster:»«keep: $labels.LABEL» $labels.instance $labels.«cluster:» $labels.instance | query -}} The growth has paused. If it resumes,{{ else }}At its recent growth rate,{{ end }} {{ or $labels.member $labels.pod $labels.instance }} will reach its quota in about {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} {{- else }}{{ or $labels.member $labels.pod $labels.instance }} has little or no room left{{ end }}. At the quota, {{ $labels.«cluster:» }} will reject writes.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was filling up.'
          command: etcd-monitor ctl --local census --live=30s
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:db_seconds_left
        expr: |-
          # Less than a quarter of an hour is left.
          clamp_min(round(etcd_server:db_filling_seconds < 15 * 60, 60), 60)
          # The file is over half the quota, and is still growing.
          and etcd_server:db_file_ratio > 0.5
          and etcd_server:db_file_ratio > etcd_server:db_file_ratio offset 3m
      - record: etcd_server:db_endangered
        expr: |-
          # The file is nearly full.
          etcd_server:db_file_ratio > 0.95
          # Little time was left just now, as between two batches of writes.
          or (etcd_server:db_file_ratio > 0.5 and min_over_time(etcd_server:db_filling_seconds[6m]) < 15 * 60 unless etcd_server:db_growth_undone)
      - alert: EtcdServerDatabaseFillingUp
        expr: |-
          # starts
          min by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:db_seconds_left
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by («cluster:», via, instance, pod, member«keep:, LABEL») (ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="critical"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              # A member cannot be measured, or a database is still in danger.
              etcd_server:partly_unseen or etcd_server:db_endangered
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            # clears
            unless on («cluster:», via, instance, pod, member«keep:, LABEL») label_replace(label_join(
              # The file is measured and is out of danger, or the member was removed.
              (etcd_server:db_file_ratio unless etcd_server:db_endangered) or etcd_server:target_removed
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        labels: {severity: critical, origin: native, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is about to reach its quota.'
          description: >-
            {{ if $value }}At its recent growth rate, {{ or $labels.member $labels.pod $labels.instance }} will be full in about {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}Recovery of {{ or $labels.member $labels.pod $labels.instance }} has not been confirmed{{ end }}. At the quota, {{ $labels.«cluster:» }} will reject writes.
          resolved: 'The database on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was about to reach its quota.'
          command: etcd-monitor ctl --local census --live=30s
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-resources
    interval: 1m
    rules:
      - alert: EtcdServerFileDescriptorsNearLimit
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(process_open_fds«selector:{SELECTOR}»[3m]) / last_over_time(process_max_fds«selector:{SELECTOR}»[3m]) > 0.8
            and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server_id«selector:{SELECTOR}»[3m])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: file_descriptors_near_limit, type: resource}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is running out of file descriptors.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} is using {{ $value | printf "%.3g" | humanizePercentage }} of its file descriptors. At 100%, it will reject connections.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was running out of file descriptors.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFileDescriptorsNearLimit.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerCPUHigh
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            rate(process_cpu_seconds_total«selector:{SELECTOR}»[5m]) > 0.9 * last_over_time(go_sched_gomaxprocs_threads«selector:{SELECTOR}»[3m])
            and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_server_id«selector:{SELECTOR}»[3m])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: cpu_high, type: resource}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} is short of CPU.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} is using {{ $value | printf "%.3g" | humanize }} cores, nearly all that it can. Heartbeats may be late, and the cluster may lose its leader.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} was short of CPU.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCPUHigh.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerSlowWatchers
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            min_over_time(etcd_debugging_mvcc_slow_watcher_total«selector:{SELECTOR}»[10m]) > 0
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: slow_watchers, type: resource}
        annotations:
          summary: 'Watchers on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} cannot keep up.'
          description: >-
            At least {{ $value | printf "%.0f" }} watchers on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} are persistently behind. The member is holding their pending events in memory.
          resolved: 'Watchers on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} were not keeping up.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowWatchers.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerWatcherExplosion
        expr: |-
          max by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_debugging_mvcc_watcher_total«selector:{SELECTOR}»[3m]) > «limit:watchers=10000»
            and last_over_time(etcd_debugging_mvcc_watcher_total«selector:{SELECTOR}»[3m]) > 2 * last_over_time(etcd_debugging_mvcc_watcher_total«selector:{SELECTOR}»[3m] offset 1d)
            unless on («cluster:», job, via«keep:, LABEL»)
            sum by («cluster:», job, via«keep:, LABEL») (max by («cluster:», job, via, instance«keep:, LABEL») (last_over_time(etcd_debugging_mvcc_watcher_total«selector:{SELECTOR}»[3m])))
            < 1.1 * sum by («cluster:», job, via«keep:, LABEL») (max by («cluster:», job, via, instance«keep:, LABEL») (last_over_time(etcd_debugging_mvcc_watcher_total«selector:{SELECTOR}»[3m] offset 1d)))
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} has doubled within a day.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.«cluster:» }} has {{ $value | printf "%.0f" }} watchers, more than twice as many as a day ago.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} had many more watchers than a day before.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:cluster_watchers
        expr: |-
          sum by («cluster:», job, via«keep:, LABEL») (max by («cluster:», job, via, instance«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_debugging_mvcc_watcher_total«selector:{SELECTOR}»[3m])
          , "was", "", "job"), "job", "", "«cluster:»", ".+")))
      - record: etcd_server:cluster_watchers:avg1d
        expr: |-
          avg_over_time(etcd_server:cluster_watchers[1d])
      - record: etcd_server:cluster_watchers:delta1d
        expr: |-
          etcd_server:cluster_watchers:avg1d - last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 1d)
      - record: etcd_server:cluster_watchers:delta3d
        expr: |-
          etcd_server:cluster_watchers:avg1d - last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 3d)
      - record: etcd_server:watchers_growing
        expr: |-
          etcd_server:cluster_watchers:delta3d > 0.015 * etcd_server:cluster_watchers:avg1d and etcd_server:cluster_watchers:delta1d > etcd_server:cluster_watchers:delta3d / 6 and last_over_time(etcd_server:cluster_watchers:delta1d[1h] offset 1d) > etcd_server:cluster_watchers:delta3d / 6 and last_over_time(etcd_server:cluster_watchers:delta1d[1h] offset 2d) > etcd_server:cluster_watchers:delta3d / 6 and etcd_server:cluster_watchers:avg1d > 1.05 * (
            last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 7d)
            or last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 3d)
          )
      - record: etcd_server:watchers_settled
        expr: |-
          etcd_server:cluster_watchers:avg1d < 1.003 * last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 2d) or etcd_server:cluster_watchers < min_over_time(etcd_server:cluster_watchers[1h] offset 2d)
      - alert: EtcdServerWatcherLeak
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            etcd_server:cluster_watchers unless etcd_server:watchers_settled
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) and on («cluster:», via«keep:, LABEL») (
            label_replace(label_join(
              last_over_time(etcd_debugging_mvcc_watcher_total«selector:{SELECTOR}»[3m]) > «limit:watchers=10000»
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              etcd_server:watchers_growing
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            or on («cluster:», via«keep:, LABEL») last_over_time(ALERTS{alertname="EtcdServerWatcherLeak",alertstate="firing"}[15m])
          )
        for: 30m
        keep_firing_for: 1h
        labels: {severity: warning, origin: native, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers in etcd cluster {{ $labels.«cluster:» }} has been growing for days.'
          description: >-
            {{ $labels.«cluster:» }} reached {{ $value | printf "%.0f" }} watchers after days of steady growth. Either a client is leaking watchers, or new clients keep arriving. Each watcher uses memory.
          resolved: 'The number of watchers in etcd cluster {{ $labels.«cluster:» }} was growing steadily.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-revision
    rules:
      - record: etcd_server:revision
        expr: |-
          max by («cluster:», job, via, instance, pod, member, server_id«keep:, LABEL») (label_replace(label_replace(label_join(
            etcd_server_id«selector:{SELECTOR}» * on («cluster:», job, instance«keep:, LABEL») group_left () max by («cluster:», job, instance«keep:, LABEL») (etcd_debugging_mvcc_current_revision«selector:{SELECTOR}»)
            and on («cluster:», job, instance«keep:, LABEL») etcd_server_has_leader«selector:{SELECTOR}» == 1
          , "was", ";", "job", "instance"), "job", "", "«cluster:»", ".+"), "instance", "", "pod", ".+"))
      - record: etcd_server:applied
        expr: |-
          max by («cluster:», job, via, instance, pod, member, server_id«keep:, LABEL») (label_replace(label_replace(label_join(
            etcd_server_id«selector:{SELECTOR}» * on («cluster:», job, instance«keep:, LABEL») group_left () max by («cluster:», job, instance«keep:, LABEL») (etcd_server_proposals_applied_total«selector:{SELECTOR}»)
            and on («cluster:», job, instance«keep:, LABEL») etcd_server_has_leader«selector:{SELECTOR}» == 1
          , "was", ";", "job", "instance"), "job", "", "«cluster:»", ".+"), "instance", "", "pod", ".+"))
      - record: etcd_server:peer_revision
        expr: |-
          max by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_replace(label_join(
            (etcd_network_active_peers«selector:{SELECTOR}» == 1) * on («cluster:», job, instance«keep:, LABEL») group_left () max by («cluster:», job, instance«keep:, LABEL») (etcd_debugging_mvcc_current_revision«selector:{SELECTOR}»)
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "server_id", "$1", "Remote", "(.*)"))
      - record: etcd_server:peer_applied
        expr: |-
          max by («cluster:», job, via, server_id«keep:, LABEL») (label_replace(label_replace(label_join(
            (etcd_network_active_peers«selector:{SELECTOR}» == 1) * on («cluster:», job, instance«keep:, LABEL») group_left () max by («cluster:», job, instance«keep:, LABEL») (etcd_server_proposals_applied_total«selector:{SELECTOR}»)
          , "was", "", "job"), "job", "", "«cluster:»", ".+"), "server_id", "$1", "Remote", "(.*)"))
      - record: etcd_server:keys
        expr: |-
          max by («cluster:», job, via«keep:, LABEL») (label_replace(label_join(
            etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»
            and on («cluster:», job, instance«keep:, LABEL») etcd_server_is_leader«selector:{SELECTOR}» == 1
            and on («cluster:», job, instance«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_server:keys_before
        expr: |-
          last_over_time(etcd_server:keys[12h] offset 5m)
      - record: etcd_server:revision_before
        expr: |-
          last_over_time(etcd_server:revision[12h] offset 3m)
      - record: etcd_server:keys_fell
        expr: |-
          max by («cluster:», job, via«keep:, LABEL») (label_replace(label_join(
            (
              (
                min_over_time(etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»[65m] offset 5m) - etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»
                and on («cluster:», job, instance«keep:, LABEL») etcd_server_is_leader«selector:{SELECTOR}» == 1
                and on («cluster:», job, instance«keep:, LABEL») process_start_time_seconds«selector:{SELECTOR}» == last_over_time(process_start_time_seconds«selector:{SELECTOR}»[5m] offset 5m)
                and on («cluster:», job, instance«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»
              )
              or (
                etcd_server:keys_before - etcd_server:keys
                and on («cluster:», job, via«keep:, LABEL») (
                  etcd_server:leader
                  unless on («cluster:», job, via, server_id«keep:, LABEL») last_over_time(etcd_server:leader[12h] offset 5m)
                  unless on («cluster:», job, via, server_id«keep:, LABEL») etcd_server:revision_before
                )
              )
            ) >= «limit:keys_fall_min=100»
            and on («cluster:», job, via, instance«keep:, LABEL») (
              (min_over_time(etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»[65m] offset 5m) - etcd_debugging_mvcc_keys_total«selector:{SELECTOR}») / min_over_time(etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»[65m] offset 5m)
              or (etcd_server:keys_before - etcd_server:keys) / etcd_server:keys_before
            ) >= «limit:keys_fall_ratio=0.1»
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - alert: EtcdServerKeysFell
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            max_over_time(etcd_server:keys_fell[55m])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        labels: {severity: warning, origin: native, kind: keys_fell, type: data_consistency}
        annotations:
          summary: 'The number of keys in etcd cluster {{ $labels.«cluster:» }} has dropped sharply.'
          description: >-
            {{ $labels.«cluster:» }} lost at least {{ $value | printf "%.0f" }} keys within minutes. If they were deleted by mistake, save a snapshot now: they stay in the history only until the next compaction. If the cluster has lost its data, only a backup has them.
          resolved: 'The number of keys in etcd cluster {{ $labels.«cluster:» }} dropped sharply. The alert has expired, but the keys may still be missing.'
          command: etcd-monitor ctl --local snapshot save etcd-backups/
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdKeysFell.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:revision_fell
        expr: |-
          group by («cluster:», job, via«keep:, LABEL») (
            etcd_server:revision < etcd_server:revision_before
            and on («cluster:», job, via, server_id«keep:, LABEL») etcd_server:leader
          )
      - alert: EtcdServerRevisionWentBack
        expr: |-
          max by («cluster:», via«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_server:revision_fell[1h])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        labels: {severity: critical, origin: native, kind: revision_went_back, type: data_consistency}
        annotations:
          summary: 'The revision of etcd cluster {{ $labels.«cluster:» }} has gone backwards.'
          description: >-
            {{ $labels.«cluster:» }} lost data or was restored. If this was unplanned, stop all writers. Otherwise, restart clients that use watches.
          resolved: 'The revision of etcd cluster {{ $labels.«cluster:» }} went backwards. The alert has expired, but clients may still need a restart.'
          command: etcd-monitor ctl --local get '' --prefix --count-only -w fields
          run_on: any etcd host in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRevisionWentBack.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:data_differs
        expr: |-
          group by («cluster:», job, via, instance, pod, member«keep:, LABEL») (
            # The member has not reached the revision that its peers had three minutes ago.
            last_over_time(etcd_server:revision[3m])
              < on («cluster:», job, via, server_id«keep:, LABEL») group_left () last_over_time(etcd_server:peer_revision[3m] offset 3m)
            # It has applied as many entries as they had, so it is not merely lagging.
            and last_over_time(etcd_server:applied[3m])
              >= on («cluster:», job, via, server_id«keep:, LABEL») group_left () last_over_time(etcd_server:peer_applied[3m] offset 3m)
          )
      - alert: EtcdServerMemberDataDiffers
        expr: |-
          # starts
          group by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            etcd_server:data_differs
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          or (
            # holds
            group by («cluster:», via, instance, pod, member«keep:, LABEL») (ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing"})
            and on («cluster:», via«keep:, LABEL») label_replace(label_join(
              # A member cannot be measured, or all targets disappeared within the last hour.
              etcd_server:partly_unseen or (last_over_time(etcd_server:member[1h]) unless on («cluster:», job, via«keep:, LABEL») etcd_server:member)
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            # clears
            unless on («cluster:», via, instance, pod, member«keep:, LABEL») label_replace(label_join(
              # The member has a leader and reports its revision again.
              etcd_server:revision
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 10m
        keep_firing_for: 5m
        labels: {severity: critical, origin: native, kind: member_data_differs, type: data_consistency}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} has different data from its peers.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} has applied as many entries as its peers in {{ $labels.«cluster:» }}, but has a lower revision. What a client reads depends on the member it is connected to.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.«cluster:» }} had different data from its peers.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDataDiffers.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-input
    rules:
      - record: etcd_server:metrics_missing
        expr: |-
          group by («cluster:», job, via, instance, missing«keep:, LABEL») (
            label_replace(
              (
                etcd_server_id«selector:{SELECTOR}» or etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}» > 0
                or up{«guess:job=~".*etcd.*", job!~".*etcd-(monitor|operator|backup|defrag|druid)([^a-z].*)?"»} == 1
                and up{«guess:job=~".*etcd.*"»} offset 5m
                unless on () (etcd_server:target or etcd_monitor_build_info)
              )
              unless on («cluster:», job, instance«keep:, LABEL») etcd_server_has_leader«selector:{SELECTOR}»
            , "missing", "etcd_server_has_leader", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»
            , "missing", "etcd_server_id", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_server_quota_backend_bytes«selector:{SELECTOR}»
            , "missing", "etcd_server_quota_backend_bytes", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_mvcc_db_total_size_in_bytes«selector:{SELECTOR}»
            , "missing", "etcd_mvcc_db_total_size_in_bytes", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_debugging_mvcc_keys_total«selector:{SELECTOR}»
            , "missing", "etcd_debugging_mvcc_keys_total", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1
              unless on («cluster:», job, instance«keep:, LABEL») process_cpu_seconds_total«selector:{SELECTOR}»
            , "missing", "process_cpu_seconds_total", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1
              unless on («cluster:», job, instance«keep:, LABEL») grpc_server_handled_total{«selector:SELECTOR,»grpc_service="etcdserverpb.KV", grpc_code="OK"}
            , "missing", "grpc_server_handled_total", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1
              unless on («cluster:», job, instance«keep:, LABEL») (
                etcd_disk_wal_fsync_duration_seconds_bucket{«selector:SELECTOR,»le="+Inf"}
                or etcd_disk_wal_fsync_duration_seconds«selector:{SELECTOR}»
              )
            , "missing", "etcd_disk_wal_fsync_duration_seconds_bucket", "", "")
            or label_replace(
              etcd_server_has_leader«selector:{SELECTOR}» == 1 and etcd_server_is_leader«selector:{SELECTOR}» == 0
              unless on («cluster:», job, instance«keep:, LABEL») (
                etcd_network_peer_round_trip_time_seconds_count«selector:{SELECTOR}» or etcd_network_peer_round_trip_time_seconds«selector:{SELECTOR}» or etcd_network_active_peers«selector:{SELECTOR}»
              )
            , "missing", "etcd_network_peer_round_trip_time_seconds_count", "", "")
          )
      - alert: EtcdServerMetricsMissing
        expr: |-
          count by («cluster:», via, missing«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_server:metrics_missing[5m])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: server_metrics_missing, type: monitoring}
        annotations:
          summary: 'Some alerts for etcd cluster {{ $labels.«cluster:» }} cannot fire, because metrics are missing.'
          description: >-
            Prometheus has no {{ $labels.missing }} from {{ $value | humanize }} of the targets of {{ $labels.«cluster:» }}, although every healthy member exports it. A filter is probably dropping it and related metrics.
          resolved: 'The alerts for etcd cluster {{ $labels.«cluster:» }} were missing the {{ $labels.missing }} metric.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMetricsMissing.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdServerTargetNeverUp
        expr: |-
          group by («cluster:», via, instance, pod, member«keep:, LABEL») (label_replace(label_join(
            up{«guess:job=~".*etcd.*", job!~".*etcd-(monitor|operator|backup|defrag|druid)([^a-z].*)?"»} == 0
            and up{«guess:job=~".*etcd.*"»} offset 5m == 0
            unless on («cluster:», job, instance«keep:, LABEL») etcd_server:target
            unless on (job«keep:, LABEL») (up{«guess:job=~".*etcd.*"»} == 1 unless on (job«keep:, LABEL») etcd_server_id«selector:{SELECTOR}»)
            unless on (job, instance«keep:, LABEL») (ALERTS{alertname="EtcdMonitorDown"} or etcd_monitor:probe_target)
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) unless on («cluster:»«keep:, LABEL») ALERTS{alertname=~"EtcdServerMemberMissing|EtcdServerClusterUnreachable|EtcdClusterUnreachable"}
        for: 10m
        labels: {severity: warning, origin: native, kind: target_never_up, type: monitoring}
        annotations:
          summary: 'Prometheus has never reached the target {{ $labels.instance }} of etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            Every scrape of {{ $labels.instance }} is failing, with no record of an earlier success. Its address, scheme or certificate is probably wrong. If it is a member of {{ $labels.«cluster:» }}, it could fail without an alert.
          resolved: 'Prometheus had never reached the target {{ $labels.instance }} of etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerTargetNeverUp.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_server:no_targets
        expr: |-
          (absent(up«selector:{SELECTOR}») unless on () etcd_server:target) and on () vector(0«selector: + 1») > 0
      - alert: EtcdServerNoTargets
        expr: |-
          group by («cluster:»«keep:, LABEL») (label_replace(label_replace(label_join(
            etcd_server:no_targets
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"), "«cluster:»", "unknown", "«cluster:»", "")) unless on () ALERTS{alertname="EtcdServerClusterUnreachable"}
        for: 15m
        labels: {severity: warning, origin: native, kind: target_never_up, type: monitoring}
        annotations:
          summary: 'Prometheus has no targets for etcd cluster {{ $labels.«cluster:» }}.'
          description: No target matches prometheus.etcd_selector, so etcd cluster {{ $labels.«cluster:» }} could fail without a native alert.
          resolved: 'Prometheus had no targets for etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerTargetNeverUp.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-causes
    rules:
      - alert: EtcdServerFaultKnown
        expr: |-
          group by («cluster:», via, instance, pod, member, kind, alarm, fault_severity«keep:, LABEL») (label_replace(
            last_over_time(ALERTS{alertname=~"Etcd.+",origin="native",severity!="none",type!="monitoring",alertstate="firing"}[7m])
            or ALERTS{origin="native",kind=~"wal_fsync_slow|peer_round_trip_slow",severity="warning",alertstate="pending"}
            unless last_over_time(ALERTS{origin="native",kind=~"wal_fsync_slow|peer_round_trip_slow",alertstate="pending"}[1h] offset 12m)
          , "fault_severity", "$1", "severity", "(.*)"))
        labels: {severity: none, origin: native, type: monitoring}
        annotations:
          summary: 'A fault in etcd cluster {{ $labels.«cluster:» }} has its own alert ({{ $labels.kind }}).'
          description: That alert is firing, is pending or has just resolved. Alerts on its consequences are muted.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFaultKnown.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-native-returns
    rules:
      - record: etcd_server:warning_firing
        expr: |-
          max by («cluster:», alertname, name, origin, kind, type, via, member, instance, pod, method, missing, peer, server_id«keep:, LABEL») (label_replace(
            ALERTS{alertname=~"Etcd.+",origin="native",severity="warning",kind!="warning_returned",alertstate="firing"}
            or 0 * last_over_time(ALERTS{alertname=~"Etcd.+",origin="native",severity="warning",kind!="warning_returned",alertstate="firing"}[7m])
          , "name", "$1", "alertname", "(.*)"))
      - record: etcd_server:warning_muted
        expr: |-
          group by («cluster:», alertname, name, origin, kind, type, via, member, instance, pod, method, missing, peer, server_id«keep:, LABEL») (
            etcd_server:warning_firing{alertname=~"Etcd.+",kind!="warning_returned"}
              and on («cluster:», kind«keep:, LABEL») ALERTS{alertname=~"Etcd.+",origin="exporter",alertstate="firing"}
            or etcd_server:warning_firing
              and on (alertname, «cluster:», member, instance, pod, kind, op, endpoint, file, subject, storage«keep:, LABEL») ALERTS{alertname=~"Etcd.+",severity="critical",origin=~"exporter|native|apiserver",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd.+",alertname!="EtcdMemberDown",kind!="warning_returned",type=~"cluster_health|network_partition|leader_election|high_latency|proposal_queue|errors|monitoring"}
              and on («cluster:», origin, via«keep:, LABEL») ALERTS{alertname=~"Etcd(Server)?(QuorumLost|ClusterUnreachable)",origin=~"exporter|native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|HeartbeatSendFailures|ProposalsPending|MonitorScrapeSlow)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"quorum_lost|alarm_active|network_partition|wal_fsync_slow|peer_round_trip_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(WritesSlow)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdServerGRPCRequestsSlow",method=~"Put|DeleteRange|Txn",origin="native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(RevisionLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|PeerRoundTripSlow|SnapshotSendFailing|HeartbeatSendFailures|ProbeLatencyHigh|BackendCommitSlow)"}
              and on («cluster:», member, instance, pod«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"member_down|network_partition|defrag_running|wal_fsync_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(NoFaultTolerance|MemberMissing|MonitorScrapeSlow)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"member_down|endpoint_down|member_unstarted|network_partition",origin="exporter",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(DatabaseNearQuota|DatabaseFragmented)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd(Server)?(AlarmActive|DatabaseFillingUp)",alarm!="CORRUPT",origin=~"exporter|native",severity="critical",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|RevisionLag)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"latency_slo_burn|grpc_error_budget_burn|split_brain|cluster_id_mismatch",origin=~"exporter|native",severity!="warning",fault_severity!="warning",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(MemberDown|MemberMissing)",via="proxy"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdMonitorDown",origin="exporter",alertstate="firing"}
          )
      - record: etcd_server:warning_ended_muted
        expr: |-
          max by («cluster:», alertname, name, origin, kind, type, via, member, instance, pod, method, missing, peer, server_id«keep:, LABEL») (
            (last_over_time(etcd_server:warning_muted[7m]) or etcd_server:warning_firing)
            and etcd_server:warning_firing == 0
          )
      - alert: EtcdServerWarningReturned
        expr: |-
          group by («cluster:», name, via, instance, pod, member«keep:, LABEL») (
            etcd_server:warning_firing == 1 and last_over_time(etcd_server:warning_ended_muted[12h]) == 1
            unless etcd_server:warning_muted
            or etcd_server:warning_firing == 1
            and on («cluster:», name, via, instance, pod, member«keep:, LABEL») ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing"}
          )
        for: 2m
        labels: {severity: warning, origin: native, kind: warning_returned, type: monitoring}
        annotations:
          summary: '{{ $labels.name }} is firing again in etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            {{ $labels.name }} has returned{{ with or $labels.member $labels.pod $labels.instance }} on {{ . }}{{ end }} in {{ $labels.«cluster:» }}. If it was muted when it last ended, Alertmanager may not send it this time.
          resolved: '{{ $labels.name }} was firing again in etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.«cluster:» }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWarningReturned.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
