package faulttest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// typical are the scenarios that are replayed unless ETCD_MONITOR_FAULTS names others: one of each family.
var typical = []string{
	"leader killed", "two of three killed", "leader isolated", "no space", "slow disk of the leader",
	"exporter killed", "rolling reboot", "replaced in place", "slow watcher",
}

// TestMessages counts what people receive: it replays recorded faults with the shipped rules and routes,
// and compares the messages with testdata/messages.txt. With -artifacts, it keeps all alerts that fired.
func TestMessages(t *testing.T) {
	suite.Rules(t)

	wanted := typical
	if names := os.Getenv("ETCD_MONITOR_FAULTS"); names != "" {
		wanted = strings.Split(names, ",")
	}
	replay(t, wanted...)
}

func TestSoakNotificationsMatchGoldenFile(t *testing.T) {
	suite.Soak(t, "takes minutes")
	replay(t, "all")
}

// With the exporter's rules alone, the usual faults raise one alert each, with the helper alerts and without.
func TestCommonFaultsRaiseOneAlertEach(t *testing.T) {
	suite.Rules(t)
	want := map[string]string{
		"leader killed": "EtcdMemberDown", "all killed": "EtcdClusterUnreachable",
		"no space": "EtcdAlarmActive", "exporter killed": "EtcdMonitorDown",
	}

	for name, options := range map[string]rules.Options{"helpers": {}, "no helpers": {NoHelpers: true, Watchdog: true}} {
		text, err := rules.Render(rules.Exporter, options)
		etcdtest.OK(t, err)
		file := filepath.Join(t.TempDir(), "rules.yml")
		etcdtest.OK(t, os.WriteFile(file, text, 0o600))

		for _, s := range slices.DeleteFunc(recorded(), func(s *scenario) bool { return want[s.name] == "" }) {
			t.Run(s.name+", "+name, func(t *testing.T) {
				t.Parallel()
				got := lines(s.messages(t, variant{name: "busy", load: "busy"}, file))
				if len(got) != 2 || !strings.Contains(got[0], " "+want[s.name]+" ") {
					t.Errorf("people receive %q, want %s and its resolution", got, want[s.name])
				}
			})
		}
	}
}

func replay(t *testing.T, wanted ...string) {
	want := readGolden(t)
	if golden.Updating() {
		t.Cleanup(func() { want.write(t) })
	}

	for _, s := range recorded() {
		if wanted[0] != "all" && !slices.Contains(wanted, s.name) {
			continue
		}
		for _, v := range s.variants() {
			t.Run(s.file(v.name), func(t *testing.T) {
				t.Parallel()
				want.compare(t, s, v, lines(s.messages(t, v, ruleFiles()...)))
			})
		}
	}
}

// messages replays a variant, and checks what must hold whatever the golden file says.
func (s *scenario) messages(t *testing.T, v variant, files ...string) []message {
	posts, repaired := s.evaluate(t, v, files...)
	etcdtest.OK(t, os.WriteFile(filepath.Join(t.ArtifactDir(), s.file(v.name)+".json"), posts, 0o600))
	got := deliver(t, posts)

	open, sent := map[string]message{}, map[string]bool{}
	for _, m := range got {
		t.Logf("%v %s: %s", m.At.Sub(epoch).Round(time.Second), m.Receiver, m.Title)
		if !strings.Contains(m.Title, "c1") {
			t.Errorf("%s does not name the cluster", m.Title)
		}
		if s.planned && m.Alerts[0].Labels["severity"] != "info" {
			t.Errorf("planned work sends %s", m)
		}
		if m.Status == "resolved" {
			delete(open, m.Receiver+m.Group)
			continue
		}

		if !repaired.IsZero() && m.At.After(repaired) && !sent[m.String()] && m.Alerts[0].Labels["severity"] != "info" {
			t.Errorf("%s is first sent after the repair", m)
		}
		open[m.Receiver+m.Group], sent[m.String()] = m, true
	}
	for _, m := range open {
		t.Errorf("%s is never resolved", m)
	}

	// Alertmanager looks at a group every five minutes, so luck could hide a gap between two inhibitions.
	for _, m := range deliver(t, posts, "-group-interval="+evaluateEvery.String()) {
		if m.Status == "firing" && !sent[m.String()] {
			t.Errorf("%s is not muted at %v, and would be sent with other timing", m, m.At.Sub(epoch).Round(time.Second))
			sent[m.String()] = true
		}
	}
	return got
}

// lines returns one line for each message, with all channels that get it.
func lines(messages []message) []string {
	var list []string
	for i, m := range messages {
		if i == 0 || !m.At.Equal(messages[i-1].At) || m.Group != messages[i-1].Group {
			list = append(list, m.String()+" ->")
		}
		list[len(list)-1] += " " + m.Receiver
	}
	return list
}

const (
	goldenFile    = "testdata/messages.txt"
	goldenPreface = `# What people receive for each fault, in order. docs/fault-matrix.md says how that is found.
# make faults writes this file and keeps the reasons, which a second alert on a channel must have.
`
)

// goldenMessages is the content of goldenFile.
type goldenMessages struct {
	mu      sync.Mutex             // guards lines
	lines   map[[2]string][]string // by scenario and variant
	reasons map[[2]string]string   // by scenario and line
}

func readGolden(t *testing.T) *goldenMessages {
	t.Helper()
	text, err := os.ReadFile(goldenFile)
	etcdtest.OK(t, err)

	g := &goldenMessages{lines: map[[2]string][]string{}, reasons: map[[2]string]string{}}
	for _, paragraph := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		rows := strings.Split(paragraph, "\n  ")
		name, variants, _ := strings.Cut(rows[0], ": ")
		var list []string
		for _, row := range rows[1:] {
			if reason, ok := strings.CutPrefix(row, "  because "); ok {
				g.reasons[[2]string{name, list[len(list)-1]}] = reason
			} else if row != "nothing" {
				list = append(list, row)
			}
		}
		for v := range strings.SplitSeq(variants, ", ") {
			g.lines[[2]string{name, v}] = list
		}
	}
	return g
}

func (g *goldenMessages) compare(t *testing.T, s *scenario, v variant, got []string) {
	t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	if key := [2]string{s.name, v.name}; golden.Updating() {
		g.lines[key] = got
	} else if !slices.Equal(got, g.lines[key]) {
		t.Errorf("people receive\n%s\nbut %s lists\n%s\nrun make golden, and read the diff", strings.Join(got, "\n"), goldenFile, strings.Join(g.lines[key], "\n"))
	}
}

// write gives variants with the same messages one paragraph.
func (g *goldenMessages) write(t *testing.T) {
	t.Helper()
	out := []byte(goldenPreface)
	for _, s := range recorded() {
		var bodies []string
		variants := map[string][]string{}
		for _, v := range s.variants() {
			list, replayed := g.lines[[2]string{s.name, v.name}]
			if !replayed {
				continue
			}
			body := g.body(s, list)
			if variants[body] == nil {
				bodies = append(bodies, body)
			}
			variants[body] = append(variants[body], v.name)
		}
		for _, body := range bodies {
			out = fmt.Appendf(out, "\n%s: %s\n  %s\n", s.name, strings.Join(variants[body], ", "), body)
		}
	}
	etcdtest.OK(t, os.WriteFile(goldenFile, out, 0o644))
}

func (g *goldenMessages) body(s *scenario, list []string) string {
	if len(list) == 0 {
		return "nothing"
	}
	rows := slices.Clone(list)
	for i, line := range list {
		if reason := g.reasons[[2]string{s.name, line}]; reason != "" && i > 0 {
			rows[i] += "\n    because " + reason
		}
	}
	return strings.Join(rows, "\n  ")
}

// Every variant is in the golden file, no fault goes unreported, and each alert after the first has a reason.
// All severities are sent by mail, so that is a second one on some channel.
func TestEveryExtraAlertHasAReason(t *testing.T) {
	g := readGolden(t)
	for _, s := range recorded() {
		for _, v := range s.variants() {
			list, ok := g.lines[[2]string{s.name, v.name}]
			if !ok || (len(list) == 0) != (len(s.must) == 0) {
				t.Errorf("%s, %s: the messages are %q, although %q must fire", s.name, v.name, list, s.must)
			}
			for i, line := range list {
				if i > 0 && !strings.HasPrefix(line, "[RESOLVED]") && g.reasons[[2]string{s.name, line}] == "" {
					t.Errorf("%s, %s: %q needs a line with `because` below it", s.name, v.name, line)
				}
			}
		}
	}
}
