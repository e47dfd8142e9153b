#!/usr/bin/env bash
# make fuzz: fuzzes every target for the given time, and continues after a failure.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

length=${1:?the time for each target, such as 10s}

failed=()
while IFS=: read -r file target; do
  directory=${file%/*} target=${target#func }
  echo "== $directory $target"
  "${GO:-go}" test -run '^$' -fuzz "^$target\$" -fuzztime "$length" "$directory" </dev/null && continue

  # A workflow's files are deleted when it ends, so print the failing input to the log.
  failed+=("$directory $target")
  for input in $(git ls-files --others "$directory/testdata/fuzz/$target"); do
    echo "-- $input"
    cat "$input"
  done
done < <(grep -r --include='*_test.go' --exclude-dir='.?*' -Eo '^func Fuzz\w*' . | LC_ALL=C sort)

if ((${#failed[@]} > 0)); then
  printf 'FAILED: %s\n' "${failed[@]}"
  exit 1
fi
