package config

import (
	"strings"
	"testing"
)

// TestIneffectivePoliciesCauseWarnings changes one thing in a configuration whose policies all work.
func TestIneffectivePoliciesCauseWarnings(t *testing.T) {
	load := loader(t)
	works := spelled{}.with(`etcd.endpoints=[a:1] etcd.labels={"env":"prod"} etcd.operations.enabled=true etcd.backups=/b
		api.enable_admin=true api.auth.bindings[].role=operator api.auth.bindings[].users=[password:ann]
		remediation.enabled=true remediation.dry_run=false`)
	const (
		act     = `{name: nospace, mode: act}`
		approve = `{name: nospace, mode: approve}`
	)

	for _, c := range []struct{ change, policies, want string }{
		{"", act, ""},
		{"", approve, ""},
		{"remediation.dry_run=true", act, "mode: has no effect: remediation.dry_run is true"},
		{"remediation.dry_run=true etcd.operations.enabled=false", act, "dry_run is true|no operations credentials"},
		{"remediation.enabled=false etcd.backups=''", act, ""},

		{"etcd.backups=''", act, `mode: the policy "nospace" can never act on the cluster "default": repair_nospace cannot be undone`},
		{"etcd.backups=''", `{name: database, mode: approve}`, "no backups are configured"},
		{"etcd.backups=''", `{name: slow_leader, mode: act}, {name: nospace}`, ""},
		{"features.backup_monitoring=false", act, "features.backup_monitoring is false"},
		{"backup.verify=false", act, "may never act"},

		{"api.enable_admin=false", approve, "nobody can approve, because api.enable_admin is false"},
		{"api.enable_admin=false", act, ""},
		{"api.auth.bindings[].role=viewer api.auth.reading=bound", approve, "nobody may approve"},
		{`api.auth.bindings[].labels={"env":"test"}`, approve, "nobody may approve"},
		{"api.auth.bindings[].users=[token:ci]", approve, "it needs api.auth.tokens_file|nobody may approve"},

		{"", `{name: nospace, labels: {envs: prod}}`, `selects no cluster, because none has the label envs (did you mean "env"?)`},
		{"", `{name: nospace, labels: {env: prd}}`, `none has env: "prd" (did you mean "prod"?)`},
		{"", `{name: nospace, labels: {canary: ""}}`, "none has the label canary"},
		{"", `{name: all, trigger: nospace, mode: "off"}, ` + act, `the earlier policy "all" has the same trigger`},
		{"", act + `, {name: never, trigger: nospace, mode: "off"}`, `the earlier policy "nospace" has the same trigger`},
		{"", `{name: nospace, trigger: database}`, "choose another name"},

		{"", `{name: fragmentation, when: reclaimable > 1%}`, "later than its condition specifies on the cluster \"default\": 1% of etcd's default quota of 2GiB"},
		{"etcd.db_quota_bytes=8GiB", `{name: fragmentation, when: reclaimable > 1%}`, ""},
		{"etcd.db_quota_bytes=100MiB", "", `remediation.enabled: the bundled policy "fragmentation" will propose remedies later`},
		{"etcd.db_quota_bytes=32MiB", "", "can never propose anything"},
		{"etcd.db_quota_bytes=32MiB remediation.enabled=false", "", ""},
		{"etcd.db_quota_bytes=32MiB", act + `, {name: fragmentation, mode: "off"}`, ""},
		{"etcd.db_quota_bytes=256MiB", `{name: database, action: defragment}`, "would free at most 20% of the quota of 256MiB"},
		{"maintenance.defragment.min_quota_share=0.6", `{name: fragmentation, when: database < 50%}`, "min_quota_share"},
		{"", `{name: database, when: in_use > 80% and reclaimable > 30%}`, "would have to exceed 100% of the quota"},

		{"maintenance.defragment.hours=22:00-05:00", `{name: fragmentation, hours: 05:00-22:00}`, "hours: the policy \"fragmentation\" can never act"},
		{"maintenance.defragment.hours=22:00-05:00", `{name: fragmentation, hours: 04:00-06:00}`, ""},
		{"maintenance.defragment.hours=02:00-03:00", `{name: fragmentation, hours: 22:00-06:00}`, ""},
		{"maintenance.defragment.hours=22:00-05:00", `{name: nospace, hours: 05:00-22:00}`, ""},

		{"etcd.member_metrics=false", act, "unknown whether a backup is being taken|set db_quota_bytes|wal_fsync is not measured"},
		{"etcd.metrics_urls=[http://a:2]", act, "metrics_urls lists fewer than three"},
		{"etcd.discover_members=false", act, "discover_members is false"},
		{"etcd.auth.username=u etcd.auth.password_file=secret", act, "discover_members is false"},
		{"etcd.discover_members=false etcd.endpoints=[a:1,b:1,c:1]", act, ""},

		{"remediation.cooldown=5h", `{name: nospace, mode: act, max_per_day: 6}`, "limits remedies to 5 per 24 hours"},
		{"remediation.cooldown=5h", `{name: nospace, mode: act, max_per_day: 5}`, ""},
		{"remediation.cooldown=2d", act, ""},
	} {
		file := works.with(c.change)
		file["remediation.policies"] = "[" + c.policies + "]"
		_, warnings, err := load(file, Overrides{})
		if err != nil {
			t.Fatalf("%s %s: %v", c.change, c.policies, err)
		}
		expectWarnings(t, c.change+" "+c.policies, warnings, c.want)
	}

	file := works.with("etcd.db_quota_bytes=2GiB")
	file["remediation.policies"] = "[" + act + "]"
	_, warnings, _ := load(file, Overrides{Collectors: map[string]bool{"digest": false}})
	expectWarnings(t, "without the digest", warnings, "--collector.digest is off, so it is unknown|--collector.digest is off, so wal_fsync")
}

// TestPolicyWarningsNameAffectedClusters: a warning names the clusters that it is about, and only those.
func TestPolicyWarningsNameAffectedClusters(t *testing.T) {
	_, warnings, err := loadText(`
clusters:
  - {name: a, endpoints: [a:1], operations: {enabled: true}, backups: /b, labels: {env: prod}}
  - {name: b, endpoints: [b:1], operations: {enabled: true}, labels: {env: prod}}
  - {name: c, endpoints: [c:1], operations: {enabled: true}}
  - {name: d, endpoints: [d:1], operations: {enabled: true}}
  - {name: e, endpoints: [e:1], operations: {enabled: true}}
remediation:
  enabled: true
  dry_run: false
  policies:
    - {name: careful, trigger: nospace, clusters: [e]}
    - {name: nospace, mode: act}
    - {name: first, trigger: database, clusters: [a]}
    - {name: database, clusters: [a, b, c], labels: {env: prod}}
`)
	if err != nil {
		t.Fatal(err)
	}
	expectWarnings(t, "", warnings, `on the clusters "b", "c" and 1 more|"a" has no effect: the earlier policy "first"|"c" has no effect: the cluster does not match the policy's labels`)
}

// expectWarnings compares the warnings with parts of them, which are separated by "|".
func expectWarnings(t *testing.T, name string, warnings []Warning, want string) {
	t.Helper()
	parts := strings.FieldsFunc(want, func(r rune) bool { return r == '|' })
	same := len(parts) == len(warnings)
	for i := 0; same && i < len(parts); i++ {
		same = strings.Contains(warnings[i].String(), parts[i])
	}
	if !same {
		t.Errorf("%s:\n%s\nwant %q", name, joined(warnings), parts)
	}
}
