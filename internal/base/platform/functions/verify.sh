#!/bin/sh
# The functions of a plan's last step, which checks the result.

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
