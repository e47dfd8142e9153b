package faulttest

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/tests/drill"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	upgrade = "tasks#upgrade"
	// haste is how much faster than usual the exporter measures and is scraped. The replay has the usual pace, so
	// an election lasts that much longer in it. Members measure their round trips too rarely for that pace.
	haste = 5
)

// Two restarts of each member, as for new certificates, and then the upgrade: together, they trigger the alerts
// that look back longest.
func TestPlannedWorkSendsNothing(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	plan(t, []string{drill.RollingRestart, upgrade}, func(w *maintenance) {
		for range 2 {
			w.roll(func(*drill.Machine) {})
		}
		w.roll(func(m *drill.Machine) {
			w.site.RequireOutput(m.Run(w.site.Blocks(upgrade)[0]...), "No custom content found")
			etcdtest.OK(t, m.SetBinary(etcdtest.Binary(t, "3.6")))
			w.linger()
		})
		if versions := w.site.Machine(1).Run(w.site.Blocks(upgrade)[1]...); strings.Contains(versions, " 3.5.") {
			t.Errorf("the upgrade is not complete:\n%s", versions)
		}
		w.finish()

		for _, c := range []struct {
			away time.Duration
			variant
			fires []string
		}{
			{fires: []string{"EtcdLeaderFlapping", "EtcdServerLeaderFlapping"}},
			{away: 15 * time.Minute, direct: true, vanishing: true, fires: []string{"EtcdNoFaultTolerance"}},
			{away: 100 * time.Minute, direct: true, fires: []string{"EtcdMemberDown", "EtcdServerMemberDown"}},
		} {
			fired, sent := w.replay(c.variant, c.away)
			for _, name := range c.fires {
				if !slices.Contains(fired, name) {
					t.Errorf("away for %v: %s has not fired, only %v", c.away, name, fired)
				}
			}
			if slices.Contains(fired, "EtcdMemberRestarting") || slices.Contains(fired, "EtcdServerRestarting") {
				t.Errorf("away for %v: the rolling restarts count as a crash loop: %v", c.away, fired)
			}
			for _, m := range sent {
				t.Errorf("away for %v: %s gets %s after %v", c.away, m.Receiver, m, m.At.Sub(epoch).Round(time.Second))
			}
		}

		if loud := w.unsilenced(); len(loud) > 0 {
			t.Errorf("Alertmanager does not silence %v", loud)
		}
	})
}

func TestQuorumLossDuringPlannedWorkPages(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	plan(t, []string{drill.RollingRestart}, func(w *maintenance) {
		w.restart(w.site.Machine(1), func(*drill.Machine) {
			w.site.Machine(2).Crash()
			w.linger()
			w.site.Machine(2).Run("systemctl start --no-block etcd")
		})
		w.finish()

		_, sent := w.replay(variant{}, 10*time.Minute)
		lost := epoch.Add(time.Duration(w.lingered[0]-w.healthy-transient-steady) * scrapeEvery)
		for _, page := range []string{"EtcdQuorumLost", "EtcdServerQuorumLost"} {
			inTime := func(m message) bool {
				return m.Receiver == "pagerduty" && m.String() == "[CRITICAL] "+page && m.At.Sub(lost) <= 4*time.Minute
			}
			if !slices.ContainsFunc(sent, inTime) {
				t.Errorf("%s does not page within four minutes: %q", page, lines(sent))
			}
			w.sinks.Await(t, 30*time.Second, page, func(n alerttest.Notification) bool { return n.Channel == "pagerduty" && n.Alert == page })
		}
	})
}

// maintenance follows the manual on a real cluster and records the scrapes. The Alertmanager daemon takes the silences
// from amtool and shows what they match. How long they last is judged by a replay, with a simulated clock.
type maintenance struct {
	*testing.T
	site         *drill.Site
	recorder     *recorder
	alertmanager *alerttest.Alertmanager
	sinks        *alerttest.Sinks

	healthy  int                     // the last round before the work
	lingered []int                   // the rounds at which a replay can keep a member away for longer
	silences map[string]addedSilence // by ID
	file     string                  // the recording, once the work is finished
}

// addedSilence is an element of alertmanager-replay's flag -silences.
type addedSilence struct {
	At       time.Time
	Lasts    time.Duration
	Matchers string

	round int // the last one before it
}

// plan starts a cluster of etcd 3.5 with clients and monitoring, for a drill of these sections of the manual.
func plan(t *testing.T, sections []string, do func(*maintenance)) {
	drill.Drill{Follows: sections, Run: func(s *drill.Site) {
		w := &maintenance{T: t, site: s, sinks: alerttest.NewSinks(t), silences: map[string]addedSilence{}}
		w.alertmanager = alerttest.Run(t, buildtest.Tool(t, "alertmanager"), w.sinks.WriteConfig(t, *rulesDir, haste, ""))
		s.UseAlertmanager(w.alertmanager.URL)
		s.Set("prod", "c1")

		r := &rig{T: t, Cluster: s.Cluster, ctx: t.Context()}
		e := s.StartExporter("--cluster.name=c1", r.allEndpoints(), fmt.Sprint("--metrics-interval=", 10*time.Second/haste))
		r.exporters = []*exporter{{address: strings.TrimPrefix(e.URL, "http://")}}
		r.keepBusy()

		w.recorder = r.startRecorder(scrapeEvery / haste)
		w.healthy = w.recorder.await(steady + 1)
		do(w)
	}}.Perform(t, "3.5")
}

// roll restarts each member. Against the manual's advice, each is the leader, which causes most elections.
func (w *maintenance) roll(change func(*drill.Machine)) {
	for _, m := range w.site.Machines() {
		m.MakeLeader()
		w.restart(m, change)
	}
}

// restart follows the procedure for one member.
func (w *maintenance) restart(m *drill.Machine, change func(*drill.Machine)) {
	before := len(w.recorder.sofar()) - 1
	m.RestartAsPrinted(func() { change(m) })
	w.noteSilences(before)
	w.recorder.await(2) // so that each restart is seen
}

// linger records a steady state.
func (w *maintenance) linger() { w.lingered = append(w.lingered, w.recorder.await(transient+steady)) }

// noteSilences asks Alertmanager what it has made of amtool's arguments, and dates the new silences.
func (w *maintenance) noteSilences(round int) {
	var all []struct {
		ID               string
		StartsAt, EndsAt time.Time
		Matchers         labels.Matchers
	}
	w.alertmanager.Send(http.MethodGet, "/api/v2/silences", nil, &all)

	for _, s := range all {
		if _, known := w.silences[s.ID]; !known {
			w.silences[s.ID] = addedSilence{Lasts: s.EndsAt.Sub(s.StartsAt), Matchers: s.Matchers.String(), round: round}
		}
	}
}

func (w *maintenance) finish() {
	last := w.recorder.await(transient + steady)
	w.file = filepath.Join(w.ArtifactDir(), "recording.gz")
	all := scrapes{Start: w.recorder.start, Rounds: w.recorder.sofar()[:last+1], Healthy: w.healthy}
	writeCompressed(w.T, w.file, all.condense(w.T), gzip.BestSpeed)
}

// replay returns the names of the alerts that fire, and what people receive until after the last silence has ended.
// Each steady state lasts longer by away. The daemon gets the same alerts.
func (w *maintenance) replay(v variant, away time.Duration) (fired []string, sent []message) {
	r := readRecording(w.T, w.file)
	v.choose(r.series)
	r.calm(&scenario{}) // other tests share the machine

	p := pauses{r.healthy: int(scrapedPast / scrapeEvery)}
	for _, round := range w.lingered {
		p[round] = int(away / scrapeEvery)
	}
	first := epoch.Add(-scrapedPast - time.Duration(r.healthy)*scrapeEvery)
	after := func(round int) time.Time { return first.Add(time.Duration(p.scrapesUpTo(round)) * scrapeEvery) }

	silences, until := slices.Collect(maps.Values(w.silences)), after(r.rounds-1)
	for i, s := range silences {
		silences[i].At = after(s.round)
		if end := silences[i].At.Add(s.Lasts); end.After(until) {
			until = end
		}
	}
	until = until.Add(afterRepair)
	limit := until.Add(untilQuiet)
	p[r.rounds-1] = int(limit.Sub(after(r.rounds-1)) / scrapeEvery)

	posts := evaluation{
		First: first, From: epoch.Add(-2 * time.Minute), Until: until, Limit: limit,
		Scrape: scrapeEvery, Evaluation: evaluateEvery, Past: recordedPast, Series: p.stretch(r.series),
	}.posts(w.T, ruleFiles()...)
	flag, err := json.Marshal(silences)
	etcdtest.OK(w, err)
	return w.post(posts), deliver(w.T, posts, "-silences="+string(flag))
}

// post makes every alert of a replay fire in the daemon, and returns their names.
func (w *maintenance) post(posts []byte) (names []string) {
	var all []struct{ Alerts []alerttest.Alert }
	etcdtest.OK(w, json.Unmarshal(posts, &all))

	alerts := map[string]alerttest.Alert{}
	for _, p := range all {
		for _, a := range p.Alerts {
			alerts[fmt.Sprint(a.Labels)] = alerttest.Alert{Labels: a.Labels, Annotations: a.Annotations}
			names = append(names, a.Labels["alertname"])
		}
	}
	w.alertmanager.Post(slices.Collect(maps.Values(alerts))...)

	slices.Sort(names)
	return slices.Compact(names)
}

// unsilenced returns the daemon's alerts that are meant for people and match no silence.
func (w *maintenance) unsilenced() (names []string) {
	var all []alerttest.Alert
	w.alertmanager.Send(http.MethodGet, "/api/v2/alerts?silenced=false", nil, &all)
	for _, a := range all {
		if a.Labels["severity"] != "none" {
			names = append(names, a.Labels["alertname"])
		}
	}
	return names
}
