package promise_test

const (
	verdict   = "clusters.health clusters.reasons.code clusters.members.name"
	operation = "result.state result.steps.action"
)

// states is the table of TestPromiseOfBehaviour. Its functions are in testdata/host.bash. The records depend on the
// lines as they are, so add new ones at the end of a state, or in a new state.
var states = []state{
	{
		name:  "three members",
		setup: "member 1; member 2; member 3; ready; ready 2479; ready 2579; put /a",
		lines: []line{
			{name: "diagnose", run: "diagnose --endpoints=$three", json: verdict + " clusters.members.role"},
			{name: "repair quorum", run: "ctl repair quorum -w json"},
			{
				name:   "diagnose with one down",
				before: "e snapshot save old.db; put /b; ready 2579; halt m3; ready; put /c; ready 2479",
				run:    "diagnose --endpoints=$three",
				json:   verdict + " clusters.unreachable.reason",
			},
			{name: "remove one of the other two", run: "ctl member remove m2 --yes"},
			{
				name:   "diagnose with two down",
				before: "halt m2; touch /run/no-quorum; await leaderless",
				run:    "diagnose --endpoints=$three",
				json:   "clusters.health",
			},
			{name: "diagnose with two down, without flags", run: "diagnose", json: "clusters.health"},
			{
				name:   "repair quorum from directories",
				before: "halt m1",
				run:    "ctl repair quorum --data-dir=/var/lib/m3 --data-dir=/var/lib/m2 -w json",
				json:   "survivors.member",
			},
			{name: "repair quorum with an older backup", run: "ctl repair quorum --data-dir=/var/lib/m2 --snapshot=old.db"},
			{
				name: "repair quorum with half a backup",
				run:  "head -c 9000 old.db >half.db; ctl repair quorum --data-dir=/var/lib/m2 --snapshot=half.db",
			},
		},
	},
	{
		name:  "stopped peer",
		setup: "member 1; member 2; member 3; ready; ready 2479; ready 2579; halt m3; ready; put /a; ready 2479",
		lines: []line{{name: "diagnose without flags", run: "diagnose", want: map[string]string{"exit code": "3"}}},
	},
	{
		name:  "silent peer",
		setup: "member 1; member 2; member 3; ready; ready 2479; ready 2579; kill -STOP $(cat /run/m3.pid); ready; put /a; ready 2479",
		lines: []line{{name: "diagnose without flags", run: "diagnose", want: map[string]string{"exit code": "3"}}},
	},
	{
		name: "restored apart",
		setup: "single; put /a; e snapshot save a.db; halt etcd; " +
			"for i in 1 2 3; do etcdutl snapshot restore a.db --data-dir=/var/lib/m$i; member $i; done; ready; ready 2479; ready 2579",
		lines: []line{
			{name: "diagnose without flags", run: "diagnose", want: map[string]string{"exit code": "4"}},
			{name: "diagnose", run: "diagnose --endpoints=$three", want: map[string]string{"exit code": "4"}},
		},
	},
	{
		name:  "one member",
		setup: "single; put /a /b /c",
		lines: []line{
			{name: "diagnose", run: "diagnose", json: verdict},
			{name: "diagnose another endpoint", run: "diagnose --endpoints=127.0.0.1:1", json: verdict},
			{name: "unknown flag", run: "diagnose --no-such-flag"},
			{name: "put", run: "ctl put /a 2 -w json", json: "header.revision"},
			{name: "get", run: "ctl get / --prefix -w json", json: "count kvs.key kvs.value"},
			{name: "del", run: "ctl del /c -w json", json: "deleted"},
			{name: "cas", run: "ctl cas --absent /d 1 -w json", json: "swapped mod_revision"},
			{name: "cas that fails", run: "ctl cas --absent /d 2 -w json", json: "swapped mod_revision"},
			{name: "batch", run: `printf 'put /e 1\ndel /b\n' | ctl batch`},
			{name: "save", run: "ctl snapshot save a.db -w json", json: "keys revision members.name"},
			{name: "status", run: "ctl snapshot status a.db -w json", json: "totalKey revision"},
			{name: "check", run: "ctl snapshot check a.db -w json", json: "keys revision"},
			{name: "check half a backup", run: "head -c 9000 a.db >half.db; ctl snapshot check half.db"},
			{name: "census", run: "ctl census a.db -w json", json: "keys revision old_revisions"},
			{
				name:   "diff",
				before: "put /a /f; e del /d; e snapshot save b.db",
				run:    "ctl snapshot diff a.db b.db --keys -w json",
				json:   "keys.key keys.change unchanged_keys",
			},
			{name: "compaction", run: "ctl compaction 5 --yes; ! e get /a --rev=4"},
			{name: "defrag", run: "ctl defrag"},
			{name: "add a learner", run: "ctl member add l --learner --peer-urls=http://127.0.0.1:1 --yes"},
		},
	},
	{
		name:  "deleted keys",
		setup: "single",
		lines: []line{
			{name: "dry run", before: "put /a/1 /a/2; e del /a/ --prefix", run: "ctl undelete /a/ --prefix --dry-run"},
			{name: "unconfirmed", run: "ctl undelete /a/ --prefix"},
			{name: "prefix", run: "ctl undelete /a/ --prefix --yes -w json", json: operation + " result.steps.keys.created"},
			{name: "once more", run: "ctl undelete /a/ --prefix --yes"},
			{name: "key deleted twice", before: "put /b; e del /b; e put /b 2; e del /b", run: "ctl undelete /b --yes"},
			{name: "key that never was", run: "ctl undelete /never --yes"},
			{
				name:   "prefix after churn",
				before: "for i in 1 2 3; do put /c/old$i; e del /c/old$i; put /c/kept$i; done; e del /c/ --prefix",
				run:    "ctl undelete /c/ --prefix --yes",
			},
			{
				name:   "key written since",
				before: "put /d/1 /d/2; e del /d/ --prefix; e put /d/1 new",
				run:    "ctl undelete /d/ --prefix --yes",
			},
			{name: "loop", before: "put /e/{1,2,3}; for i in 1 2 3; do e del /e/$i; done", run: "ctl undelete /e/ --prefix --yes"},
			{
				name:   "loop with a revision",
				before: "put /f/{1,2}; revision >revision; e del /f/1; e del /f/2",
				run:    "ctl undelete /f/ --prefix --rev=$(cat revision) --yes",
			},
			{
				name: "lease that has ended",
				before: "lease=$(e lease grant 3600 | cut -d ' ' -f 2); put /g/1; e put /g/2 v --lease=$lease; " +
					"e del /g/ --prefix; e lease revoke $lease",
				run: "ctl undelete /g/ --prefix --yes",
			},
			{
				name:   "compacted",
				before: "put /h/{1,2}; ctl snapshot save a.db; e del /h/ --prefix; put /i; e compaction --physical $(revision)",
				run:    "ctl undelete /h/ --prefix --yes",
			},
			{name: "from a backup", run: "ctl undelete /h/ --prefix --from=a.db --yes"},
			{name: "one key after a compaction", before: "put /j/1; e del /j/1", run: "ctl undelete /j/ --prefix --yes"},
		},
	},
	{
		name:  "full database",
		setup: "single --quota-backend-bytes=8000000; put /a; while head -c 500000 /dev/zero | e put large; do :; done",
		lines: []line{
			{name: "diagnose", run: "diagnose", json: "clusters.health clusters.members.alarms"},
			{name: "put", run: "ctl put /b 1"},
			{name: "dry run", run: "ctl repair nospace --allow-outage --keep-revisions=1 --dry-run"},
			{name: "repair", run: "ctl repair nospace --allow-outage --keep-revisions=1 --yes -w json", json: "result.state"},
		},
	},
	{
		name:  "authentication",
		setup: "single --bcrypt-cost=4; e user add root:pw; e user grant-role root root; e auth enable; echo --user=root:pw >/run/login",
		lines: []line{
			{name: "diagnose without a login", run: "diagnose", json: "clusters.health"},
			{name: "diagnose", run: "echo pw >password; diagnose --username=root --password-file=password", json: verdict},
			{name: "wrong password", run: "ctl --user=root:wrong put /a 1"},
			{name: "variable of etcdctl", run: "ETCDCTL_USER=root:pw ctl put /a 2"},
		},
	},
	{
		name: "two containers",
		setup: "launch other unshare --mount etcd --name=other --data-dir=/var/lib/other " +
			"--{listen,advertise}-client-urls=http://127.0.0.1:12379 --listen-peer-urls=http://127.0.0.1:12380; " +
			"launch mine unshare --mount etcd --name=mine --data-dir=/var/lib/mine; ready; ready 12379",
		lines: []line{
			{name: "diagnose", run: "diagnose", json: verdict},
			{name: "default one dead", before: "halt mine", run: "diagnose", want: map[string]string{"exit code": "5"}},
			{name: "other one chosen", run: "diagnose --endpoints=127.0.0.1:12379", json: verdict},
			{name: "both dead", before: "halt other", run: "diagnose", json: "clusters.health"},
		},
	},
	{
		name:  "backup and unit",
		setup: "unit; single; put /saved; ctl snapshot save /run/a.db; put /later",
		lines: []line{
			{name: "restore only prints", run: "ctl snapshot restore /run/a.db"},
			{name: "restore in a shell", run: "ctl snapshot restore /run/a.db >steps; bash steps", after: "write_and_restart"},
			{name: "diagnose when stopped", before: "halt etcd", run: "diagnose", json: "clusters.health"},
		},
	},
	{
		name:  "backup and no unit",
		setup: "single; put /saved; ctl snapshot save /run/a.db; put /later",
		lines: []line{
			{
				name:  "restore in a shell",
				run:   "ctl snapshot restore /run/a.db >steps; bash steps || exit 1",
				after: "write_and_restart",
				want:  map[string]string{"effect": "+/confirmed=v"},
			},
		},
	},
	{
		name:  "stopped unit",
		setup: "unit; single; put /a; halt etcd",
		lines: []line{
			{name: "repair quorum in a shell", run: "ctl repair quorum --data-dir=/var/lib/etcd >steps; bash steps || exit 1"},
		},
	},
	{
		name: "backup later than the data",
		setup: "unit; single; put /a; halt etcd; cp -a /var/lib/etcd old; single; put /later; ctl snapshot save /run/a.db; " +
			"halt etcd; rm -r /var/lib/etcd; mv old /var/lib/etcd",
		lines: []line{
			{
				name:  "repair quorum in a shell",
				run:   "ctl repair quorum --data-dir=/var/lib/etcd --snapshot=/run/a.db >steps; bash steps || exit 1",
				after: "systemctl start etcd",
			},
		},
	},
	{
		name: "bumped revision",
		setup: "single; put /a /b; e snapshot save a.db; halt etcd; rm -r /var/lib/etcd; " +
			"etcdutl snapshot restore a.db --data-dir=/var/lib/etcd --bump-revision=1000 --mark-compacted; single; e snapshot save b.db",
		lines: []line{
			{name: "census", run: "ctl census b.db -w json", json: "keys revision"},
			{name: "status", run: "ctl snapshot status b.db -w json", json: "totalKey revision"},
		},
	},
	{
		name: "failed starts",
		lines: []line{
			{
				name: "unknown flag",
				run:  "etcd --no-such-flag 2>&1 | etcd-monitor explain --format=json",
				json: "findings.kind findings.member",
			},
			{
				name: "bad timeout",
				run:  "etcd --election-timeout=1 2>&1 | etcd-monitor explain --format=json",
				json: "findings.kind findings.member",
			},
			{
				name:   "port in use",
				before: "single",
				run:    "etcd --name=second 2>&1 | etcd-monitor explain --format=json",
				json:   "findings.kind findings.member",
			},
		},
	},
}
