#!/bin/sh
# The history, the backups and the user that owns the history are kept, even after a purge.
set -e

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
