module github.com/etcd-monitor/etcd-monitor/tools/pinned/grafana

go 1.26

require github.com/grafana/grafana-foundation-sdk/go v0.0.12
