package main

import (
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
	"github.com/spf13/cobra"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// foreignFlags are flags of programs that are not linked into this test.
var foreignFlags = []string{
	"persistence.file",   // Pushgateway
	"conns", "fdatasync", // etcd's benchmark, fio
	"rules.alert.for-grace-period", "storage.tsdb.retention.time", // Prometheus
	"enable-feature",                                                                                                // Alertmanager
	"force-confold",                                                                                                 // dpkg
	"no-block",                                                                                                      // systemctl
	"next-cluster-version-compatible",                                                                               // etcd 3.4
	"defrag-rule", "etcd-storage-quota-bytes", "wait-between-defrags", "move-leader", "compaction", "auto-disalarm", // etcd-defrag
	"enable-v2",                                                            // etcd up to 3.5
	"set", "set-file", "values", "reuse-values", "reset-then-reuse-values", // helm
	"from-file", "context", "delete-emptydir-data", // kubectl
	"exporter.ca-file",                                                                                                               // etcd-monitor-operator
	"recover-skip-hash-check",                                                                                                        // talosctl
	"etcd-prefix", "etcd-servers", "etcd-servers-overrides", "etcd-compaction-interval", "event-ttl", "lease-reuse-duration-seconds", // kube-apiserver
}

// flagInSpan matches a flag, or the prefix of some, which ends with a dot or a dash.
var flagInSpan = regexp.MustCompile(`(?:^| )--(?:\[no-\])?([a-z][a-z0-9.-]*)`)

// TestManualMentionsOnlyExistingFlags: flags that inline code names without their command exist.
func TestManualMentionsOnlyExistingFlags(t *testing.T) {
	own := flagsOfAllCommands()
	others := slices.Concat(foreignFlags, etcdtest.FlagNames())
	var hasFlag func(c *cobra.Command, name string) bool
	hasFlag = func(c *cobra.Command, name string) bool {
		return c.Flag(name) != nil || slices.ContainsFunc(c.Commands(), func(sub *cobra.Command) bool { return hasFlag(sub, name) })
	}
	etcdctl, etcdutl := etcdctlTree(), etcdutlTree()

	for _, span := range manualSpans(t) {
		if !strings.HasPrefix(span.text, "--") {
			continue
		}
		for _, m := range flagInSpan.FindAllStringSubmatch(span.text, -1) {
			name := m[1]
			if strings.HasSuffix(name, "-") || strings.HasSuffix(name, ".") {
				continue
			}
			if !own[name] && !slices.Contains(others, name) && !hasFlag(etcdctl, name) && !hasFlag(etcdutl, name) {
				t.Errorf("%s: there is no flag --%s; if it belongs to another program, add it to foreignFlags", span.where, name)
			}
		}
	}
}

// flagsOfAllCommands returns the flags of all our commands, switches also with no-.
func flagsOfAllCommands() map[string]bool {
	app, _ := newApp(io.Discard, io.Discard)
	own, ofEtcdctl := ctl.GlobalFlags()

	names := map[string]bool{}
	var add func(flags []*kingpin.FlagModel, commands []*kingpin.CmdModel)
	add = func(flags []*kingpin.FlagModel, commands []*kingpin.CmdModel) {
		for _, f := range flags {
			names[f.Name] = true
			names["no-"+f.Name] = names["no-"+f.Name] || f.IsBoolFlag()
		}
		for _, c := range commands {
			add(c.Flags, c.Commands)
		}
	}
	add(slices.Concat(app.Model().Flags, own, ofEtcdctl), slices.Concat(app.Model().Commands, ctl.Commands()))
	return names
}

func manualSpans(t *testing.T) []block {
	var spans []block
	for _, p := range readManual(t) {
		spans = append(spans, p.spans()...)
	}
	return spans
}

var (
	keyInSpan = regexp.MustCompile(`^([a-zA-Z_]+(?:(?:\[\d*\])?\.[a-zA-Z0-9_]+)+)(?:$|: |=)`)
	fileName  = regexp.MustCompile(`\.(ya?ml|json|go|txt|db|crt|key|pem)$`)
	listIndex = regexp.MustCompile(`\[\d*\]`)
)

// notOurKeys begin like keys of ours, but are not in the schema.
var notOurKeys = []string{
	"prometheus.token",              // a file
	"alertmanager.alertmanagerSpec", // a value of kube-prometheus-stack
}

// TestManualMentionsOnlyExistingConfigKeys: keys of the configuration and values of the chart in inline code exist.
func TestManualMentionsOnlyExistingConfigKeys(t *testing.T) {
	values := readObject(t, chartDir+"/values.schema.json")
	ours := below(values, "properties", "config") // generated from the table of keys
	checked := 0
	for _, span := range manualSpans(t) {
		m := keyInSpan.FindStringSubmatch(span.text)
		if m == nil || fileName.MatchString(m[1]) || slices.Contains(notOurKeys, m[1]) {
			continue
		}
		path := strings.Split(listIndex.ReplaceAllString(m[1], ""), ".")
		if !hasKey(ours, path[:1]) && !hasKey(values, path[:1]) {
			continue // a name of Go, a host, or a field of another program
		}

		checked++
		if !hasKey(ours, path) && !hasKey(values, path) && !hasKey(below(ours, "properties", "etcd"), path) {
			t.Errorf("%s: there is no key %s", span.where, m[1])
		}
	}
	if checked < 200 {
		t.Errorf("only %d keys were found", checked)
	}
}

// setValue matches a value that a command of Helm sets, without dots that are quoted.
var setValue = regexp.MustCompile(`--set(?:-file|-string)?[ =]'?([\w.-]+)`)

// valueOfStack matches the values of kube-prometheus-stack among them.
var valueOfStack = regexp.MustCompile(` (defaultRules|prometheus-node-exporter)\.`)

// TestManualSetsOnlyExistingHelmValues: the values that commands set with --set are values of the chart.
func TestManualSetsOnlyExistingHelmValues(t *testing.T) {
	values := readObject(t, chartDir+"/values.schema.json")
	checked := 0
	for _, p := range readManual(t) {
		for _, b := range slices.Concat(p.prose, p.blocks) {
			for _, m := range setValue.FindAllStringSubmatch(b.text, -1) {
				checked++
				if !valueOfStack.MatchString(m[0]) && !hasKey(values, strings.Split(m[1], ".")) {
					t.Errorf("%s: the chart has no value %s", b.where, m[1])
				}
			}
		}
	}
	if checked == 0 {
		t.Error("no command sets a value")
	}
}

// hasKey reports whether a JSON schema allows a path.
func hasKey(schema yamlObject, path []string) bool {
	if items := below(schema, "items"); items != nil {
		schema = items
	}
	if len(path) == 0 || schema["type"] == "object" && schema["properties"] == nil {
		return true
	}
	next := below(schema, "properties", path[0])
	return next != nil && hasKey(next, path[1:])
}

// seriesName matches the names of recording rules, alerts and etcd's own metrics. The root
// package tests those of our metrics.
var seriesName = regexp.MustCompile(`\b(\w+:\w+:\w+|etcd\w*:\w+|Etcd[A-Z]\w+|etcd_(?:server|disk|mvcc|network|debugging|snap|cluster)_\w*[a-z])\b`)

// TestManualMentionsOnlyExistingAlertsAndMetrics: recording rules, alerts and metrics of etcd that the manual names exist.
func TestManualMentionsOnlyExistingAlertsAndMetrics(t *testing.T) {
	known := map[string]bool{
		"EtcdCluster": true, "EtcdInspection": true, // our custom resources
		"EtcdTest":                  true, // the alert that users send by hand
		"EtcdInsufficientMembers":   true, // an alert of others, which we compare with ours
		"etcd_debugging_mvcc_watch": true, // a prefix for grep
	}
	for _, pattern := range []string{"rules/*.rules.yml", "rules/data-volume.yml", "internal/tests/ruletest/testdata/exposition/*.txt"} {
		files, err := filepath.Glob(filepath.Join(repo, pattern))
		etcdtest.OK(t, err)
		for _, file := range files {
			for _, name := range seriesName.FindAllString(fileText(t, file), -1) {
				known[name] = true
			}
		}
	}

	known["EtcdAPIServer"] = true // how the names of a file's alerts begin

	for _, p := range readManual(t) {
		for _, b := range slices.Concat(p.prose, p.blocks) {
			for _, name := range seriesName.FindAllString(b.text, -1) {
				if !known[name] && strings.Contains(strings.ToLower(name), "etcd") {
					t.Errorf("%s: there is no alert, rule or metric %s", b.where, name)
				}
			}
		}
	}
}

// TestManualMentionsOnlyExistingEnvVars: the variables that the manual names have an effect.
func TestManualMentionsOnlyExistingEnvVars(t *testing.T) {
	variable := regexp.MustCompile(`\bETCD_MONITOR_[A-Z0-9_]*[A-Z0-9]\b`)
	for _, p := range readManual(t) {
		for _, b := range slices.Concat(p.prose, p.blocks) {
			for _, name := range variable.FindAllString(b.text, -1) {
				warnings := unknownVariables([]string{name + "=1"})
				if len(warnings) > 0 && p.name != "development.md" { // It describes the variables of tests.
					t.Errorf("%s: %s: %s", b.where, name, warnings[0].Message)
				}
			}
		}
	}
}

// TestManualDocumentsEveryServeFlag finds flags that only --help knows.
func TestManualDocumentsEveryServeFlag(t *testing.T) {
	var named []string
	for _, span := range manualSpans(t) {
		for _, m := range flagInSpan.FindAllStringSubmatch(span.text, -1) {
			named = append(named, m[1], strings.TrimPrefix(m[1], "no-"))
		}
	}

	manualSays(t, "metrics.md", "`--[no-]collector.<name>`")
	metrics := fileText(t, repo+"/docs/metrics.md") // with a section for each collector

	app, _ := newApp(io.Discard, io.Discard)
	for _, f := range app.GetCommand("serve").Model().Flags {
		collector := strings.TrimPrefix(f.Name, "collector.")
		if !f.Hidden && !slices.Contains(named, f.Name) && !strings.Contains(metrics, "\n### "+collector+"\n") {
			t.Errorf("no document names --%s", f.Name)
		}
	}
}
