#!/bin/sh
# A fresh installation does not start the service, which has no cluster configured yet and would open a port.
set -e

for file in /usr/local/bin/etcd-monitor /etc/systemd/system/etcd-monitor.service /etc/systemd/system/etcd-backup.service; do
  # Ignore symbolic links, which systemd uses to mask units.
  if [ -f "$file" ] && [ ! -L "$file" ]; then
    echo "etcd-monitor: $file is used instead of the file of this package. Remove it, unless you want that." >&2
  fi
done

setting() { systemctl show --property="$1" --value etcd-monitor.service; }

# Checks the configuration with which the service would start, and writes the result to the file $1. systemd runs the
# check, because only it reads environment files and expands $ARGS exactly as for the service.
check_config() {
  set -f -- --property=StandardOutput="file:$1" --property=Environment="$(setting Environment)"
  for file in $(setting EnvironmentFiles | sed 's/ (ignore_errors=.*//'); do
    set -- "$@" --property=EnvironmentFile="-$file"
  done

  # shellcheck disable=SC2016,SC2046 # The arguments are words, and systemd turns $$ into $.
  systemd-run --quiet --collect --service-type=oneshot "$@" \
    /bin/sh -c '[ "$$1" != serve ] || shift; exec /usr/bin/etcd-monitor check config "$$@"' sh \
    $(setting ExecStart | sed -n 's/.* argv\[\]=[^ ]*etcd-monitor\( .*\)\{0,1\} ; ignore_errors=.*/\1/p')
}

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload

  if systemctl --quiet is-active etcd-monitor.service; then
    result=$(mktemp /run/etcd-monitor-check.XXXXXX)
    trap 'rm -f "$result"' EXIT
    if ! check_config "$result"; then
      cat "$result" >&2
      echo "etcd-monitor: the OLD VERSION KEEPS RUNNING, because the new one does not accept its configuration." >&2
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
