#!/usr/bin/env bash
# Stands in for the program under whose name it is called. Its directory must come first in PATH.
set -euo pipefail
name=${0##*/}

# compile writes this script in place of a binary, and fails for the package in BROKEN_PACKAGE.
compile() {
  [[ ${!#} != "${BROKEN_PACKAGE:-}" ]] || exit 1

  while [[ $1 != -o ]]; do shift; done
  mkdir -p "$(dirname "$2")"
  cp "$0" "$2"
  echo "# $3 for ${GOOS:-}/${GOARCH:-}" >>"$2"
}

case "$name $*" in
"go build "*) compile "$@" ;;
"go env "*) echo arm64 ;;
"go list "*) pwd ;;
"go-licenses "*) mkdir -p "${!#}" ;;
*" --password-stdin") cat >/dev/null ;;
"docker compose "*) echo "called for ${ETCD_MONITOR_IMAGE:-}: $name $*" ;;
"docker "* | "helm "* | "gh "*) echo "called: $name $*" ;;
install*" -D"* | touch*" @"* | sed*" -i "* | tar*" --sort"*)
  echo "macOS does not know: $name $*" >&2
  exit 64
  ;;
*) PATH=${PATH#*:} exec "$name" "$@" ;;
esac
