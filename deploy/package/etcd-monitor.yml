# The configuration of etcd-monitor. After a change, check it and restart the service:
#
#   etcd-monitor check config /etc/etcd-monitor/etcd-monitor.yml
#   systemctl restart etcd-monitor
#
# On the host of a member, etcd-monitor render config --local prints the section etcd.
# /usr/share/doc/etcd-monitor/config.example.yaml has every key.
etcd:
  # Name the cluster, alike in all its exporters. Without a name, each exporter
  # pages on its own, even if the others see that the cluster is healthy.
  #name: prod
  # List every member.
  endpoints: ["localhost:2379"]
  # The group etcd-monitor must be able to read these files.
  #tls:
  #  ca_file: /etc/etcd-monitor/ca.pem
  #  cert_file: /etc/etcd-monitor/client.pem
  #  key_file: /etc/etcd-monitor/client-key.pem
  # Raises an alert if the backups of etcd-backup.timer stop.
  #backups: /var/lib/etcd-backup

storage:
  path: /var/lib/etcd-monitor/history.db
