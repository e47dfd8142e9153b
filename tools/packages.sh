#!/usr/bin/env bash
# Installs any missing Debian packages that tests use. Without apt-get or permission to run it, the
# affected tests are skipped with a message.
set -euo pipefail

command -v apt-get >/dev/null || exit 0
sudo=$([[ $(id -u) == 0 ]] || command -v sudo || true)
PATH=$PATH:/usr/sbin:/sbin

install() { # CONSEQUENCE PACKAGES...
  echo "installing ${*:2}"
  { $sudo apt-get update -qq && $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${@:2}"; } >/dev/null ||
    echo "*** NO ${2^^}: it could not be installed, $1 ***"
}
has() { command -v "$1" >/dev/null; }

# Wine is large, and only make test-wine needs it.
if [[ ${1:-} == wine ]]; then
  install "make test-wine will fail" wine wine64 binutils-mingw-w64-x86-64
  exit
fi

has chromium || install "tests in a browser will be skipped" chromium
has npm || install "what dashboards show will not be tested" nodejs npm
compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || install "writing history to it will not be tested" postgresql
has pgbouncer || install "writing history through it will not be tested" pgbouncer
has containerd || install "the chart will not be tested on a real node" containerd runc
[[ -e /usr/share/keyrings/debian-archive-keyring.gpg ]] || install "the guide will not be tested on a server" debian-archive-keyring
has curl || install "the test of the guide on a server will fail" curl
has strace || install "no system call can be slowed down" strace
has fio || install "make soak will not compare benchmark disk with it" fio
has iostat || install "make drills will skip the steps with iostat and pidstat" sysstat
has shellcheck || install "the steps' scripts will not be checked with it" shellcheck
has zsh || install "printed steps will not be pasted into it" zsh
has dash || install "printed steps will not be pasted into it" dash
has iptables || install ".ci/as-newcomer will fail" iptables
has ss || install ".ci/as-newcomer will fail" iproute2
[[ -e /usr/share/i18n/locales/de_DE ]] || install ".ci/as-newcomer will fail" locales
