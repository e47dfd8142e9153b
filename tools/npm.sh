#!/usr/bin/env bash
# Usage: npm.sh NAME
# Installs the packages that tools/pinned/NAME/package-lock.json pins into a cache outside the tree, and runs
# none of their scripts. Prints the directory for NODE_PATH, then the program's directory.
set -euo pipefail

source=$(cd "$(dirname "${BASH_SOURCE[0]}")/pinned/${1:?the name of a directory in tools/pinned}" && pwd)
cache=${ETCD_MONITOR_TOOLS:-${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/etcd-monitor/tools}
installed=$cache/npm-$1-$(git hash-object "$source/package-lock.json" | cut -c1-12)

if [[ ! -d $installed ]]; then
  echo "tools: $1: downloading its packages" >&2
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/.npm.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cp "$source"/{package.json,package-lock.json,.npmrc} "$work"
  (cd "$work" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >&2)
  # The rename is atomic and fails if a concurrent run finished first. On macOS, mv has no such mode.
  node -e 'fs.renameSync(process.argv[1], process.argv[2])' "$work" "$installed" 2>/dev/null || [[ -d $installed ]]
fi
printf '%s\n' "$installed/node_modules" "$source"
