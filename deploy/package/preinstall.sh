#!/bin/sh
# The group owns the configuration file, so it must exist before that file is unpacked. The first
# check reads /etc/group directly, because getent also returns the group of a running service with
# DynamicUser=yes.
set -e

if ! grep -q '^etcd-monitor:' /etc/group; then
  # useradd and groupadd reject the name while a manually installed unit is using it as a dynamic user.
  if getent group etcd-monitor >/dev/null && [ -d /run/systemd/system ]; then
    echo "etcd-monitor: stopping the service, which has a temporary user of this name. Start it again afterwards." >&2
    systemctl stop etcd-monitor.service || true
  fi
  getent group etcd-monitor >/dev/null || groupadd --system etcd-monitor
fi
getent passwd etcd-monitor >/dev/null ||
  useradd --system --gid etcd-monitor --home-dir /var/lib/etcd-monitor --no-create-home --shell /usr/sbin/nologin etcd-monitor
