package api

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose/top"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

var (
	verdictSection = regexp.MustCompile(`(?s)<section class="verdict".*?</section>`)
	headlineText   = regexp.MustCompile(`(?s)<p class="summary".*?</svg> (.*?)</p>`)
	htmlTag        = regexp.MustCompile(`<[^>]*>`)
)

// openings returns the headline of the status page, and the text that each output shows before its steps.
func openings(t *testing.T, c Cluster) (headline string, texts map[string]string) {
	t.Helper()
	view := c.CheckedView()
	_, page, _ := get(serve(t, &stub{views: []fleet.View{view}}), "/clusters/main")

	var printed strings.Builder
	report := diagnose.New(diagnose.Input{View: view, Now: Now})
	if err := diagnose.Write(&printed, "text", false, report); err != nil {
		t.Fatal(err)
	}
	why, _, _ := strings.Cut(printed.String(), "NEXT STEPS")

	var screen []string
	for _, line := range (top.Model{}).With([]diagnose.Report{report}, Now).Screen(1000, 50) {
		if strings.HasSuffix(line.Text, "]") {
			screen = append(screen, line.Text)
		}
	}

	return html.UnescapeString(headlineText.FindStringSubmatch(page)[1]), map[string]string{
		"the page": html.UnescapeString(htmlTag.ReplaceAllString(verdictSection.FindString(page), " ")),
		"diagnose": why,
		"top":      strings.Join(screen, "\n"),
	}
}

func TestOutputNeverRepeatsFindingOrMeasurement(t *testing.T) {
	t.Parallel()
	for _, e := range Examples {
		headline, texts := openings(t, e.Cluster)
		if strings.Contains(headline, ". ") || !strings.HasSuffix(headline, ".") {
			t.Errorf("%s: the headline is not one sentence: %s", e.ID, headline)
		}

		faults, _ := check.SplitFaultsAndRemarks(e.Cluster.Findings())
		for _, f := range faults {
			for _, fact := range slices.Concat([]string{f.Text}, f.Figures) {
				for output, text := range texts {
					if strings.Count(text, fact) > 1 {
						t.Errorf("%s: %s repeats %q:\n%s", e.ID, output, fact, text)
					}
				}
			}
		}
	}
}

// cutOff adds the cause that the real detector finds if these members have lost their leader.
func cutOff(labels ...string) func(*fleet.View) {
	evidence := cause.Evidence{Members: []cause.Member{{Label: "m1", Leader: true}}}
	for _, label := range labels {
		idleDisk := cause.Load{FsyncBusy: cluster.Known(0.0)}
		evidence.Members = append(evidence.Members, cause.Member{Label: label, Isolated: true, Load: cluster.Known(idleDisk)})
	}

	verdict, _ := cause.Judge(evidence, Now)
	return func(v *fleet.View) { v.Cause = &verdict }
}

var restatedFaults = []struct {
	name     string
	cluster  Cluster
	headline string   // how it begins
	once     []string // regular expressions
}{
	{
		"a partition", Of(Healthy, Healthy, Leaderless).With(cutOff("m3")),
		"The cluster has a quorum, but cannot afford",
		[]string{"cut off", "no leader", "another member|one more member"},
	},
	{
		"two of five cut off", Of(Healthy, Healthy, Healthy, Leaderless, Leaderless).With(cutOff("m4", "m5")),
		"The cluster has a quorum, but cannot afford",
		[]string{"cut off", "applies to m5"},
	},
	{"a lost quorum", Of(Leaderless, Killed, Killed), "The quorum is lost", []string{"quorum is lost", "not responding", "member is back"}},
	{"all down", Of(Killed, Killed, Killed), "No endpoint", []string{"responding", "m3:2379"}},
	{"an endpoint without a member", Of(Healthy, Healthy, StrayEndpoint), "The cluster has a quorum, but cannot afford", []string{"only 2 voting"}},
	{"locked out", Of(Healthy).WithNewConnections(cluster.ReasonTimeout), "No voting member", []string{"(?i)new connections", "m1:2379"}},
	{
		"a full database", Of(WithAlarms(cluster.Alarm{Member: 2, Type: cluster.NoSpace}), WithDBSize(GiB), WithDBSize(0.99*GiB)),
		"Member m2 reached its space quota",
		[]string{"space quota|The database of", "100%", "99%"},
	},
	{
		"a corrupt database that is also nearly full", Of(WithAlarms(cluster.Alarm{Member: 2, Type: cluster.Corrupt}), WithDBSize(0.99*GiB), Healthy),
		"etcd reports the data",
		[]string{"CORRUPT", "The database of member m2"},
	},
	{
		"a slow disk", SlowSyncs(cluster.DigestWALFsync).WithSlownessCause(0, cause.Disk, "m2", "The disk of m2 is slow."),
		"The disk of m2",
		[]string{`\b[Dd]isk (of|syncs)`, "256 ms"},
	},
	{
		"two slow disks", SlowSyncs(cluster.DigestWALFsync).WithSlownessCause(0, cause.Disk, "m3", "The disk of m3 is slow."),
		"Disk syncs on member m2",
		[]string{"The disk of m3", "Disk syncs on member m2"},
	},
	{
		"slow syncs that outlast their cause", SlowSyncs(cluster.DigestWALFsync).WithSlownessCause(2*time.Minute, cause.Disk, "m2", "The disk of m2 is slow."),
		"Disk syncs on member m2",
		[]string{"Last seen", "256 ms"},
	},
	{
		"a past stall", ThreeHealthy().With(Stalled(cluster.StallDisk, 6*time.Second, 2)).With(causeOfStall),
		"Member m2 recently stalled",
		[]string{"stalled for about"},
	},
	{
		"stalls of a slow disk", ThreeHealthy().With(Stalled(cluster.StallDisk, 6*time.Second, 9, 5, 2)).WithSlownessCause(0, cause.Disk, "m2", "The disk of m2 is slow."),
		"Member m2 stalled 3 times",
		[]string{"stalled 3 times", "The disk of m2 is slow"},
	},
	{
		"an unknown cause", ThreeHealthy().With(ReadsTake(50, 0.4, "m2")).With(causeUnknown),
		"Linearizable reads",
		[]string{"reads through member m2", "The cause is unknown"},
	},
}

// causeOfStall adds the cause that diagnose derives from a past stall.
func causeOfStall(v *fleet.View) {
	symptom := check.Assess(v.Evidence(Now)).Reasons()[0].Text
	stall := cluster.Stall{Cause: cluster.StallDisk, Length: 6 * time.Second, Ended: Now.Add(-2 * time.Minute)}
	v.Cause = new(cause.ExplainStall("m2", stall, symptom))
}

// causeUnknown adds a search for the cause of the worst reason that has found nothing.
func causeUnknown(v *fleet.View) {
	symptom := check.Assess(v.Evidence(Now)).Reasons()[0].Text
	v.Cause = new(cause.Explain(cause.Evidence{}, symptom, Now))
}

func TestEquivalentFindingsAreShownOnce(t *testing.T) {
	t.Parallel()
	for _, c := range restatedFaults {
		headline, texts := openings(t, c.cluster)
		if !strings.HasPrefix(headline, c.headline) {
			t.Errorf("%s: the headline is %q, want %q", c.name, headline, c.headline)
		}

		for output, text := range texts {
			for _, fact := range c.once {
				times := len(regexp.MustCompile(fact).FindAllString(text, -1))
				if times > 1 || times == 0 && output != "top" { // top has no room for figures.
					t.Errorf("%s: %s says %q %d times:\n%s", c.name, output, fact, times, text)
				}
			}
		}

		// Scripts and the readers of an alert look for a finding by its ID.
		faults, _ := check.SplitFaultsAndRemarks(c.cluster.Findings())
		for _, f := range faults {
			expectAll(t, c.name, texts["diagnose"], "["+string(f.ID)+"]")
		}
		if first, _, _ := strings.Cut(texts["top"], "\n"); strings.Contains(first, "As a result") {
			t.Errorf("%s: the first finding is shown as a result: %s", c.name, first)
		}
	}
}
