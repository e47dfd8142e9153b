#!/bin/sh
# The functions of a plan's last step, which checks the result. Their variables are the fields of Expected.

raise_doubt() { printf 'Warning: %s\n' "$*" >&2; usable=no; }

reject_data() {
  fail "OTHER DATA IS SERVED: $* Keep clients away, and keep the old data. After a restore, replace no member:" \
    'write one new plan for the data directory that etcd uses, and follow it on all machines, with the same file.'
}

reported() { # Prints a field of the comparison, or the entries of a list.
  printf '%s\n' "$comparison" | sed -n -e "s/^ *\"$1\": \"*\([0-9a-z]\{1,\}\).*/\1/p" -e "/^ *\"$1\": \[\$/,/^ *\]/s/^ *\"\(.*\)\",*\$/\1/p"
}

count_members() { # A member may have got another name or address, but not both.
  found=$(reported compared | wc -l) total=0 matched=0 rest=${planned:+$planned,}
  while [ -n "$rest" ]; do
    entry=${rest%%,*} rest=${rest#*,} total=$((total + 1))
    case ,$(reported compared | tr '\n' ,) in
      *",${entry%%=*}="* | *"=${entry#*=},"*) matched=$((matched + 1)) ;;
      *) raise_doubt "missing from the comparison: $entry. Finish its steps of this plan, or run etcd-monitor diagnose there." ;;
    esac
  done
  [ "$total" = 0 ] || [ "$matched" -eq "$found" ] || raise_doubt 'the cluster has members that are not in the plan.'
  echo "The members have the same data. Compared $found${planned:+ of $total planned} members." >&2
}

compare_members() { # The dry run changes nothing. Its second attempt can ask for a password.
  set -- "$@" repair corrupt --dry-run -w json
  comparison=$("$@" 2>/dev/null </dev/null) || [ -n "$comparison" ] || comparison=$("$@") || :
  if reported warnings | sed 's/^/Warning: /' | grep . >&2; then usable=no; fi
  for id in $(reported cluster_ids); do
    [ "$id" = "${cluster_id:-$id}" ] || reject_data "a member of cluster $id responds, not of $cluster_id. It has its old data, followed another plan, or starts from another data directory than the restored one."
  done
  case $(reported data) in
    different) reject_data 'THE MEMBERS DIFFER.' ;;
    same) count_members ;;
    *) raise_doubt 'it is unknown whether all members agree. Repeat this step when all of them respond.' ;;
  esac
}

check_keys() { # Clients may have written since, so this counts at the planned revision, unless they have compacted it.
  served=$(reported confirmed_revision)
  [ "${served:-$revision}" -ge "$revision" ] || reject_data "the revision is $served, not $revision or later."
  count=$("$@" get '' --prefix --count-only --rev="$revision" -w fields 2>/dev/null </dev/null | sed -n 's/^"Count" : //p')
  [ "${count:-$keys}" = "${keys:-$count}" ] || reject_data "revision $revision has $count keys, not $keys."
  [ -z "$doubt" ] || raise_doubt "it is unknown whether this is the planned data, because $doubt."
}

read_back() { # Waits up to $1 seconds for the cluster. Then checks it with the client that follows.
  deadline=$(($(date +%s) + $1)) usable=yes && shift
  while command -v "$1" >/dev/null && [ "$(date +%s)" -lt "$deadline" ]; do
    error=$("$@" get any-key 2>&1 >/dev/null </dev/null) && break
    case $error in *'etcdserver: permission denied'* | *'etcdserver: user name is empty'*) break ;; esac # The read below can ask for a password.
    sleep 1
  done
  if ! "$@" get '' --prefix --count-only -w fields; then
    compare_members "$@"
    echo 'The data could not be read back from here, so the result is NOT CONFIRMED. Check it with your own client, or run: etcd-monitor diagnose' >&2
    echo 'One cause is an etcd that starts from another data directory than the plan has changed.' >&2
    case $planned in *,*) echo 'If each machine followed a plan of its own, they form no cluster: follow one new plan on all.' >&2 ;; esac
    exit 0
  fi
  compare_members "$@"
  check_keys "$@"
  "$@" endpoint status --cluster >&2 || raise_doubt 'not all members respond at the client URLs in the member list. Run: etcd-monitor diagnose'
  case $("$@" unlock --dry-run -w json) in
    *'"holders": []'*) ;;
    *'"holders"'*) raise_doubt 'operations and remedies are blocked by that lock, which a backup can contain.' ;;
    *) raise_doubt 'it is unknown whether the cluster is locked for maintenance.' ;;
  esac
  if [ "$usable" = no ]; then
    echo 'The cluster serves reads, but is NOT CONFIRMED AS USABLE. See the warnings above.' >&2
    exit 0
  fi
  echo "The cluster is usable, and has the planned ID, $cluster_id." >&2
}
