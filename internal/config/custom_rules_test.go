package config

import (
	"strings"
	"testing"
)

func loadCustomRules(entries ...string) (*File, []Warning, error) {
	return loadText("prometheus:\n  keep_labels: [team]\n  custom_rules:\n    " + strings.Join(entries, "\n    "))
}

func TestCustomRulesAreRefusedWithLineAndAdvice(t *testing.T) {
	for entry, want := range map[string]string{
		"EtcdMembersDwon: {}":                            `did you mean "EtcdMemberDown"`,
		"EtcdFaultKnown: {}":                             "prometheus.helper_alerts",
		"EtcdMonitorDown/none: {}":                       "prometheus.helper_alerts",
		"EtcdMonitorDown: {}":                            "write EtcdMonitorDown/critical or EtcdMonitorDown/warning",
		"EtcdMemberDown/critical: {}":                    "write EtcdMemberDown",
		"EtcdCPUHigh/warning: {}":                        "already has an entry at line 4",
		"EtcdMemberDown: false":                          "expected a mapping",
		"EtcdMemberDown: {enable: false}":                `did you mean "enabled"`,
		"EtcdMemberDown: {expr: up}":                     "a rule of your own",
		"EtcdMemberDown: {severity: info}":               "not critical or warning",
		"EtcdMemberDown: {for: 179s}":                    "3m or more",
		"EtcdMemberDown: {for: 1.5h}":                    "1h30m",
		"EtcdMemberDown: {for: 15}":                      "expected a duration",
		"EtcdMemberDown: {labels: {kind: a}}":            "another name",
		"EtcdMemberDown: {labels: {team: a}}":            "keep_labels",
		"EtcdMemberDown: {labels: {severity: critical}}": "set the key severity",
		"EtcdMemberDown: {labels: {a-b: a}}":             "not a valid name",
		"EtcdMemberDown: {labels: {a: ''}}":              "empty label",
		"EtcdMemberDown: {labels: {a: '{{ $value }}'}}":  "use an annotation",
		"EtcdQuorumLost: {enabled: false}":               "alerts.no_paging",
		"EtcdQuorumLost: {for: 5m}":                      "alerts.no_paging",
		"EtcdQuorumLost: {severity: warning}":            "alerts.no_paging",
		"EtcdServerMemberDown: {enabled: false}":         "longer `for`",
		"EtcdServerMemberMissing: {enabled: false}":      "longer `for`",
		"EtcdServerMemberNoLeader: {enabled: false}":     "silence",
		"EtcdServerMemberNoLeader: {for: 15m}":           "silence",
		"EtcdWALFsyncSlow/warning: {severity: critical}": "monitoring.thresholds.wal_fsync_p99_seconds_critical",
		"EtcdMembershipChanged: {for: 20m}":              "might never fire",
		"EtcdClusterNoLongerObserved: {for: 1h}":         "less than 50m",
	} {
		_, _, err := loadCustomRules("EtcdCPUHigh: {}", entry)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), ":5:") {
			t.Errorf("%s: %v, want %q at line 5", entry, err, want)
		}
	}
}

func TestCustomRulesWarnAboutChangesToAlertThatIsOff(t *testing.T) {
	_, warnings, err := loadCustomRules("EtcdMemberDown: {enabled: false, for: 15m}")
	if err != nil || !strings.Contains(joined(warnings), "EtcdMemberDown.for: has no effect") {
		t.Errorf("warnings %v, error %v", warnings, err)
	}
}

func TestCustomRuleNotesNameUncoveredAlerts(t *testing.T) {
	for _, c := range []struct{ entry, names string }{
		{entry: "EtcdMemberDown: {enabled: false}", names: "EtcdNoFaultTolerance"},
		{entry: "EtcdMemberDown: {for: 15m}", names: "EtcdServerMemberDown"},
		{entry: "EtcdNoFaultTolerance: {enabled: false}", names: "EtcdFindingPersists"},
		{entry: "EtcdLatencySLOBurn/critical: {severity: warning}", names: "EtcdProbeLatencyHigh"},
		{entry: "EtcdMemberDown: {severity: critical, for: 3m}"},
		{entry: "EtcdWarningReturned: {enabled: false}"},
		{entry: "EtcdServerMemberDown: {for: 15m}"}, // It belongs to another rule set.
		{entry: "EtcdCPUHigh: {enabled: false}"},    // It covers only the alert that is off too.
	} {
		f, _, err := loadCustomRules("EtcdServerCPUHigh: {enabled: false}", c.entry)
		if err != nil {
			t.Fatal(err)
		}
		notes := strings.Join(CustomRuleNotes(f, "exporter"), "\n")
		if !strings.Contains(notes, c.names) || (notes == "") != (c.names == "") {
			t.Errorf("%s: %q, want %q", c.entry, notes, c.names)
		}
	}
}

func TestCustomRuleNotesNameOnlyAlertsThatCanComeFirst(t *testing.T) {
	const commits = "EtcdBackendCommitSlow: {for: 15m}"
	for _, c := range []struct {
		entries []string
		want    string
	}{
		{entries: []string{commits}, want: "EtcdServerBackendCommitSlow"},
		{entries: []string{commits, "EtcdServerBackendCommitSlow: {for: 14m}"}, want: "EtcdServerBackendCommitSlow"},
		{entries: []string{commits, "EtcdServerBackendCommitSlow: {for: 15m}"}},
		{entries: []string{commits, "EtcdServerBackendCommitSlow: {severity: critical}"}},
		{entries: []string{"EtcdBackendCommitSlow: {enabled: false}", "EtcdServerBackendCommitSlow: {for: 1h}"}, want: "EtcdServerBackendCommitSlow"},
		{entries: []string{"EtcdMemberDown: {for: 4m}"}, want: "EtcdServerMemberDown"},
		{entries: []string{"EtcdNoFaultTolerance: {for: 1h}"}},
		{
			entries: []string{"EtcdServerDatabaseFillingUp/critical: {enabled: false}"},
			want:    "EtcdServerDatabaseFillingUp/warning, EtcdServerDatabaseFragmented, EtcdServerDatabaseNearQuota/warning",
		},
		{entries: []string{"EtcdDatabaseNearQuota/critical: {for: 6m, severity: warning}"}, want: "EtcdDatabaseNearQuota/warning"},

		// This is the manual's example. A member is missing if its target disappears while it reboots.
		{
			entries: []string{"EtcdMemberDown: {for: 15m}", "EtcdNoFaultTolerance: {for: 15m}", "EtcdServerMemberDown: {for: 15m}"},
			want:    "EtcdServerMemberMissing",
		},
	} {
		f, _, err := loadCustomRules(c.entries...)
		if err != nil {
			t.Fatal(err)
		}

		notes := strings.Join(CustomRuleNotes(f, "exporter", "native"), "\n")
		if _, names, _ := strings.Cut(notes, "instead: "); names != c.want {
			t.Errorf("%s: %q, want %q", c.entries, notes, c.want)
		}
	}
}

func TestChangedCustomRulesNeedRendering(t *testing.T) {
	before, _, err := loadCustomRules("EtcdMemberDown: {for: 15m}")
	if err != nil {
		t.Fatal(err)
	}

	for entry, want := range map[string]string{"EtcdMemberDown: {for: '15m'}": "", "EtcdMemberDown: {for: 20m}": customRulesKey} {
		after, _, err := loadCustomRules(entry)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(KeysNeedingRender(before, after), " "); got != want {
			t.Errorf("%s: %q, want %q", entry, got, want)
		}
	}
}

func TestBrokenRuleTemplateDoesNotPreventLoading(t *testing.T) {
	for entry, want := range map[string]string{
		"EtcdMemberDown: {labels: {benchmark_scenario: a}}":  "choose another name",
		"EtcdMemberDown: {labels: {a: '{{ if }}'}}":          "not a valid template",
		"EtcdMemberDown: {annotations: {a: '{{ nope 1 }}'}}": `function "nope" not defined`,
		"EtcdMemberDown: {labels: {a: '{{ .Status }}'}}":     "can't evaluate field Status",
	} {
		f, warnings, err := loadCustomRules(entry)
		if err != nil || !strings.Contains(joined(warnings), want) {
			t.Fatalf("%s: warnings %v, error %v", entry, warnings, err)
		}

		err = f.CheckRules()
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), ":4:") {
			t.Errorf("%s: %v, want %q at line 4", entry, err, want)
		}
	}
}

func TestDoubtfulRuleTemplateIsOnlyAWarning(t *testing.T) {
	for _, text := range []string{`{{ .Expr }}`, `{{ $activeAt }}`, `{{ template "mine" . }}`} {
		f, warnings, err := loadCustomRules("EtcdMemberDown: {annotations: {a: '" + text + "'}}")
		if err != nil || !strings.Contains(joined(warnings), "check this template") {
			t.Fatalf("%s: warnings %v, error %v", text, warnings, err)
		}
		if problems := f.Unusable(); len(problems) > 0 {
			t.Errorf("%s: %v", text, problems)
		}
	}
}

func TestUnquotedSelectorGetsAHint(t *testing.T) {
	for _, text := range []string{`etcd: {data_volume: {job="node", mountpoint="/"}}`, `prometheus: {etcd_selector: {job="etcd"}}`} {
		_, _, err := newDocument("monitor.yml").load([]byte(text), true, Overrides{})
		if err == nil || !strings.Contains(err.Error(), "in single quotes") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestCustomRulesWarnAboutVolumeAlertWithoutVolume(t *testing.T) {
	_, warnings, err := loadCustomRules("EtcdDataVolumeNoRoomToDefragment: {for: 1h}")
	if got := joined(warnings); err != nil || !strings.Contains(got, ":4:") || !strings.Contains(got, "no cluster has the key data_volume") {
		t.Errorf("warnings %v, error %v", warnings, err)
	}
}

// The rules for a data volume contain the cluster's name and labels.
func TestRenamedClusterWithVolumeNeedsRendering(t *testing.T) {
	load := func(keys string) *File {
		f, _, err := newDocument("monitor.yml").load([]byte("etcd: {data_volume: 'job=\"node\"', "+keys+"}"), true, Overrides{})
		if err != nil {
			t.Fatal(err)
		}
		return f
	}

	for keys, want := range map[string]string{"name: a": "", "name: b": "data_volume", "name: a, labels: {env: prod}": "data_volume"} {
		if got := strings.Join(KeysNeedingRender(load("name: a"), load(keys)), " "); got != want {
			t.Errorf("%s: %q, want %q", keys, got, want)
		}
	}
}
