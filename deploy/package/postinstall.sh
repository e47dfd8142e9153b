#!/bin/sh
# A fresh installation does not start the service, which has no cluster configured yet and would open a port.
set -e

for file in /usr/local/bin/etcd-monitor /etc/systemd/system/etcd-monitor.service /etc/systemd/system/etcd-backup.service; do
  # Ignore symbolic links, which systemd uses to mask units.
  if [ -f "$file" ] && [ ! -L "$file" ]; then
    echo "etcd-monitor: $file is used instead of the file of this package. Remove it, unless you want that." >&2
  fi
done

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload

  # The files are already installed. Failing here would leave the package half installed and block
  # other upgrades.
  if ! systemctl try-restart etcd-monitor.service; then
    echo "etcd-monitor: the service could not be restarted, see above." >&2
    exit 0
  fi
  systemctl --quiet is-active etcd-monitor.service ||
    echo "etcd-monitor: edit /etc/etcd-monitor/etcd-monitor.yml (on the host of a member: etcd-monitor render config --local), then run: systemctl enable --now etcd-monitor"
fi
