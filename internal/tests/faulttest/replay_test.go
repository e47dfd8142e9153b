package faulttest

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"encoding/json"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	evaluateEvery = time.Minute // Prometheus's default
	// Before a fault there are scrapes for the forecasts, and recorded series for the slowest burn rate.
	scrapedPast, recordedPast = 190 * time.Minute, 25 * time.Hour
	// usualFault is long enough for a range of five minutes and a `for` of fifteen.
	usualFault = 25 * time.Minute
	// A replay goes on for afterRepair, and up to untilQuiet while any alert is pending or firing.
	afterRepair, untilQuiet = 15 * time.Minute, 150 * time.Minute
)

// epoch is when a fault begins: an hour after the start of Alertmanager's simulated clock.
var epoch = time.Date(2000, 1, 1, 1, 0, 0, 0, time.UTC)

// variant is a recording, and the way in which Prometheus finds the members.
type variant struct {
	name, load string
	direct     bool // not through the exporter
	vanishing  bool // a member that is down is no target, as in Kubernetes
}

func (s *scenario) variants() []variant {
	list := []variant{{name: "idle", load: "idle"}, {name: "busy", load: "busy"}, {name: "direct", load: "busy", direct: true}}
	if s.planned || strings.HasSuffix(s.name, "killed") {
		list = append(list, variant{name: "vanishing", load: "idle", direct: true, vanishing: true})
	}
	return list
}

// choose removes what Prometheus does not scrape in this variant.
func (v variant) choose(series map[string][]float64) {
	maps.DeleteFunc(series, func(name string, _ []float64) bool {
		return strings.Contains(name, `job="etcd"`) && strings.Contains(name, `via="proxy"`) == v.direct
	})
	for name, values := range series {
		if v.vanishing && strings.HasPrefix(name, "up{") && strings.Contains(name, `job="etcd"`) {
			for i := range values {
				values[i] = cmp.Or(values[i], math.NaN())
			}
		}
	}
}

// evaluation is the input of tools/pinned/prometheus/replay, which describes it.
type evaluation struct {
	First, From, Until, Limit time.Time
	Scrape, Evaluation, Past  time.Duration
	Shuffle                   uint64
	Series                    map[string][]run
}

// evaluate returns what Prometheus posts to Alertmanager, and when the repair began, if there was one.
func (s *scenario) evaluate(t *testing.T, v variant, files ...string) (posts []byte, repaired time.Time) {
	t.Helper()
	in, repaired := s.input(t, v)
	return in.posts(t, files...), repaired
}

func (s *scenario) input(t *testing.T, v variant) (in evaluation, repaired time.Time) {
	t.Helper()
	r := readRecording(t, s.recordingFile(v.load))
	v.choose(r.series)
	if r.disturbed() {
		t.Log("recorded on a busy machine: latency is left out")
		r.calm(s)
	}
	withCounts(r.series)

	in = evaluation{First: epoch, From: epoch, Scrape: scrapeEvery, Evaluation: evaluateEvery}
	at := func(round int) time.Time { return epoch.Add(time.Duration(round-r.healthy) * scrapeEvery) }
	p := pauses{r.rounds - 1: int(untilQuiet / scrapeEvery)}
	if s.young {
		in.First, in.From = at(0), at(0)
	} else if r.healthy > 0 {
		p[r.healthy] = int(scrapedPast / scrapeEvery)
		in.First, in.From, in.Past = at(0).Add(-scrapedPast), epoch.Add(-2*time.Minute), recordedPast
	}

	end := at(r.rounds - 1)
	if r.faulty > 0 {
		lasts := cmp.Or(s.lasts, usualFault)
		p[r.faulty] = int(lasts / scrapeEvery)
		repaired, end = at(r.faulty).Add(lasts), end.Add(lasts)
	}
	in.Until, in.Limit, in.Series = end.Add(afterRepair), end.Add(untilQuiet), p.stretch(r.series)
	addFloors(in.Series)

	return in, repaired
}

// posts returns what Prometheus posts to Alertmanager with these rule files.
func (in evaluation) posts(t *testing.T, files ...string) []byte {
	t.Helper()
	var encoded bytes.Buffer
	etcdtest.OK(t, gob.NewEncoder(&encoded).Encode(in))
	return pipe(t, encoded.Bytes(), "prometheus-replay", files...)
}

// message is one notification on one channel.
type message struct {
	At                             time.Time
	Receiver, Status, Group, Title string
	Alerts                         []sentAlert
	Silences                       []silence
}

type sentAlert struct {
	Status              string
	StartsAt            time.Time
	Labels, Annotations map[string]string
}

// silence is what somebody got who pressed Silence in a message.
type silence struct {
	At       time.Time
	Matchers string
	Shown    []sentAlert
}

// String returns the severity or RESOLVED, and the names of the alerts.
func (m message) String() string {
	var names []string
	for _, a := range m.Alerts {
		names = append(names, a.Labels["alertname"])
	}
	slices.Sort(names)
	status, _, _ := strings.Cut(m.Title, " ")
	return status + " " + strings.Join(slices.Compact(names), ", ")
}

// deliver returns the messages that Alertmanager sends to people, in order.
func deliver(t *testing.T, posts []byte, flags ...string) []message {
	t.Helper()
	all := route(t, posts, ourRoutes(), flags...)
	watchdog := func(m message) bool { return m.Receiver == "watchdog" }
	if !slices.ContainsFunc(all, watchdog) {
		t.Fatal("not even the dead man's switch was delivered")
	}
	return slices.DeleteFunc(all, watchdog)
}

func ourRoutes() string { return filepath.Join(*rulesDir, "alertmanager.yml") }

// route returns all messages of an Alertmanager with this configuration file, in order.
func route(t *testing.T, posts []byte, config string, flags ...string) []message {
	t.Helper()
	out := pipe(t, posts, "alertmanager-replay", append(flags, config)...)
	var all []message
	etcdtest.OK(t, json.NewDecoder(bytes.NewReader(out)).Decode(&all))

	slices.SortFunc(all, func(a, b message) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Receiver, b.Receiver))
	})
	return all
}

// pipe runs a tool. A warning fails the test too: it may be about a template or a rejected sample.
func pipe(t *testing.T, input []byte, tool string, args ...string) []byte {
	t.Helper()
	var log bytes.Buffer
	cmd := suite.Command(t, buildtest.Tool(t, tool), args...)
	cmd.Stdin, cmd.Stderr, cmd.Env = bytes.NewReader(input), &log, append(cmd.Environ(), "GOGC=400")
	out, err := cmd.Output()
	if err != nil || log.Len() > 0 {
		t.Fatalf("%s: %v\n%.2000s%.500s", tool, err, log.String(), out)
	}
	return out
}
