#!/usr/bin/env bash
# Installs TimescaleDB for tests into a cache outside the tree. Prints the path of
# server.mjs, and progress to standard error. Needs node and npm.
#
# This is a third-party build: neither Debian nor conda-forge packages TimescaleDB, and the official
# build needs its own package repository. package-lock.json pins the checksum, no install script
# runs, and only tests use it.
set -euo pipefail

command -v node >/dev/null || { echo "tools: timescale: node is not installed" >&2 && exit 1; }

tools=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cache=${ETCD_MONITOR_TOOLS:-${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/etcd-monitor/tools}
key=$(cat "$tools"/pinned/timescale/* | git hash-object --stdin | cut -c1-12)
server=$cache/timescale-$key/server.mjs
if [[ ! -f $server ]]; then
  echo "tools: timescale: installing" >&2
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/.timescale.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/made"
  cp "$tools"/pinned/timescale/* "$work/made"
  (cd "$work/made" && npm ci --silent --ignore-scripts --legacy-peer-deps >&2)
  # The rename is atomic. It fails if a concurrent run finished first.
  mv -T "$work/made" "${server%/*}" 2>/dev/null || [[ -f $server ]]
fi
echo "$server"
