apiVersion: v2
name: etcd-monitor
description: Monitors the etcd of a Kubernetes cluster, or any other etcd, with metrics and alerts for Prometheus.
type: application
version: 1.9.0
appVersion: 1.9.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/etcd-monitor/etcd-monitor
sources: [https://github.com/etcd-monitor/etcd-monitor]
keywords: [etcd, monitoring, prometheus, exporter]
