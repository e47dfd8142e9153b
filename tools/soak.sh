#!/usr/bin/env bash
# Usage: soak.sh TESTRUN [FLAG...]
#
# make soak: runs the tests named TestSoak and all randomised tests, one at a time, with a new seed.
# TESTRUN is the program built from tools/testrun, which decides whether each run has passed.
#
#   SOAK=PATTERN           only tests whose directory or name matches this extended regular expression
#   PART=2/6               every sixth run, starting with the second, to split the work across six machines
#   ETCD_MONITOR_SEED=N    the seed of an earlier run
#   ETCD_MONITOR_SOAK=2m   the duration of tests that run for a set time
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

export ETCD_MONITOR_SOAK=${ETCD_MONITOR_SOAK:-1}
export ETCD_MONITOR_SEED=${ETCD_MONITOR_SEED:-$((RANDOM << 15 | RANDOM))}

if ! [[ ${PART:-1/1} =~ ^([1-9][0-9]*)/([1-9][0-9]*)$ ]] || ((BASH_REMATCH[1] > BASH_REMATCH[2])); then
  echo "PART=$PART: want a part and the number of parts, such as 2/6" >&2
  exit 2
fi
part=${BASH_REMATCH[1]} parts=${BASH_REMATCH[2]}

search() { grep -r --include='*_test.go' --exclude-dir='.?*' --exclude-dir=testdata "$@" .; }

# list prints a directory and a test name pattern for each run. Each soak test runs alone. In a file
# that uses a seed, the other tests run together.
list() {
  local file names
  search -Eo '^func TestSoak\w*' | sed -E 's|/[^/]*:func | |' | LC_ALL=C sort
  for file in $(search -El '\bsuite\.(Seed|Random)\(' | LC_ALL=C sort); do
    names=$(awk -F '[ (]' '/^func Test/ && $2 !~ /^Test(Soak|Main$)/ { print $2 }' "$file" | paste -sd '|' -)
    [[ -z $names ]] || echo "${file%/*} $names"
  done
}

runs=$(list | grep -E -e "${SOAK:-.}" | awk -v part="$part" -v parts="$parts" '(NR - part) % parts == 0') || true
if [[ -z $runs ]]; then
  echo "no test matches SOAK=${SOAK:-} PART=${PART:-}" >&2
  exit 2
fi

failed=()
while read -r directory names; do
  echo "== $directory $names (seed $ETCD_MONITOR_SEED, after $SECONDS s)"
  # The race detector is off: members of the current etcd version run inside the test binary, and
  # would be ten times slower.
  "$@" -v -timeout 3h "$directory" -- -count 1 -run "^($names)\$" </dev/null || failed+=("$directory $names")
done <<<"$runs"

if ((${#failed[@]} > 0)); then
  printf "FAILED with ETCD_MONITOR_SEED=$ETCD_MONITOR_SEED: %s\n" "${failed[@]}"
  exit 1
fi
