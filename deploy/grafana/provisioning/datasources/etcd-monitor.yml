# The Prometheus that scrapes etcd-monitor, for Grafana's provisioning/datasources.
# It is not marked as the default, because Grafana does not start with two defaults.
apiVersion: 1

datasources:
  # Grafana overwrites a data source of the same name. This one sorts after
  # "Prometheus", so dashboards that open on the first by name are unaffected.
  - name: Prometheus (etcd-monitor)
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    jsonData:
      httpMethod: POST
      # The scrape interval. Grafana computes rates over four intervals: if the
      # value is too small, panels stay empty.
      timeInterval: 15s
