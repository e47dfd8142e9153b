#!/bin/sh
# A fresh installation does not start the service, which has no cluster configured yet and would open a port.
set -e

for file in /usr/local/bin/etcd-monitor /etc/systemd/system/etcd-monitor.service /etc/systemd/system/etcd-backup.service \
  /etc/systemd/system/etcd-monitor-defrag.service; do
  # Ignore symbolic links, which systemd uses to mask units.
  if [ -f "$file" ] && [ ! -L "$file" ]; then
    echo "etcd-monitor: $file is used instead of the file of this package. Remove it, unless you want that." >&2
  fi
done

setting() { systemctl show --property="$1" --value etcd-monitor.service; }

# Checks the configuration with which the service would start, and writes the result to the file $1. systemd runs the
# check, because only it reads environment files and expands $ARGS exactly as for the service.
check_config() {
  if ! setting ExecStart | grep -q ' argv\[\]=[^ ]*etcd-monitor '; then
    echo "etcd-monitor: the unit's ExecStart runs another program, so its configuration cannot be checked." >"$1"
    return 1
  fi

  set -f -- --property=StandardOutput="file:$1" --property=TimeoutStartSec=60 \
    --property=WorkingDirectory="$(setting WorkingDirectory | sed 's/^!/-/')" --property=Environment="$(setting Environment)" \
    --setenv=CREDENTIALS_DIRECTORY=/run/credentials/etcd-monitor.service --setenv=STATE_DIRECTORY=/var/lib/etcd-monitor
  for file in $(setting EnvironmentFiles | sed 's/ (ignore_errors=.*//'); do
    set -- "$@" --property=EnvironmentFile="-$file"
  done

  # shellcheck disable=SC2016,SC2046 # The arguments are words, and systemd turns $$ into $.
  systemd-run --quiet --collect --service-type=oneshot "$@" \
    /bin/sh -c '[ "$$1" != serve ] || shift; exec /usr/bin/etcd-monitor check config "$$@"' sh \
    $(setting ExecStart | sed 's/.* argv\[\]=[^ ]*//; s/ ; ignore_errors=.*//')
}

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload

  # Each job starts the new version, so it cannot be held back as the exporter can.
  if systemctl --quiet is-active etcd-backup.timer etcd-monitor-defrag.timer && ! problems=$(/usr/bin/etcd-monitor check config /etc/etcd-monitor/etcd-monitor.yml 2>&1); then
    printf '%s\n' "$problems" "etcd-monitor: BACKUPS and defragmentations that read this file may fail until you correct it." >&2
  fi

  if systemctl --quiet is-active etcd-monitor.service; then
    result=$(mktemp /run/etcd-monitor-check.XXXXXX)
    trap 'rm -f "$result"' EXIT
    if ! check_config "$result"; then
      cat "$result" >&2
      echo "etcd-monitor: the OLD VERSION KEEPS RUNNING, because its configuration has not passed the new one's check." >&2
      echo "etcd-monitor: correct it (see Upgrade steps in /usr/share/doc/etcd-monitor/CHANGELOG.md), then run: systemctl restart etcd-monitor" >&2
      exit 0
    fi
  fi

  # The files are already installed. Failing here would leave the package half installed and block
  # other upgrades.
  if ! systemctl try-restart etcd-monitor.service; then
    echo "etcd-monitor: the service could not be restarted, see above." >&2
    exit 0
  fi
  systemctl --quiet is-active etcd-monitor.service ||
    echo "etcd-monitor: edit /etc/etcd-monitor/etcd-monitor.yml (on the host of a member: etcd-monitor render config --local), then run: systemctl enable --now etcd-monitor"
fi
