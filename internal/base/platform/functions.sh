#!/bin/sh
# The functions of printed steps. A step gets those that it calls, with their comments.
# Each is one paragraph, and calls only fail, those above it, or those that the step defines.
# Double quotes must not contain an apostrophe, which escapeNewlines would take for the start of a string.
#
# is_unused has two tests. etcd locks its database with flock(2) (bolt_unix.go in etcd-io/bbolt), which shows from any
# container. Open files also show other programs, and an etcd whose database was deleted. They count only if their
# process sees the same directory, because a container may have another one at that path. find refuses -execdir
# if PATH has a relative entry.
#
# A path may contain any character. Functions print a directory with a slash at its end, because $(...) drops a final
# newline, and take sizes from du's total, which does not repeat the path.
#
# A running etcd holds an empty file of 64 MB, 0.tmp or 1.tmp, as the next one of its write-ahead log, and removes it
# when it stops (file_pipeline.go in etcd).

# Each file of the write-ahead log begins with the encoded ID of its member.
holds_member() {
  head -qc64 "$1"/member/wal/*.wal 2>/dev/null | od -vAn -tx1 | tr -d ' \n' | grep -q "$2"
}

is_unused() { # The database is not locked, and no process has a file of the data open.
  dir=$(realpath -mz "$1" | tr '\0' /) && [ -n "$dir" ] || return 1
  pattern=$(printf %s "$dir" | sed 's/[][*?\\]/\\&/g')
  [ ! -e "$dir/member/snap/db" ] || flock -n "$dir/member/snap/db" true || return 1
  [ -z "$(DIR=$dir PATH=/usr/bin:/bin find /proc/[0-9]*/fd -lname "${pattern}member/*" \
    -execdir sh -c 'test "../root$DIR" -ef "$DIR"' \; -print 2>/dev/null)" ]
}

require_unused() { is_unused "$1" || fail 'The data is in use. Stop etcd first.'; }

# Asks the member with the ID $1 at the URLs that follow. Any other answer than its own is unknown.
state_of() {
  id=$1
  shift
  for url; do
    answer=$(status_at "$url" </dev/null 2>/dev/null) || continue
    answered "etcd_server_id.server_id=\"$id\". 1|\"MemberID\" : $(printf %u "0x$id")" || continue
    if answered 'etcd_server_is_learner 1|"IsLearner" : true'; then
      echo learner
    elif answered 'etcd_server_has_leader 0|"Leader" : 0'; then
      echo no-leader
    elif answered 'etcd_server_has_leader 1|"Leader" : [0-9]+'; then
      echo has-leader
    else
      continue
    fi
    return
  done
  echo unknown
}
answered() {
  printf '%s\n' "$answer" | grep -Ex "$1" >/dev/null
}

fail_with_quorum() {
  fail 'The cluster has a quorum, and needs no recovery. If you mean another, give its --endpoints.' \
    'Only if the etcd of this machine is not one of its members, stop it, and repeat this step.'
}

require_confirmation() {
  [ "${QUORUM_IS_LOST-no}" = "$1" ] ||
    fail 'Cannot find out whether etcd belongs to a working majority, which this step would destroy.' \
      "If you are sure that the quorum is lost, confirm it and repeat the step: ${RUN_AGAIN-export} QUORUM_IS_LOST=$1"
}

# Asks the URLs after $1, which come from etcd's settings and may belong to another cluster by now.
require_idle_peers() {
  working=$(
    shift
    for url; do
      status_at "$url" </dev/null 2>/dev/null | tr '\n' ';' | grep -Ev 'is_learner 1;|"IsLearner" : true' |
        grep -Eq 'etcd_server_has_leader 1;|"Leader" : [1-9]' && printf ' %s' "$url" &
    done
    wait
  )
  [ -n "$working" ] || return 0
  echo "These peers in --initial-cluster have a leader:$working. If they are this cluster, replace the failed member instead." >&2
  require_confirmation "$1"
}

# One answer could fall into an election. A learner is part of no majority.
require_no_leader() {
  for pause in 0 1 1 1 1 1; do
    sleep "$pause"
    case $(own_state) in
      no-leader | learner) ;;
      has-leader) fail_with_quorum ;;
      *) is_stopped || require_confirmation "$1" ;;
    esac
  done
}

# No majority is left if $2 voting members are stopped or have no leader. One answer could fall into an election.
require_no_majority() {
  for pause in 0 1 1 1 1 1; do
    sleep "$pause"
    if [ "$(idle_voters | wc -l)" -lt "$2" ]; then
      require_confirmation "$1"
      return
    fi
  done
}

# Asks Talos whether etcd is stopped on the node $1, or runs there as the member $2 without a leader.
is_idle_on_talos() {
  timeout 5 talosctl -n "$1" service etcd | grep -Eq '^STATE +(Waiting|Preparing|Finished|Failed) *$' && return
  timeout 5 talosctl -n "$1" etcd status | grep -q "$2 .*etcdserver: no leader"
}

# A script file, which sets RUN_AGAIN, cannot see whether the step before it has failed.
require_intent() { [ -z "${RUN_AGAIN-}" ] || [ -n "${CONFIRMED-}" ] || fail "$1 $RUN_AGAIN --yes"; }

parent_of() { dirname -z "$1" | tr '\0' /; }

# Prints the directory, or the nearest one above it that exists.
existing_path() {
  if [ -e "$1" ]; then
    printf '%s/\n' "${1%/}"
  else
    existing_path "$(parent_of "$1")"
  fi
}

free_bytes() { df -B1 --output=avail "$1" | tail -n 1 | tr -d ' '; }

used_bytes() { if [ -e "$1" ]; then du -csB1 "$@" | tail -n 1 | cut -f 1; else echo 0; fi; }

size_of() { du -csLB1 "$1" | tail -n 1 | cut -f 1; }

same_disk() { [ "$(stat -Lc %d "$1")" = "$(stat -Lc %d "$2")" ]; }

spare_bytes() { # etcd releases a spare log file when it stops.
  if is_unused "$1"; then
    echo 0
  else
    echo $(($(used_bytes "$1/member") - $(used_bytes "$1/member" --exclude='[01].tmp')))
  fi
}

size_to_move() { # The data takes room only if it leaves its mount.
  if [ -e "$1/member" ] && [ "$(df --output=target "$1")" != "$(df --output=target "$(parent_of "$1")")" ]; then
    echo $(($(used_bytes "$1/member") - $(spare_bytes "$1")))
  else
    echo 0
  fi
}

require_room() { [ "$(free_bytes "$1")" -ge "$2" ] || fail "No room in $1: $2 bytes are needed, $(free_bytes "$1") are free."; }

require_room_to_move() { [ ! -e "$1/member" ] || require_room "$(parent_of "$1")" "$(size_to_move "$1")"; }

require_room_around() { # Needs $2 bytes in the data directory $1, and $3 bytes beside it.
  own=$(existing_path "$1")
  above=$(existing_path "$(parent_of "$1")")
  if same_disk "$own" "$above"; then
    require_room "$own" $(($2 + $3))
  else
    require_room "$own" "$2"
    require_room "$above" "$3"
  fi
}

require_room_to_replace() { # The old data moves out of $1, and $2 bytes take its place.
  above=$(parent_of "$1")
  old=$(used_bytes "$1/member" --exclude='[01].tmp')
  [ "$(df --output=target "$1")" = "$(df --output=target "$above")" ] || require_room "$above" "$old"
  [ "$(stat -Lc %d "$1")" = "$(stat -Lc %d "$above")" ] || old=0 # It leaves this disk.
  require_room "$1" $(($2 + old - $(used_bytes "$1/member")))
}

# Members that are restored from different files form one cluster, and disagree on its data. $3 says how to go on.
require_backup() {
  [ -r "$1" ] || fail "Cannot read $1. Copy it from the machine that printed the plan."
  [ "$(sha256sum <"$1")" = "$2  -" ] ||
    fail "$1 is damaged, or is not the backup that this plan was printed for: its SHA-256 must be $2." "$3"
}

remove_on_failure() { copy=${1:?}; trap 'rm -rf "$copy"; exit 1' EXIT HUP INT TERM; }

raise_doubt() { printf 'Warning: %s\n' "$*" >&2; usable=no; }

# Looks for the planned members in the comparison. A member may have got another name or address, but not both.
count_members() {
  checked=$(printf '%s\n' "$comparison" | sed -n 's/^ *"Checked //p' | tr ')' ' ')
  found=${checked%% *} total=0 matched=0 missing='' rest=${planned:+$planned,}
  while [ -n "$rest" ]; do
    entry=${rest%%,*} rest=${rest#*,} total=$((total + 1))
    case $checked in *" ${entry%%=*} ("* | *"(${entry#*=} "*) matched=$((matched + 1)) ;; *) missing="$missing $entry" ;; esac
  done
  if [ "$total" = 0 ]; then
    missing=unknown
    [ -z "$checked" ] || echo "Compared ${checked%%:*}." >&2
  elif [ "${found:=0}" -gt "$total" ]; then
    raise_doubt "compared $found members, but the plan has $total. Check that this is not the old cluster."
  else
    [ "$matched" -le "$found" ] || matched=$found # One member has the name of one entry and the address of another.
    echo "Compared $matched of $total planned members." >&2
    [ "$matched" = "$found" ] || raise_doubt 'the cluster has members that are not in the plan. Check that this is not the old cluster.'
    [ "$matched" = "$total" ] || raise_doubt "missing from the comparison:$missing. Finish their steps, or run etcd-monitor diagnose there."
  fi
}

# The dry run hashes the members at one revision, and changes nothing. Its advice is hidden, because it does not
# fit a restore. The second attempt can ask for a password.
compare_members() {
  set -- "$@" repair corrupt --dry-run -w json
  comparison=$("$@" 2>/dev/null </dev/null) || [ -n "$comparison" ] || comparison=$("$@") || :
  count_members
  if printf '%s\n' "$comparison" | sed -n 's/^ *"\(Warning: .*\)",*$/\1/p' | grep . >&2; then usable=no; fi
  case $comparison in
    *'has different data from'* | *'different copies'*)
      printf '%s\n' "$comparison" | grep -Eo '[^" ]+ has different data from [^":;,.]+' | head -n 1 >&2
      echo 'WARNING: THE MEMBERS DIFFER. Keep clients away, and keep the old data.' \
        'After a restore, replace no member: print a new plan, and give every member the same file.' >&2
      exit 0
      ;;
    *'belong to different clusters'*) raise_doubt 'a member of another cluster responds, probably with the old data. Keep clients away from it.' ;;
    *'is not active, and there is no second'*) ;;
    *'is not active, and '* | *'disarm the CORRUPT alarm if'*)
      echo "The ${missing:+compared }members have the same data." >&2
      ;;
    *) raise_doubt 'it is unknown whether all members agree. Repeat this step when all of them respond.' ;;
  esac
}

# A backup that was taken during an operation contains its lock.
check_lock() {
  lock=$("$@" unlock --dry-run) || raise_doubt 'it is unknown whether the cluster is locked for maintenance.'
  case $lock in *'is held by'*) raise_doubt "operations and remedies are blocked. $lock" ;; esac
}

# Waits up to $1 seconds for the cluster. Then counts its keys and compares the members $2, with the client that follows.
read_back() {
  deadline=$(($(date +%s) + $1)) planned=$2 usable=yes
  shift 2
  while command -v "$1" >/dev/null && [ "$(date +%s)" -lt "$deadline" ]; do
    error=$("$@" get any-key 2>&1 >/dev/null </dev/null) && break
    case $error in *'etcdserver: permission denied'* | *'etcdserver: user name is empty'*) break ;; esac # The read below can ask for a password.
    sleep 1
  done
  if ! "$@" get '' --prefix --count-only -w fields; then
    compare_members "$@"
    echo 'The data could not be read back from here, so the cluster may be unusable.' \
      'Check it with your own client, or run: etcd-monitor diagnose' >&2
    exit 0
  fi
  "$@" endpoint status --cluster >&2 || raise_doubt 'not all members respond at the client URLs in the member list. Run: etcd-monitor diagnose'
  compare_members "$@"
  check_lock "$@"
  if [ "$usable" = yes ]; then
    echo 'The cluster is usable.' >&2
  else
    echo 'The cluster serves reads, but is NOT CONFIRMED AS USABLE. Resolve the warnings above, and repeat this step.' >&2
    exit 0
  fi
}
