# etcd-monitor of compose.yaml.
etcd:
  endpoints: ["http://etcd-1:2379", "http://etcd-2:2379", "http://etcd-3:2379"]
