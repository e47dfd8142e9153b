#!/bin/sh
# The functions that find out whose machine this is, and which data directory its etcd uses.
#
# They refuse only on evidence. A missing program, a name that does not resolve or a setting that cannot be read is none.

own_addresses() {
  ip -o address 2>/dev/null | sed -En 's/.* inet6? ([^ /]+).*/\1/p' | grep . || hostname -I 2>/dev/null | tr ' ' '\n'
}

has_any_host() { # Debian maps the name of a machine to a loopback address, which counts as the address $2.
  for host in $1; do
    echo "$host"
    timeout 2 getent ahosts "$host" 2>/dev/null | sed "s/ .*//; s/^127\..*/$2/"
  done | grep -Fxq "$(echo 127.0.0.1; own_addresses | grep .)"
}

weigh() { # Sets points and seen for the member $1, by data with its IDs $2, and by its peer hosts $3.
  points=0 seen=''
  ! holds_member "$weighed_dir/member" "$2" || points=$data_weight seen=" $weighed_dir has the data of $1, or a copy of it."
  ! has_any_host "$3" 127.0.0.1 || points=$((points + 1)) seen="$seen A peer address of $1 ($3) leads to this machine."
  [ "$points" = 0 ] || claims=$((claims + 1)) all_seen=$all_seen$seen
}

# Completes require_machine. A disk may be a copy, and a name or an address may have passed to another machine. So
# the owner is beyond doubt only if it has both the data and an address, and nothing points to another member.
refuse_machine() {
  if [ "$claims" = 1 ] && { [ -z "$hosts" ] || has_any_host "$hosts" none; }; then
    script=$(echo "${PLAN_SCRIPTS-}" | tr ' ' '\n' | grep -x "[0-9.]*-$script" | paste -sd ' ')
    all_seen="$all_seen${advice:+ If that is right, run the step for $advice here.}${script:+ [$script]}"
    [ "$most" -le "$data_weight" ] || plan=''
  fi
  refusal="This looks like the machine of $owner.$all_seen Run this step only on $where. It has changed nothing."
  [ -n "$plan" ] || fail "$refusal"
  code=$({ echo "$plan $where"; uname -n; own_addresses | grep -v : | sort; } | cksum | tr ' ' -)
  [ "${MACHINE_IS_RIGHT-}" = "$code" ] ||
    fail "$refusal If you are sure that the step belongs here, confirm it and repeat the step: ${RUN_AGAIN-export} MACHINE_IS_RIGHT=$code"
}

# Fails if more speaks for another member than for the one named $5, with the IDs $6 and the hosts $7. Each other
# member follows with these three, the name of its script, and its step. $3 says where the step belongs. $4 is the
# plan for which the operator can overrule this, or empty.
require_machine() {
  weighed_dir=$1 data_weight=$2 where=$3 plan=$4 owner='' claims=0 all_seen=''
  weigh "$5" "$6" "$7"
  most=$points
  shift 7
  while [ $# -gt 0 ]; do
    weigh "$1" "$2" "$3"
    [ "$points" -le "$most" ] || most=$points owner=$1 hosts=$3 script=$4 advice=$5
    shift 5
  done
  [ -z "$owner" ] || refuse_machine
}

values_of() { sed -En "/^\s*[#;]/d; s/.*$1\W?[=: ]+-?(\S+).*/\1/Ip" | tr -d '\042\047,'; }

files_in() { values_of "$1" | grep ^/ | xargs -rd '\n' grep -hs ''; } # Prints the files that the setting $1 names.

unit_settings() { # The unit is also read directly, in case systemctl does not work.
  own_unit=/etc/systemd/system/${1%.service}.service
  { systemctl cat "${1:?}"; cat "$own_unit" "$own_unit".d/*.conf; } 2>/dev/null | grep -Ev '^\s*([#;]|Exec(Start\w|Stop|Reload))'
}

# Prints a question mark before each value if only systemd could tell: with a specifier, a variable, a pattern, a setting
# that is reset, a sandbox, or a wrapper such as a container. etcd ignores all other settings if it has a configuration file.
dirs_in_unit() {
  settings=$(unit_settings "$1"; unit_settings "$1" | files_in EnvironmentFile | sed '/^\s*#/d')
  doubt='?'
  ! settings_have '^ExecStart=(\S*/)?etcd(\s|$)' || doubt=''
  ! settings_have '[%$]|^EnvironmentFile.*[*?[]|^(Exec|Env)\w+=\s*$|^(Unset|Bind|Root)[A-Z]' || doubt='?'
  ! settings_have 'config-file|CONFIG_FILE' || settings=$(printf '%s\n' "$settings" | files_in 'config[-_]file') || return 0
  printf '%s\n' "$settings" | values_of 'data[-_]dir' | sed "s/^/$doubt/"
}
settings_have() { printf '%s\n' "$settings" | grep -Eq "$1"; }

dirs_in_manifest() { # Prints nothing unless the data directory is the whole volume etcd-data, as kubeadm writes it.
  [ -r "$1" ] && ! grep -Eiq 'subPath|config[-_]file' "$1" || return 0
  grep -A1 -e "- mountPath: $(values_of 'data[-_]dir' <"$1" | paste -sd ' ')\$" "$1" | grep -qx ' *name: etcd-data' || return 0
  grep -B2 -x ' *name: etcd-data' "$1" | values_of '\bpath'
}

open_data_dir() { # Prints the data directory of a process that is a member with the IDs $1, or belongs to the unit $2.
  for fd in $(find /proc/[0-9]*/fd -lname '*/member/snap/db' 2>/dev/null | grep .); do
    process=${fd%/fd/*}
    db=$(readlink "$fd") || continue
    if holds_member "$process/root${db%/snap/db}" "$1" || grep -qsx ".*:/system.slice/${2%.service}.service" "$process/cgroup"; then
      printf %s "${db%/member/snap/db}"
      env test "$process/root$db" -ef "$db" || echo ' of its container'
      return
    fi
  done
}

same_path() { [ "$(realpath -m "$1")" = "$(realpath -m "$2")" ] || [ "$(stat -Lc %d:%i "$1" 2>&1)" = "$(stat -Lc %d:%i "$2" 2>&1)" ]; }

# Sets other_dir if etcd uses another directory than $1. The member has the IDs $2, and may have the unit $3.
# Settings override each other, so they count only if their values agree: several make no path. Otherwise, a running etcd decides.
find_other_dir() {
  other_dir=''
  if ! is_unused "$1"; then # It may be in use by another cluster.
    holds_member "$1/member" "$2" || other_dir=$(open_data_dir "$2" '')
    return 0
  fi
  other_dir=$(configured_dirs | sort -u | paste -sd ' ')
  if [ -n "$other_dir" ] && same_path "$other_dir" "$1"; then
    other_dir=''
  elif [ "${other_dir#/}" = "$other_dir" ] || [ ! -d "$other_dir" ]; then
    other_dir=$(open_data_dir "$2" "$3")
  fi
}

# Doubtful settings never cause a refusal. But if the directory $1 is empty, they may lead to the data with the IDs $2.
# If they also name $1, that data may be a leftover copy; several values then make no path.
find_data_elsewhere() {
  guess=$(configured_dirs | sed 's/^?//' | sort -u | while read -r named; do
    if same_path "$named" "$1" || holds_member "$named/member" "$2"; then printf '%s\n' "$named"; fi
  done | paste -sd ' ')
  [ -n "$other_dir" ] || [ -e "$1/member" ] || ! holds_member "$guess/member" "$2" || other_dir=$guess
}

# Is like find_data_elsewhere, but only warns if the unit $3 has a value that is no plain path, or a file that only
# systemd can find. Either may mean $1, whose disk was lost. The flag $4 sets the directory of the plan.
find_data_to_replace() {
  [ -z "$other_dir" ] || return 0
  find_data_elsewhere "$1" "$2"
  [ -n "$other_dir" ] || return 0
  configured_dirs | grep -Eqv '^[?]?/[^$%]*$' || unit_settings "$3" | grep -q '^EnvironmentFile.*[%*?[]' || return 0
  echo "Warning: $other_dir has data of this member, but the plan restores $1. If etcd starts from the former, do not go on: print a plan with $4." >&2
  other_dir=''
}

# Fails if own_dir differs from the planned directory $1, and has data that neither the IDs $2 nor the peer hosts $3 tie
# to the member. Members of other clusters can have the same name. require_machine must have run.
require_own_data() {
  ! { [ "$own_dir" = "$1" ] || [ ! -e "$own_dir/member" ] || holds_member "$own_dir/member" "$2" || has_any_host "$3" 127.0.0.1; } || return 0
  owner='another cluster' claims=0 all_seen=" $own_dir has unknown data, and no peer address of the member ($3) leads to this machine."
  refuse_machine
}

# Takes the directory that find_other_dir has found for own_dir, unless it may have the data of another cluster. The
# member has the IDs $1 and the name $2.
follow_other_dir() {
  [ -d "$other_dir" ] || return 0
  [ ! -e "$other_dir/member" ] || holds_member "$other_dir/member" "$1" || [ "${other_dir##*/}" = "$2.etcd" ] || return 0
  own_dir=${other_dir%/} other_dir=''
}

move_other_data() { # Moves the data aside that find_other_dir has found.
  [ -n "$other_dir" ] && [ -e "$other_dir/member" ] || return 0
  require_unused "$other_dir"
  mv "$other_dir/member" "$(mktemp -d "${other_dir%/}.old.XXXX")"
}

fail_with_other_dir() { # The flag $2 sets the directory $1 of the plan.
  fail "The etcd of this machine keeps its data in $other_dir, but the plan is for $1. The step has changed nothing." \
    "Check the machine. To change the directory, start again on all machines with one plan, and set $2 (for a container, to the path on the host)."
}

unit_user() { # Prints the user of the unit $1, or else the current one.
  id -u "$(unit_settings "$1" | values_of '^User' | tail -n 1)" 2>/dev/null || id -u
}
