#!/bin/sh
# This script also runs on upgrades. On removal, dpkg passes "remove" and rpm passes 0, the number
# of versions left.
set -e

case $1 in
remove | 0)
  if [ -d /run/systemd/system ]; then
    # A unit that an administrator has deleted or broken must not make the package impossible to remove.
    for unit in etcd-monitor.service etcd-backup.timer etcd-monitor-defrag.timer; do
      systemctl disable --now "$unit" || echo "etcd-monitor: $unit could not be stopped and disabled, see above." >&2
    done
  fi
  ;;
esac
