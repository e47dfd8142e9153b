# The Prometheus that scrapes etcd-monitor, for Grafana's provisioning/datasources.
# It is not marked as the default, because Grafana does not start with two defaults.
apiVersion: 1

datasources:
  - name: Prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    jsonData:
      httpMethod: POST
      # The scrape interval. Grafana computes rates over four intervals: if the
      # value is too small, panels stay empty.
      timeInterval: 15s
