groups:
  # The share of the observed time in which a cluster was available. Dashboards and SLO tools take its average.
  # Tested in internal/tests/ruletest/availability_test.go.
  - name: etcd-monitor-availability
    rules:
      # How much of the last two minutes each exporter has observed, if it still observes. It is listed for each
      # subject that it speaks for.
      # Unlike increase(), the subquery does not extrapolate, and lines up exporters that are scraped at different moments.
      - record: etcd_monitor:observed_seconds:2m
        expr: >-
          group by (cluster, subject, job, instance) (etcd_monitor:identity and on (cluster, subject) etcd_monitor:identity == 1)
          * on (cluster, job, instance) group_left () sum by (cluster, job, instance) (sum_over_time((
            irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m]) and etcd_monitor_cluster_availability_seconds_total
          )[2m:5s])) * 5 > 0
          and on (cluster, job, instance) (
            irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m]) > 0 and etcd_monitor_cluster_availability_seconds_total
          )

      - record: etcd_monitor:available_seconds:2m
        expr: >-
          group by (cluster, subject, job, instance) (etcd_monitor:observed_seconds:2m)
          * on (cluster, job, instance) group_left () sum by (cluster, job, instance) (sum_over_time((
            irate(etcd_monitor_cluster_availability_seconds_total{status="available"}[5m]) and etcd_monitor_cluster_availability_seconds_total
          )[2m:5s])) * 5

      # The best news of each moment, which follows exporters that start, stop or are cut off. But a scrape does not say
      # when in its interval an outage was, so with two exporters this shortens each outage at both ends.
      # An interval that was largely unobserved, as at a restart, is no news.
      - record: etcd_monitor:best_availability:ratio
        expr: >-
          avg_over_time(max by (cluster, subject) (
            group by (cluster, subject, job, instance) (etcd_monitor:observed_seconds:2m)
            * on (cluster, job, instance) group_left () (
              sum by (cluster, job, instance) (irate(etcd_monitor_cluster_availability_seconds_total{status="available"}[5m]))
              / (sum by (cluster, job, instance) (irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m])) > 0.6)
              and on (cluster, job, instance) etcd_monitor_cluster_availability_seconds_total{status="available"}
            )
          )[2m:5s])
          and on (cluster, subject) etcd_monitor:observed_seconds:2m

      - record: etcd_monitor:availability:ratio
        expr: |-
          # Of several clusters with one name, the worst counts.
          min by (cluster) (
            # A confirmed quorum wins.
            etcd_monitor:best_availability:ratio == 1
            # An outage is measured by the exporters that saw the whole two minutes. One that has confirmed
            # much less than another is cut off. Smaller differences come from the timing of scrapes.
            or on (cluster, subject) avg by (cluster, subject) (
              (etcd_monitor:available_seconds:2m > on (cluster, subject) group_left () max by (cluster, subject) (etcd_monitor:available_seconds:2m) - 15)
              / (etcd_monitor:observed_seconds:2m > 112)
            )
            or on (cluster, subject) etcd_monitor:best_availability:ratio
          )
