package dashboards

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// These name the member of the recorded healthy cluster that is made to fail.
const failingMember, failingTarget = "etcd+b", "node-1.2:2379"

// vanishAt is the step at which the data ends. More than the five minutes of the longest rate follow.
const vanishAt = 16

func ofFailingMember(s *recordedSeries) bool {
	return s.Labels["cluster"] == healthy && (s.Labels["member"] == failingMember || s.Labels["instance"] == failingTarget)
}

// from replaces the values from a step on.
func (s *recordedSeries) from(first int, value string) {
	values := strings.Fields(s.Values)
	for i := first; i < len(values); i++ {
		values[i] = value
	}
	s.Values = strings.Join(values, " ")
}

// rising matches the metrics for which the failing member has by far the highest values.
var rising = regexp.MustCompile(`_total$|_count$|_sum$|_bucket$|_pending|_watchers$|db_.*bytes|resident|open_fds|rtt_seconds|lag_entries|_revision$`)

// fail gives a member every fault that a panel can show: it is slow, full, overloaded and without a leader.
func fail(s *recordedSeries) {
	name := s.Labels["__name__"]
	for _, prefix := range []string{"", "grpc_"} {
		if s.Labels[prefix+"method"] == "Range" && s.Labels[prefix+"code"] == "OK" {
			s.Labels[prefix+"code"] = "DataLoss"
		}
	}

	bound, err := strconv.ParseFloat(s.Labels["le"], 64)
	switch {
	case name == "etcd_server_has_leader" || err == nil && bound < 2:
		s.Values = held("0")
	case name == "etcd_monitor_member_db_seconds_to_quota":
		s.Values = held("600")
	case rising.MatchString(name) && !strings.Contains(name, "quota"):
		s.Values = ""
		for i := range int(span/step) + 1 {
			s.Values += fmt.Sprint(16_000_000+1000*i, " ")
		}
	}
}

// failingScene has a cluster with a failing member beside a healthy cluster, which must not come to stand for both.
func failingScene(recorded recording) recording {
	r := recorded.with(func(s *recordedSeries) bool {
		if ofFailingMember(s) {
			fail(s)
		}
		cluster, ofRules := s.Labels["cluster"], strings.Contains(s.Labels["__name__"], ":") || s.Labels["__name__"] == "ALERTS"
		return (cluster == healthy || cluster == singleMember) && !ofRules || s.Labels["alertname"] == "EtcdMonitorWatchdog"
	})

	add := func(metric, cluster, labels, value string) {
		r.add(metric, labels, held(value))
		r.Series[len(r.Series)-1].Labels["cluster"] = cluster
	}
	add("ALERTS", healthy, "alertname=EtcdWALFsyncSlow alertstate=firing severity=warning", "1")
	for cluster, days := range map[string]int{healthy: 1, singleMember: 300} {
		add("etcd_monitor_certificate_not_after_timestamp_seconds", cluster, "kind=server endpoint="+failingTarget, fmt.Sprint(r.End.AddDate(0, 0, days).Unix()))
		r.addAPIServer(cluster)
	}
	return r
}

// losses returns the ways in which data vanishes. Each changes a series of the failing cluster.
func losses(t *testing.T, recorded recording) map[string]func(*recordedSeries) {
	t.Helper()
	_, digest, _ := strings.Cut(text(t, "../docs/metrics.md"), "### digest")
	digest, _, _ = strings.Cut(digest, "###")
	k := loadKnown(t)

	// The recording shows which metrics the exporter keeps for a dead member.
	ofDead := map[string]string{}
	for _, s := range recorded.Series {
		if values := strings.Fields(s.Values); s.Labels["cluster"] == memberDown && s.Labels["member"] == failingMember {
			ofDead[s.Labels["__name__"]] = values[len(values)-1]
		}
	}

	unscraped := func(s *recordedSeries) {
		family := selector{metric: s.Labels["__name__"]}.family(k)
		switch {
		case !ofFailingMember(s):
		case family == "up":
			s.from(vanishAt, "0")
		case s.Labels["instance"] == failingTarget || strings.Contains(digest, "`"+family+"`"):
			s.from(vanishAt, gap)
		}
	}

	return map[string]func(*recordedSeries){
		"the metrics of a member": unscraped,
		"a member": func(s *recordedSeries) {
			switch last := ofDead[s.Labels["__name__"]]; {
			case !ofFailingMember(s):
			case last == "" || last == gap:
				s.from(vanishAt, gap)
				unscraped(s)
			case strings.Contains(s.Labels["__name__"], "_probe"):
				s.from(vanishAt, strings.Fields(s.Values)[vanishAt])
			default:
				s.from(vanishAt, last)
			}
		},
		"a node with its own exporter and target": func(s *recordedSeries) {
			if s.Labels["__name__"] == "etcd_monitor_member_configured" && ofFailingMember(s) {
				s.from(vanishAt, "0") // The other exporters still list it.
			} else if ofFailingMember(s) || s.Labels["endpoint"] == failingTarget {
				s.from(vanishAt, gap)
			}
		},
		wholeCluster: func(s *recordedSeries) { s.from(vanishAt, gap) },
	}
}

const wholeCluster = "the exporter and all targets"

// A panel may change when data vanishes during a fault, but only to say that something is unknown or wrong.
func TestNoPanelLooksBetterWhenDataVanishes(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	recorded := readRecording(t)
	failing := failingScene(recorded)
	before := failing.replay(t).see(t, bundled(t), nil)
	before.shows(t, "cluster/Read p99", " s [orange]")
	before.shows(t, "fleet/Clusters/table", "Space: CRITICAL [red]")
	before.shows(t, "fleet/Certificate expiry", "RENEW NOW [red]")
	before.shows(t, "native/Leaderless members", "1 [red]")

	for name, lose := range losses(t, recorded) {
		t.Run(name, func(t *testing.T) {
			after := failing.with(func(s *recordedSeries) bool {
				if s.Labels["cluster"] == healthy {
					lose(s)
				}
				return true
			}).replay(t).see(t, bundled(t), nil)
			missingIsPlain(t, after)

			for dashboard, panels := range after {
				for i, p := range panels {
					wrong := flattery(before[dashboard][i], p)
					if name == wholeCluster {
						wrong = append(wrong, leftovers(p)...)
					}
					if len(wrong) > 0 {
						t.Errorf("%s/%s: %s\n%swas:\n%s", dashboard, p.Title, strings.Join(wrong, "; "), describe(p), describe(before[dashboard][i]))
					}
				}
			}
		})
	}
}

func saysUnknown(c grafanatest.Cell) bool {
	return missing.MatchString(c.Text) || strings.Contains(c.Name+c.Text, "unknown")
}

// admitsGap reports whether a row of a table says that its figures leave out a member, or that its state is unknown.
func admitsGap(row []grafanatest.Cell) bool {
	return slices.ContainsFunc(row, func(c grafanatest.Cell) bool {
		return c.Name == "Data" && c.Text == "partly unknown" || c.Name == "Severity" && c.Text == "unknown"
	})
}

// countsWhatIsLeft lists the panels for which a lower number is no better news.
var countsWhatIsLeft = []string{"Members scraped", "Read latency distribution"}

// flattery lists the changes in a panel that neither warn nor say that something is unknown.
func flattery(before, after grafanatest.RenderedPanel) (wrong []string) {
	if slices.Contains(countsWhatIsLeft, after.Title) {
		return nil
	}

	var admitted bool
	for _, row := range after.Rows {
		for _, c := range row {
			switch {
			case c.Text == "" || occurrences(after, c) <= occurrences(before, c):
			case saysUnknown(c):
				admitted = true
			case !warns(c) && (c.Color == "green" || !admitsGap(row)):
				wrong = append(wrong, fmt.Sprintf("%s became %q", c.Name, c.Text))
			}
		}
	}

	if len(after.Rows) < len(before.Rows) && !admitted {
		wrong = append(wrong, "a row is gone")
	}
	return wrong
}

// leftovers lists the lines, states and tiles that still show a value for a cluster whose data has ended.
func leftovers(p grafanatest.RenderedPanel) (wrong []string) {
	for _, row := range p.Rows {
		c := row[len(row)-1]
		gone := strings.Contains(c.Name, healthy) || strings.Contains(c.Name, "node-1.")
		ofThePast := strings.HasSuffix(p.Title, "(1h)") || p.Title == "Availability"
		if gone && c.Text != "" && !saysUnknown(c) && !ofThePast {
			wrong = append(wrong, fmt.Sprintf("%s is still %q", c.Name, c.Text))
		}
	}
	return wrong
}

func TestTargetsThatWereNeverUpAreCounted(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	made := recording{End: madeEnd}
	for _, target := range []string{"job=etcd instance=a", "job=etcd instance=b cluster=x", "job=etcd-monitor instance=c", "job=node instance=d"} {
		made.add("up", target, held("0"))
	}
	made.replay(t).see(t, only(bundled(t), "native"), nil).shows(t, "native/Targets down", "2 [orange]")
}
