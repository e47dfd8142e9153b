#!/usr/bin/env bash
# Unpacks Debian 12's Prometheus, Alertmanager and Pushgateway into a cache outside the tree,
# and prints that directory. They are the oldest versions that the manual names. Nothing is installed.
# Its opt/etcd-server has the unit and the settings of Debian's etcd, without the program.
#
# Needs apt-get. Systems other than Debian 12 also need the debian-archive-keyring package.
set -euo pipefail

cache=${ETCD_MONITOR_TOOLS:-${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/etcd-monitor/tools}
root=$cache/debian-$(git hash-object "${BASH_SOURCE[0]}" | cut -c1-12)
packages=(prometheus prometheus-alertmanager prometheus-pushgateway etcd-server)

download() {
  local apt=(apt-get -qq -o Acquire::Retries=3 -o "APT::Sandbox::User=$(id -un)")
  if ! grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    echo 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian bookworm main' >sources.list
    apt+=(-o "Dir::Etc::SourceList=$PWD/sources.list" -o Dir::Etc::SourceParts=/dev/null)
  elif "${apt[@]}" download "${packages[@]}" 2>/dev/null; then
    return
  fi

  # The machine's package lists are missing, outdated or for another distribution. Updating a
  # private copy does not need root.
  apt+=(-o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD")
  rm -f ./*.deb
  mkdir -p lists/partial
  "${apt[@]}" update || true # The source that failed may not be needed for these packages.
  "${apt[@]}" download "${packages[@]}"
}

unpack() {
  for file in prometheus*.deb; do
    dpkg-deb --extract "$file" root
  done

  # Tests copy this directory over a system in which /lib is a symbolic link.
  cp -a root/lib root/usr
  rm -r root/lib

  # Only the drills install these.
  dpkg-deb --extract etcd-server*.deb etcd
  install -D -m 644 -t root/opt/etcd-server etcd/lib/systemd/system/etcd.service etcd/etc/default/etcd
}

if [[ ! -d $root ]]; then
  command -v apt-get >/dev/null || { echo "tools: debian: apt-get is not installed" >&2 && exit 1; }
  echo "tools: debian: downloading ${packages[*]}" >&2
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/.debian.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  (
    cd "$work"
    download
    unpack
  ) >&2
  # The rename is atomic. It fails if a concurrent run finished first.
  mv -T "$work/root" "$root" 2>/dev/null || [[ -d $root ]]
fi
echo "$root"
