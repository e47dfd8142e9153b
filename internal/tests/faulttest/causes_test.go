package faulttest

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// exampleScrapes is enough for a `for` of 15 minutes.
const exampleScrapes = 19

// needHistory are the entries whose alerts wait for an hour, or read series that the examples lack.
var needHistory = []check.ID{
	check.CertificateExpiring, check.BackupsUnreadable, check.SnapshotNeverTaken, check.MemberStallsRepeatedly, check.WatchersSlow,
	check.MemberRestarting,
}

// speakForThemselves are the entries whose alerts describe them in words of their own, without the code.
var speakForThemselves = []check.ID{check.FileDescriptorsNearLimit, check.LeaseExplosion, check.MemoryHigh}

// The examples of the catalogue go through the exporter, Prometheus and Alertmanager.
func TestFirstNotificationNamesTheCause(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	series, first := map[string][]run{}, map[string]check.Finding{}
	for i, e := range checktest.Examples {
		grave := slices.DeleteFunc(e.Cluster.Findings(), func(f check.Finding) bool {
			return f.Severity != cluster.Warning && f.Severity != cluster.Critical || f.ID.Check().NoAlert != ""
		})
		if len(grave) > 0 && !slices.Contains(needHistory, e.ID) {
			name := fmt.Sprint(e.ID, "-", i)
			first[name] = grave[0]
			scrapeExample(t, series, "a", name, e.Cluster)
		}
	}
	messages := deliver(t, postsOfExamples(t, series))

	sent := 0
	for name, f := range first {
		i := slices.IndexFunc(messages, func(m message) bool { return m.Alerts[0].Labels["cluster"] == name })
		if i < 0 {
			if f.ID.Check().AlertDiffers == "" {
				t.Errorf("%s: nobody hears of %s", name, f.ID)
			}
			continue
		}

		sent++
		got := messages[i].Alerts[0].Annotations["description"]
		_, cause, named := strings.Cut(got, "("+string(f.ID))
		if slices.Contains(speakForThemselves, f.ID) {
			cause, named = got, messages[i].Alerts[0].Labels["kind"] == string(f.ID)
		}
		if !named || !strings.Contains(cause, f.Member) {
			t.Errorf("%s: diagnose begins with %s, but %s has %q", name, f.ID, messages[i], got)
		}
	}
	t.Logf("%d of %d examples send a message", sent, len(first))
}

func TestCauseReachesAlertDescriptionInEdgeCases(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const hostile = `{{ $value }} %s "\ <!channel>`
	well, rejected := checktest.Healthy, checktest.FailsWith(cluster.ReasonTLSUnknownCA)
	down := checktest.Of(well, well, func(a *cluster.Answer, l *cluster.ListedMember) {
		checktest.Killed(a, l)
		l.Name = hostile
	})

	series := map[string][]run{}
	for _, name := range []string{hostile, "lost scrape", "ended"} {
		scrapeExample(t, series, "a", name, down)
	}
	scrapeExample(t, series, "a", "two", checktest.Of(rejected, rejected, rejected).WithCertificates(cluster.Certificate{Kind: "server", Foreign: true}))
	scrapeExample(t, series, "b", "two", checktest.Of(well, well, checktest.Killed))
	for name, runs := range series {
		for example, scrapes := range map[string]int{`"lost scrape"`: 3, `"ended"`: 1} {
			if strings.Contains(name, "_cluster_cause{") && strings.Contains(name, example) {
				series[name] = []run{{Scrapes: scrapes, First: runs[0].First}, {Scrapes: exampleScrapes - scrapes, First: math.NaN()}}
			}
		}
	}

	got := map[string]string{}
	for _, m := range route(t, postsOfExamples(t, series), "testdata/plain-alertmanager.yml") {
		for _, a := range m.Alerts {
			if a.Labels["alertname"] == "EtcdMemberDown" && got[a.Labels["cluster"]] == "" {
				got[a.Labels["cluster"]] = a.Annotations["description"]
			}
		}
	}
	for name, want := range map[string]string{
		hostile: "Found (member_down on " + hostile + ")", "lost scrape": "Found (member_down", "ended": hostile + " in ended",
		"two": "Found (member_down on m3)",
	} {
		if !strings.HasPrefix(got[name], want) {
			t.Errorf("%s: %q does not begin with %q", name, got[name], want)
		}
	}
}

var sampleOfCluster = regexp.MustCompile(`(?m)^(\w+)\{(cluster=.*)\} (\S+)$`)

// scrapeExample adds the series of a cluster whose state stays the same, and whose histograms grow evenly.
func scrapeExample(t *testing.T, series map[string][]run, instance, name string, c checktest.Cluster) {
	t.Helper()
	c.Verdict.Cluster = name
	e, err := collector.New(collector.Options{Collectors: map[string]bool{
		"hash": true, "probes": false, "leader": false,
	}})
	etcdtest.OK(t, err)
	source, response := func(context.Context) []checktest.View { return []checktest.View{c.CheckedView()} }, httptest.NewRecorder()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", http.NoBody)
	e.Handler(collector.HandlerOptions{Source: source}).ServeHTTP(response, request)

	for _, m := range sampleOfCluster.FindAllStringSubmatch(response.Body.String(), -1) {
		r := run{Scrapes: exampleScrapes}
		r.First, err = strconv.ParseFloat(m[3], 64)
		etcdtest.OK(t, err)

		switch {
		case strings.HasSuffix(m[1], "_timestamp_seconds"):
			r.First += epoch.Sub(checktest.Now).Seconds()
		case strings.HasSuffix(m[1], "_bucket"), strings.HasSuffix(m[1], "_count"):
			r.Step = r.First
		}
		series[fmt.Sprintf(`%s{job="etcd-monitor",instance=%q,%s}`, m[1], instance, m[2])] = []run{r}
	}
}

func postsOfExamples(t *testing.T, series map[string][]run) []byte {
	t.Helper()
	end := epoch.Add((exampleScrapes - 1) * time.Minute)
	in := evaluation{First: epoch, From: epoch, Until: end, Limit: end, Scrape: time.Minute, Evaluation: evaluateEvery, Series: series}
	return in.posts(t, ruleFiles()[0])
}

// sameCauseAsDiagnose compares the first finding of diagnose with the text that the exporter's first alerts began with.
func (r *rig) sameCauseAsDiagnose() {
	r.Helper()
	args := append([]string{"diagnose", "--format=json"}, r.connectionFlags()...)
	out, _ := suite.Command(r.T, exporterBinary, args...).Output() // Its exit code is the health.
	var report struct {
		Clusters []struct{ Findings []check.Finding }
	}
	etcdtest.OK(r, json.Unmarshal(out, &report))

	r.seen.mu.Lock()
	defer r.seen.mu.Unlock()
	faults, _ := check.SplitFaultsAndRemarks(report.Clusters[0].Findings)
	if len(faults) == 0 || len(r.seen.first) == 0 || faults[0].ID == check.CauseUnknown {
		r.Logf("there is no cause to compare with %q", r.seen.first)
		return
	}

	r.Logf("diagnose begins with %s, and the first alerts have %q", faults[0].ID, r.seen.first)
	if !strings.Contains(strings.Join(r.seen.first, "\n"), "("+string(faults[0].ID)) {
		r.Error("the first alerts do not name the cause")
	}
}
