package app

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/oracle"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// judge compares what etcd-monitor says about a cluster with what a plain client finds.
type judge struct {
	t        *testing.T
	oracle   *oracle.Oracle
	monitor  *scraped
	binary   string
	diagnose []string        // its flags
	report   diagnose.Report // its last one
}

// face is what one way to look at a cluster shows.
type face struct {
	healthy bool
	text    string // the reasons
	first   string // the finding that a reader sees first
	// onlySlow: all reasons are about speed. After a fault, they may be true for minutes.
	onlySlow bool
}

// faces are the ways to look at a cluster, by name.
type faces map[string]face

// healthy returns the names of the faces that call the cluster healthy.
func (f faces) healthy() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(name string) bool { return !f[name].healthy })
}

// observe makes the monitor observe the cluster twice, and returns all faces after that. It ends
// the test if one says healthy although the oracle has failed all the while, unless it is excused.
func (j *judge) observe(excused ...string) faces {
	j.t.Helper()
	began := time.Now()
	j.monitor.scrape("9")
	all := faces{"metrics": metricsFace(j.monitor.scrape("9"))}
	all["API"], all["page"], all["diagnose"] = j.apiFace(), j.pageFace(), j.diagnoseFace()

	healthy := slices.DeleteFunc(all.healthy(), func(name string) bool { return slices.Contains(excused, name) })
	if len(healthy) == 0 {
		return all
	}
	if err := j.oracle.FailedSince(began); err != nil {
		j.t.Fatalf("%s: healthy, but a client has failed throughout two observations:\n%v", strings.Join(healthy, ", "), err)
	}
	return all
}

// There is no metric for the health as a whole. These show a fault, with 0 and with 1.
var (
	mustHold    = regexp.MustCompile(`^etcd_monitor_(cluster_up|cluster_has_quorum|member_up|member_confirmed)\b`)
	mustNotHold = regexp.MustCompile(`^etcd_monitor_(cluster_split_brain|cluster_hash_mismatch|cluster_revision_went_back|member_data_differs|member_alarm_active|member_partition_suspected)\b`)
)

func metricsFace(s sample) face {
	var faults []string
	quorum := false
	for series, value := range s {
		quorum = quorum || strings.HasPrefix(series, "etcd_monitor_cluster_has_quorum")
		if mustHold.MatchString(series) && value == 0 || mustNotHold.MatchString(series) && value != 0 {
			faults = append(faults, series)
		}
	}
	slices.Sort(faults)
	return face{healthy: len(faults) == 0 && quorum, text: strings.Join(faults, " ")}
}

// verdict is what the API and diagnose have in common.
type verdict struct {
	State, Health string
	Healthy       bool
	Reasons       []struct{ Code, Message, Text string }
	Findings      []struct{ ID, Text string }
}

var aboutSpeed = []check.ID{
	check.ReadsSlow, check.WALFsyncSlow, check.BackendCommitSlow, check.MemberStalled, check.MemberStallsRepeatedly,
}

func (v verdict) face() face {
	f := face{healthy: v.Healthy || v.State == "healthy" || v.Health == "healthy"}
	if len(v.Findings) > 0 {
		f.first = v.Findings[0].ID + ": " + v.Findings[0].Text
	}

	f.onlySlow = len(v.Reasons) > 0
	for _, r := range v.Reasons {
		f.onlySlow = f.onlySlow && slices.Contains(aboutSpeed, check.ID(r.Code))
		f.text += r.Code + ": " + r.Message + r.Text + " "
	}
	return f
}

func (j *judge) apiFace() face {
	j.t.Helper()
	var v verdict
	_, body, _ := j.monitor.get("/api/v1/cluster/status")
	if err := json.Unmarshal([]byte(body), &v); err != nil || v.State == "" {
		j.t.Fatalf("the API has no state: %v\n%s", err, body)
	}
	return v.face()
}

var pageVerdict = regexp.MustCompile(`<section class="verdict" data-state="(\w+)"`)

func (j *judge) pageFace() face {
	j.t.Helper()
	_, body, _ := j.monitor.get("/")
	m := pageVerdict.FindStringSubmatch(body)
	if m == nil {
		j.t.Fatalf("the page has no verdict:\n%s", body)
	}
	return face{healthy: m[1] == "healthy", text: m[1]}
}

// diagnoseFace counts the exit code 0 as healthy, because scripts do.
func (j *judge) diagnoseFace() face {
	j.t.Helper()
	out, failed := suite.Command(j.t, j.binary, append([]string{"diagnose", "--format=json", "--duration=2s"}, j.diagnose...)...).Output()
	var report struct{ Clusters []verdict }
	if err := json.Unmarshal(out, &report); err != nil || len(report.Clusters) != 1 || report.Clusters[0].Health == "" {
		j.t.Fatalf("diagnose has no verdict: %v, %v\n%s", failed, err, out)
	}

	var whole struct{ Clusters []diagnose.Report }
	etcdtest.OK(j.t, json.Unmarshal(out, &whole))
	j.report = whole.Clusters[0]

	f := report.Clusters[0].face()
	f.healthy = f.healthy || failed == nil
	return f
}
