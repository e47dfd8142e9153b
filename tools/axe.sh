#!/usr/bin/env bash
# Installs axe-core, which tests use to check the accessibility of pages, into a
# cache outside the tree. Prints the path of its script, and progress to standard
# error. Needs npm or curl the first time.
set -euo pipefail

version=4.14.2
sha512=POyDiMUcBlYvKLxbdT37keTrHmXPypL5mdSbI3teL1D0hVD4WyRkz/qSZ8xgS+xnHf10W2cd1Ss6VzMWX7cVWA==

cache=${ETCD_MONITOR_TOOLS:-${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/etcd-monitor/tools}
script=$cache/axe-core-$version/axe.min.js
if [[ ! -f $script ]]; then
  echo "tools: axe-core: downloading $version" >&2
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/.axe.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  if command -v npm >/dev/null; then
    npm pack --silent "axe-core@$version" >&2
  else
    curl -sSfLO "https://registry.npmjs.org/axe-core/-/axe-core-$version.tgz"
  fi
  [[ $(openssl dgst -sha512 -binary "axe-core-$version.tgz" | base64 -w0) == "$sha512" ]] || {
    echo "tools: axe-core: the archive does not match the pinned checksum" >&2
    exit 1
  }
  tar -xzf "axe-core-$version.tgz"
  # The rename is atomic. It fails if a concurrent run finished first.
  mv -T package "${script%/*}" 2>/dev/null || [[ -f $script ]]
fi
echo "$script"
