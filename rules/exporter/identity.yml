groups:
  # Which exporters watch the same cluster. Tested in internal/tests/ruletest/identity_test.go.
  - name: etcd-monitor-identity
    rules:
      # An exporter's own subject has the value 1, and the others that it may speak for have 0. Only an
      # exporter that has another's own subject can contradict it. Rules use only `and` and `unless` on this
      # series, which cannot fail, however identities change.
      - record: etcd_monitor:identity
        expr: |-
          max by (cluster, job, instance, subject) (
            last_over_time(etcd_monitor_cluster_identity[6m])
            # An exporter that declares nothing stands alone.
            or on (cluster, job, instance) label_join(last_over_time(etcd_monitor_cluster_up[6m]) ^ 0, "subject", " ", "job", "instance")
            # A lost exporter keeps its subjects.
            or etcd_monitor:identity and on (job, instance) ALERTS{alertname="EtcdMonitorDown",severity!="none"}
            # After a restore, an exporter speaks for the old ID as long as another has it and confirms no quorum.
            or 0 * etcd_monitor:identity and on (cluster, subject) (
              etcd_monitor:identity == 1 unless on (cluster, job, instance) etcd_monitor_cluster_has_quorum == 1
            )
          )

  # What exporters have reported in the last day.
  - name: etcd-monitor-yesterday
    interval: 1m
    rules:
      - record: etcd_monitor:exporter_seen
        expr: group by (job, instance) (last_over_time(etcd_monitor_build_info[1d]))

      # Exporters whose login once worked. While no exporter of a name can check the quorum, that of
      # any of them counts, because the one that fails may be a successor.
      - record: etcd_monitor:quorum_seen
        expr: >-
          group by (cluster, job, instance) (
            max_over_time(etcd_monitor_cluster_has_quorum[1d]) == 1
            or etcd_monitor_cluster_quorum_unknown and on (cluster) etcd_monitor:quorum_seen unless on (cluster) etcd_monitor_cluster_has_quorum
          )
