# Where each distribution runs etcd, and which credentials give access to it.
#
#   node       label of the nodes that run a member
#   user       owner of the key file; the pod runs as this user
#   directory  directory of the files on the node
#   files      CA certificate, client certificate and key
#   unchecked  the kubelet cannot see the directory, so it must not check the files
#   hosts      members have names that only the node's /etc/hosts resolves
#   data       etcd's data directory, for the disk alerts
#   volume     instead of data: a pattern for the mount points of volumes that only etcd uses
#   clusters   as in etcd-monitor's configuration; name is appended to clusterName
#
# All endpoints are on loopback, where no firewall interferes. The other members are
# discovered from there. localhost is 127.0.0.1 or, on nodes with IPv6 only, ::1; the log
# says which.
kubeadm:
  node: node-role.kubernetes.io/control-plane
  user: 0
  directory: /etc/kubernetes/pki/etcd
  files: {ca.crt: ca.crt, tls.crt: healthcheck-client.crt, tls.key: healthcheck-client.key}
  data: /var/lib/etcd
  clusters:
    - endpoints: [https://localhost:2379]

# On k3s and RKE2, the client port does not serve metrics. Members serve them on
# loopback, so each pod reads those of its own node.
k3s:
  node: node-role.kubernetes.io/etcd
  user: 0
  directory: /var/lib/rancher/k3s/server/tls/etcd
  files: {ca.crt: server-ca.crt, tls.crt: client.crt, tls.key: client.key}
  data: /var/lib/rancher/k3s/server/db/etcd
  clusters:
    - endpoints: [https://localhost:2379]
      metrics_urls: [http://localhost:2381]

# With the profile cis or etcd, only the user etcd can read server-ca.crt on some nodes.
# client.crt has the same certificate after its own.
rke2:
  node: node-role.kubernetes.io/etcd
  user: 0
  directory: /var/lib/rancher/rke2/server/tls/etcd
  files: {ca.crt: client.crt, tls.crt: client.crt, tls.key: client.key}
  data: /var/lib/rancher/rke2/server/db/etcd
  clusters:
    - endpoints: [https://localhost:2379]
      metrics_urls: [http://localhost:2381]

# Talos 1.14 moved the metrics from the client port to 2383. Each pod reads those of its own
# node, from the port that has them.
talos:
  node: node-role.kubernetes.io/control-plane
  user: 60
  directory: /system/secrets/etcd
  files: {ca.crt: ca.crt, tls.crt: admin.crt, tls.key: admin.key}
  unchecked: true
  data: /var/lib/etcd
  clusters:
    - endpoints: [https://localhost:2379]
      metrics_urls: [https://localhost:2383, https://localhost:2379]

# kOps has a separate etcd for events. The certificates are valid for 127.0.0.1, but
# in some versions not for the names that members advertise. etcd-manager names each mount point
# after the cloud's volume (MountName in its pkg/volumes), which does not tell the two clusters apart.
kops:
  node: node-role.kubernetes.io/control-plane
  user: 0
  directory: /srv/kubernetes/kube-apiserver
  files: {ca.crt: etcd-ca.crt, tls.crt: etcd-client.crt, tls.key: etcd-client.key}
  hosts: true
  volume: /mnt/(disks/)?(master|hcloud|linode|scw)-[^/]+
  clusters:
    - endpoints: [https://127.0.0.1:4001]
      tls: {server_name: 127.0.0.1}
    - name: events
      endpoints: [https://127.0.0.1:4002]
      tls: {server_name: 127.0.0.1}
