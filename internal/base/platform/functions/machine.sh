#!/bin/sh
# The functions that find out whose machine this is, and which data directory its etcd uses.
#
# They refuse only on evidence. A missing program, a name that does not resolve or a setting that cannot be read is none.

own_addresses() {
  ip -o address 2>/dev/null | sed -En 's/.* inet6? ([^ /]+).*/\1/p' | grep . || hostname -I 2>/dev/null | tr ' ' '\n'
}

has_any_host() { # Debian maps the name of a machine to a loopback address there.
  for host in $1; do
    echo "$host"
    timeout 2 getent ahosts "$host" 2>/dev/null | sed 's/ .*//; s/^127\..*/127.0.0.1/'
  done | grep -Fxq "$(echo 127.0.0.1; own_addresses | grep .)"
}

evidence_for() { # Counts the data of a member with the IDs $1, and one of its peer hosts $2.
  points=0
  ! holds_member "$data_dir/member" "$1" || points=$data_weight
  ! has_any_host "$2" || points=$((points + 1))
  echo "$points"
}

# Fails if more speaks for another member than for the one with the IDs $3 and the hosts $4. Each other member
# follows with its IDs, its hosts, the name of its script and a message.
require_machine() {
  data_dir=$1 data_weight=$2 refusal=''
  most=$(evidence_for "$3" "$4")
  shift 4
  while [ $# -gt 0 ]; do
    points=$(evidence_for "$1" "$2")
    [ "$points" -le "$most" ] || most=$points script=$3 refusal=$4
    shift 4
  done
  [ -n "$refusal" ] || return 0
  script=$(echo "${PLAN_SCRIPTS-}" | tr ' ' '\n' | grep -x "[0-9.]*-$script" | paste -sd ' ')
  fail "$refusal${script:+ [$script]}"
}

values_of() { sed -En "/^\s*[#;]/d; s/.*$1\W?[=: ]+-?(\S+).*/\1/Ip" | tr -d '\042\047,'; }

with_files_in() { # Adds the files that the setting $1 names to the settings on stdin.
  settings=$(cat)
  printf '%s\n' "$settings"
  printf '%s\n' "$settings" | values_of "$1" | grep ^/ | xargs -rd '\n' grep -hs ''
}

unit_settings() { # The unit is also read directly, in case systemctl does not work.
  { systemctl cat "${1:?}"; cat "/etc/systemd/system/${1%.service}.service"; } 2>/dev/null |
    with_files_in EnvironmentFile | with_files_in 'config[-_]file'
}

dirs_in_unit() { # The paths of a container or a sandbox are not those of the host.
  unit_settings "$1" | grep -Eq 'docker|podman|nerdctl|ctr |BindPaths|RootDirectory' || unit_settings "$1" | values_of 'data[-_]dir'
}

dirs_in_manifest() {
  [ -r "$1" ] || return 0
  values_of '\bpath' <"$1" | while read -r volume; do [ ! -d "$volume/member" ] || printf '%s\n' "$volume"; done
}

open_data_dir() { # Prints the data directory of a process that is a member with the IDs $1, or belongs to the unit $2.
  for fd in $(find /proc/[0-9]*/fd -lname '*/member/snap/db' 2>/dev/null | grep .); do
    process=${fd%/fd/*}
    db=$(readlink "$fd") || continue
    if holds_member "$process/root${db%/snap/db}" "$1" || grep -qsx ".*:/system.slice/${2%.service}.service" "$process/cgroup"; then
      printf '%s\n' "${db%/member/snap/db}"
      return
    fi
  done
}

same_path() { [ "$(realpath -m "$1")" = "$(realpath -m "$2")" ] || [ "$(stat -Lc %d:%i "$1" 2>&1)" = "$(stat -Lc %d:%i "$2" 2>&1)" ]; }

kind_of_dir() { # Compares the value $1 of a setting with the planned directory $2.
  if same_path "$1" "$2"; then
    echo planned
  elif [ "${1#/}" != "$1" ] && [ -d "$1" ]; then
    echo other
  else
    echo unknown
  fi
}

# Sets other_dir if etcd uses another directory than $1. The member has the IDs $2, and may have the unit $3.
# Settings override each other, so they count only if their values agree. Otherwise, a running etcd decides.
find_other_dir() {
  other_dir=''
  if ! is_unused "$1"; then # It may be in use by another cluster.
    holds_member "$1/member" "$2" || other_dir=$(open_data_dir "$2" '')
    return 0
  fi
  values=$(configured_dirs) || :
  case $(for value in $values; do kind_of_dir "$value" "$1"; done | sort -u) in
    planned) ;;
    other) other_dir=$(printf '%s\n' "$values" | tail -n 1) ;;
    *) other_dir=$(open_data_dir "$2" "$3") ;;
  esac
}

move_other_data() { # Moves the data aside that find_other_dir has found.
  [ -n "$other_dir" ] && [ -e "$other_dir/member" ] || return 0
  require_unused "$other_dir"
  mv "$other_dir/member" "$(mktemp -d "${other_dir%/}.old.XXXX")"
}

fail_with_other_dir() { # The flag $2 sets the directory $1 of the plan.
  fail "The etcd of this machine keeps its data in $other_dir, but the plan is for $1. The step has changed nothing." \
    "Print a new plan with $2, set to the directory that etcd will start from. For a container, give the path on the host."
}

unit_user() { # Prints the user of the unit $1, or else the current one.
  id -u "$(unit_settings "$1" | values_of '^User' | tail -n 1)" 2>/dev/null || id -u
}
