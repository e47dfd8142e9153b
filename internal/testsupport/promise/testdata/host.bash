# What the states and command lines of states_test.go can call. It runs only on a machine of hosttest.
mkdir -p /run/user
cd /run/user

# e is etcd's own client, which sets the states up and judges the effects.
e() { etcdctl --dial-timeout=1m --command-timeout=1m $(cat /run/login 2>/dev/null) "$@"; }
ctl() { etcd-monitor ctl "$@"; }
diagnose() { etcd-monitor diagnose --format=json --duration=2s "$@"; }

put() { for key; do e put "$key" v; done; }
revision() { e get / -w fields | sed -n 's/^"Revision" : //p'; }
leaderless() { e endpoint status -w fields | grep '"Leader" : 0'; }
listens() { (: <"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

await() {
	local deadline=$((SECONDS + 120))
	until "$@"; do
		((SECONDS < deadline)) || return 1
		sleep 0.1
	done
}

# ready [PORT] waits for a linearizable read.
ready() { await listens "${1:-2379}" && await e --endpoints="127.0.0.1:${1:-2379}" get /; } >/dev/null

# launch NAME COMMAND... starts a process. Its parent waits for it, because nothing on this machine reaps orphans.
launch() {
	local name=$1
	shift
	(
		cd /
		"$@" &
		echo $! >"/run/$name.pid"
		wait $! || true
		rm "/run/$name.pid"
	) </dev/null &>>"/run/$name.log" &
}

# halt NAME ends what launch has started.
halt() {
	[ ! -e "/run/$1.pid" ] || kill "$(cat "/run/$1.pid")"
	await test ! -e "/run/$1.pid"
}

# single [FLAG...] starts a cluster of one at the default endpoint, without a unit.
single() {
	launch etcd etcd --data-dir=/var/lib/etcd "$@"
	ready
}

# member N starts one of three. The first has the default endpoint.
member() {
	launch "m$1" etcd --name="m$1" --data-dir="/var/lib/m$1" \
		--{listen,advertise}-client-urls="http://127.0.0.1:2$(($1 + 2))79" \
		--{listen,initial-advertise}-peer-urls="http://127.0.0.1:2$(($1 + 2))80" \
		--initial-cluster=m1=http://127.0.0.1:2380,m2=http://127.0.0.1:2480,m3=http://127.0.0.1:2580
}
three=127.0.0.1:2379,127.0.0.1:2479,127.0.0.1:2579

# unit installs etcd.service.
unit() {
	mkdir -p /etc/systemd/system/multi-user.target.wants
	printf '[Service]\nExecStart=/usr/local/sbin/etcd --data-dir=/var/lib/etcd\n' >/etc/systemd/system/etcd.service
	ln -s ../etcd.service /etc/systemd/system/multi-user.target.wants
}

# systemd is the program systemctl, for that unit.
systemd() {
	[ -e /etc/systemd/system/etcd.service ] || return 5
	case " $* " in
	*" stop "*) halt etcd ;;
	*" start "*) [ -e /run/etcd.pid ] || single $(cat /run/forced 2>/dev/null) ;;
	*" restart "*) systemd stop && systemd start ;;
	*" set-environment ETCD_FORCE_NEW_CLUSTER=true "*) echo --force-new-cluster >/run/forced ;;
	*" unset-environment "*) rm -f /run/forced ;;
	*" is-active "*) [ -e /run/etcd.pid ] ;;
	esac
}

# write_and_restart shows whether a write that etcd has confirmed lasts.
write_and_restart() {
	put /confirmed
	halt etcd
	single
}

# data prints the keys with their values, the members and the alarms, one per line.
data() {
	listens 2379 || return 0
	e get / --prefix --consistency=s | paste -d = - - | sed -E 's|/members/[0-9a-f]+|/members/ID|'
	[ ! -e /run/no-quorum ] || return 0
	e member list | awk -F ', ' '{ print ($6 == "true" ? "learner:" : "voter:") $4 }'
	e alarm list | awk '{ print $2 }'
}
