//go:build linux

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/incident"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// staged is a cause that acts on the leader (0), or on the first or second follower.
type staged struct {
	kind cause.Kind
	role int
}

// The other causes need a machine with CPU time to spare, so they are in TestSoakDiagnoseAndExplainIdentifyEveryCause.
func TestDiagnoseAndExplainIdentifySlowDisk(t *testing.T) {
	suite.Integration(t)
	findsCauses(t, "", staged{cause.Disk, 0})
}

// TestSoakDiagnoseAndExplainIdentifyEveryCause stages each cause on each release, on the linked one three times, and three pairs.
// If ETCD_MONITOR_INCIDENT_LOGS names a directory, the logs of the members are kept there.
func TestSoakDiagnoseAndExplainIdentifyEveryCause(t *testing.T) {
	suite.Soak(t, "takes ten minutes on an idle machine")

	for _, kind := range incident.Kinds {
		for role := range 3 {
			t.Run(fmt.Sprintf("3.7/%s-%d", kind, role), func(t *testing.T) { findsCauses(t, "", staged{kind, role}) })
		}
		for role, release := range []string{"3.6", "3.5"} {
			t.Run(fmt.Sprintf("%s/%s-%d", release, kind, role), func(t *testing.T) { findsCauses(t, etcdtest.Binary(t, release), staged{kind, role}) })
		}
	}

	for _, pair := range [][]staged{
		{{cause.Disk, 1}, {cause.LargeReads, 2}},
		{{cause.Disk, 1}, {cause.Network, 0}},
		{{cause.CPU, 1}, {cause.Maintenance, 2}},
	} {
		t.Run(fmt.Sprintf("pair/%s+%s", pair[0].kind, pair[1].kind), func(t *testing.T) { findsCauses(t, "", pair...) })
	}
}

// The other loads are in TestSoakWorkloadsAreNotMisdiagnosed.
func TestLoginLoadIsNotMisdiagnosed(t *testing.T) {
	suite.Alone(t)
	checkNoFalseCause(t, incident.Loads[0], "", 1)
}

// TestSoakWorkloadsAreNotMisdiagnosed runs each workload that matches no known cause, on clusters of one and three members, and
// checks that no false cause is reported.
func TestSoakWorkloadsAreNotMisdiagnosed(t *testing.T) {
	suite.Soak(t, "takes ten minutes on an idle machine")

	for _, load := range incident.Loads {
		for _, members := range []int{1, 3} {
			t.Run(fmt.Sprintf("3.7/%s-%d", load.Name, members), func(t *testing.T) { checkNoFalseCause(t, load, "", members) })
			t.Run(fmt.Sprintf("3.5/%s-%d", load.Name, members), func(t *testing.T) { checkNoFalseCause(t, load, etcdtest.Binary(t, "3.5"), members) })
		}
	}
}

// checkNoFalseCause holds every cause that diagnose and explain name against the load.
func checkNoFalseCause(t *testing.T, load incident.Load, binary string, members int) {
	t.Helper()
	c, begin := load.Start(t, binary, members)
	password := filepath.Join(t.TempDir(), "password")
	etcdtest.OK(t, os.WriteFile(password, []byte(incident.Password), 0o600))

	logged := logSizes(t, c)
	stop := begin()
	report := diagnosed(t, c, "--username=root", "--password-file="+password, "--duration=10s")
	stop()
	t.Log(report.Summary)

	shown := ""
	for _, found := range report.Causes {
		t.Logf("%s %s %q", found.Symptom, found.Text, found.Figures)
		shown += strings.Join(found.Figures, "\n")
		if !load.AllowsDiagnosis(found.Kind) {
			t.Errorf("diagnose names %s", causeOn(found.Kind, found.Member))
		}
	}
	if measured := strings.Contains(shown, c.Member(0).Name()+": busiest methods"); measured && !strings.Contains(shown, load.Method) {
		t.Errorf("diagnose does not show %s", load.Method)
	}

	for _, found := range explained(t, keepLogs(t, c, logged, []string{load.Name})).Findings {
		if kind, _ := check.CauseForID(found.ID); slices.Contains(incident.Kinds, kind) && !load.AllowsDiagnosis(kind) {
			t.Errorf("explain names %s", causeOn(kind, found.Member))
		}
	}
}

func diagnosed(t *testing.T, c *etcdtest.Cluster, flags ...string) diagnose.Report {
	t.Helper()
	var out, errs bytes.Buffer
	runContext(t.Context(), append([]string{"diagnose", "--format=json", "--endpoints=" + strings.Join(c.Endpoints(), ",")}, flags...), &out, &errs)

	var reports struct{ Clusters []diagnose.Report }
	if err := json.Unmarshal(out.Bytes(), &reports); err != nil {
		t.Fatalf("%v: %s", err, &errs)
	}
	return reports.Clusters[0]
}

func explained(t *testing.T, files []string) (report logs.Report) {
	t.Helper()
	var out, errs bytes.Buffer
	runContext(t.Context(), append([]string{"explain", "--format=json"}, files...), &out, &errs)
	if err := json.Unmarshal(out.Bytes(), &report); err != nil {
		t.Fatalf("%v: %s", err, &errs)
	}

	for _, found := range report.Findings {
		t.Logf("explain: %s %q", found.Text, found.Figures)
	}
	return report
}

// findsCauses stages causes, and checks that diagnose and explain name exactly those, each on its member.
func findsCauses(t *testing.T, binary string, causes ...staged) {
	t.Helper()
	c := incident.NewCluster(t, binary)
	for _, s := range causes {
		incident.Prepare(t, c, s.kind)
	}
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)

	var want []string
	var stops []func()
	logged := logSizes(t, c)
	for _, s := range causes {
		member := (leader + s.role) % len(c.Members())
		stops = append(stops, incident.Inject(t, c, s.kind, member))
		name := c.Member(member).Name()
		if s.kind == cause.Network || s.kind == cause.Writes {
			name = ""
		}
		want = append(want, causeOn(s.kind, name))
	}
	slices.Sort(want)

	report := diagnosed(t, c)
	for _, stop := range stops {
		stop()
	}
	explainsCauses(t, keepLogs(t, c, logged, want), want)

	var got []string
	for _, found := range report.Causes {
		t.Logf("%s %s %q", found.Symptom, found.Text, found.Figures)
		got = append(got, causeOn(found.Kind, found.Member))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("diagnose names %q, want %q; the health is: %s", got, want, report.Summary)
	}
}

// explainsCauses checks that explain names the staged causes from the logs, and no others. It may miss
// a lack of CPU time, which a log rarely shows.
func explainsCauses(t *testing.T, files, want []string) {
	t.Helper()
	report := explained(t, files)

	var got []string
	for _, found := range report.Findings {
		if kind, _ := check.CauseForID(found.ID); kind != cause.Unknown {
			got = append(got, causeOn(cmp.Or(kind, cause.Kind(found.ID)), found.Member))
		}
	}
	slices.Sort(got)

	missedCPU := func(c string) bool { return strings.HasPrefix(c, string(cause.CPU)) && !slices.Contains(got, c) }
	if want = slices.DeleteFunc(slices.Clone(want), missedCPU); !slices.Equal(got, want) || len(report.Findings) == 0 {
		t.Errorf("explain names %q, want %q: %s", got, want, report.Summary)
	}
}

func causeOn(kind cause.Kind, member string) string {
	return strings.TrimSpace(string(kind) + " " + member)
}

// logSizes returns how much each member has logged so far.
func logSizes(t *testing.T, c *etcdtest.Cluster) []int64 {
	t.Helper()
	var sizes []int64
	for _, m := range c.Members() {
		info, err := os.Stat(m.LogFile())
		etcdtest.OK(t, err)
		sizes = append(sizes, info.Size())
	}
	return sizes
}

// keepLogs copies what each member has logged during the incident, and returns the paths.
func keepLogs(t *testing.T, c *etcdtest.Cluster, from []int64, want []string) []string {
	t.Helper()
	dir := t.TempDir()
	if kept := os.Getenv("ETCD_MONITOR_INCIDENT_LOGS"); kept != "" {
		dir = filepath.Join(kept, t.Name())
		etcdtest.OK(t, os.MkdirAll(dir, 0o700))
		etcdtest.OK(t, os.WriteFile(filepath.Join(dir, "staged.txt"), []byte(strings.Join(want, "\n")+"\n"), 0o600))
	}

	var paths []string
	for i, m := range c.Members() {
		text, err := os.ReadFile(m.LogFile())
		etcdtest.OK(t, err)
		paths = append(paths, filepath.Join(dir, m.Name()+".log"))
		etcdtest.OK(t, os.WriteFile(paths[i], text[from[i]:], 0o600))
	}
	return paths
}
