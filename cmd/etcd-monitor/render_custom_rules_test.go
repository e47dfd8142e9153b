package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func TestRenderCommandsApplyCustomRules(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "prometheus: {custom_rules: {EtcdMemberDown: {enabled: false}}}")

	for _, command := range [][]string{{"rules"}, {"prometheusrule"}, {"all", "--out=" + dir}} {
		code, text, stderr := runCommand(t, append(append([]string{"render"}, command...), "--config.file="+file)...)
		if code != cli.ExitOK {
			t.Fatalf("%s: %s", command, stderr)
		}
		if command[0] == "all" {
			text = rendered{dir: dir}.read(t, "prometheus/etcd-monitor.rules.yml")
		}

		contains(t, text, []string{"alert: EtcdQuorumLost"}, []string{"alert: EtcdMemberDown"})
		contains(t, stderr, []string{"may arrive instead", "EtcdNoFaultTolerance"}, nil)
	}
}

func TestRenderAndCheckRejectBrokenRuleTemplate(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "prometheus: {custom_rules: {EtcdMemberDown: {annotations: {a: '{{ if }}'}}}}")

	for _, command := range [][]string{
		{"check", "config"}, {"render", "rules"}, {"render", "prometheusrule"}, {"render", "all", "--out=" + t.TempDir()},
	} {
		code, stdout, stderr := runCommand(t, append(command, "--config.file="+file)...)
		if code == cli.ExitOK || stdout != "" {
			t.Errorf("%s: exit code %d, with %d bytes of output", command, code, len(stdout))
		}
		contains(t, stderr, []string{"EtcdMemberDown.annotations.a: is not a valid template"}, nil)
	}
}

func TestRenderAndCheckWarnAboutDoubtfulRuleTemplate(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "prometheus: {custom_rules: {EtcdMemberDown: {annotations: {a: '{{ .Expr }}'}}}}")

	for _, command := range [][]string{
		{"check", "config"}, {"render", "rules"}, {"render", "prometheusrule"}, {"render", "all", "--out=" + t.TempDir()},
	} {
		code, _, stderr := runCommand(t, append(command, "--config.file="+file)...)
		if code != cli.ExitOK {
			t.Errorf("%s: exit code %d: %s", command, code, stderr)
		}
		contains(t, stderr, []string{"only vmalert can expand it"}, nil)
	}
}

// pagesByKind returns the bundled pages for each value of the kind label.
func pagesByKind(t *testing.T) map[string][]config.BundledAlert {
	t.Helper()
	pages := map[string][]config.BundledAlert{}
	for _, set := range rules.Names {
		var file struct {
			Groups []struct {
				Rules []struct {
					Alert  string
					Labels map[string]string
				}
			}
		}
		text, err := os.ReadFile(filepath.Join("..", "..", "rules", rules.FileName(set)))
		etcdtest.OK(t, err)
		etcdtest.OK(t, yaml.Unmarshal(text, &file))

		for _, group := range file.Groups {
			for _, r := range group.Rules {
				if r.Labels["severity"] != "critical" {
					continue
				}
				i := slices.IndexFunc(config.BundledAlerts, func(a config.BundledAlert) bool { return a.Name == r.Alert && a.Severity == "critical" })
				pages[r.Labels["kind"]] = append(pages[r.Labels["kind"]], config.BundledAlerts[i])
			}
		}
	}
	return pages
}

// allowedChanges returns the entries of custom_rules that weaken a page.
func allowedChanges(page config.BundledAlert) (entries []string) {
	for entry, refusal := range map[string]string{
		"{enabled: false}": page.WhyNotOff(), "{severity: warning}": page.WhyNotSeverity("warning"), "{for: 30m}": page.WhyNotDelayed(),
	} {
		if refusal == "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

func TestRenderFirstNamesRemainingPageOfSameKind(t *testing.T) {
	const remains = "still pages"
	notes := func(set, entries string) string {
		file := filepath.Join(t.TempDir(), "monitor.yml")
		write(t, file, "prometheus: {custom_rules: {EtcdMemberDown: {for: 15m}, "+entries+"}}")
		c, _, err := config.Load(file, config.Overrides{})
		etcdtest.OK(t, err)
		return strings.Join(config.CustomRuleNotes(c, set), "\n")
	}

	for _, pages := range pagesByKind(t) {
		for _, page := range pages {
			twins := slices.DeleteFunc(slices.Clone(pages), func(a config.BundledAlert) bool { return a.Key() == page.Key() })
			if got := notes(page.Set, page.Key()+": {labels: {team: a}}"); strings.Contains(got, remains) {
				t.Errorf("%s only has a new label: %s", page.Key(), got)
			}

			for _, change := range allowedChanges(page) {
				entry := page.Key() + ": " + change
				if got := notes(page.Set, entry); len(twins) == 0 && strings.Contains(got, remains) {
					t.Errorf("%s has no twin: %s", entry, got)
				}

				for _, twin := range twins {
					for _, set := range []string{page.Set, twin.Set} {
						if first, _, _ := strings.Cut(notes(set, entry), "\n"); !strings.Contains(first, twin.Key()+" "+remains) {
							t.Errorf("%s, %s rules: the first note does not name %s: %.120s", entry, set, twin.Key(), first)
						}
					}
					if !slices.Contains(allowedChanges(twin), change) {
						continue
					}
					if got := notes(page.Set, fmt.Sprintf("%s, %s: %s", entry, twin.Key(), change)); strings.Contains(got, remains) {
						t.Errorf("%s, and its twin too: %s", entry, got)
					}
				}
			}
		}
	}
}
