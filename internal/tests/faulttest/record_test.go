package faulttest

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

var scrapesDir = flag.String("scrapes", "", "record into this directory the faults that it does not have yet")

const (
	scrapeEvery   = 15 * time.Second
	scrapeTimeout = 10 * time.Second // Prometheus's default
	// steady is the number of intervals at the end of a phase that show its steady state. Each half
	// has one measurement of the round trips between members.
	steady = 4
	// transient is the number of intervals that a change gets to take effect.
	transient = 2
)

var loads = []string{"idle", "busy"}

// scrapes is everything that the targets of a scenario have answered.
type scrapes struct {
	Start  time.Time
	Rounds [][]scrape
	// Healthy and Faulty are the last rounds before the fault and before the repair, or 0 without that phase.
	Healthy, Faulty int
}

// scrape is one answer of a target. Body is empty if the target is down.
type scrape struct {
	Labels map[string]string
	Body   string

	url string
}

// recorded returns the scenarios of TestFaults, and those that make no sense with its shortened rules.
func recorded() []*scenario {
	return append([]*scenario{
		{
			name: "rolling reboot", fault: "the leader is away for 90 s, until each member has been", cluster: three(),
			planned: true, inject: func(r *rig) { r.rebootLeaders(90 * time.Second) },
		},
		starvedFollower(),
	}, scenarios()...)
}

// rebootLeaders restarts each member once, and the leader whenever it can, which causes most elections.
func (r *rig) rebootLeaders(away time.Duration) {
	left := slices.Clone(r.Members())
	for len(left) > 0 {
		i := max(slices.Index(left, r.Member(r.leader())), 0)
		etcdtest.OK(r, left[i].Stop(r.ctx))
		r.wait(away)
		etcdtest.OK(r, left[i].Restart(r.ctx))
		r.wait(20 * time.Second)
		left = slices.Delete(left, i, i+1)
	}
}

func (s *scenario) file(load string) string { return strings.ReplaceAll(s.name, " ", "-") + "." + load }

// TestRecordFaultScenarios makes the recordings that TestMessages replays. It keeps the whole scrapes, so that a rule
// that reads a further metric needs no new run.
func TestRecordFaultScenarios(t *testing.T) {
	if *scrapesDir == "" {
		t.Skip("takes five minutes for each fault: make faults-record runs it")
	}
	etcdtest.OK(t, os.WriteFile(metricsFile, []byte(strings.Join(metricsOfRules(t), "\n")+"\n"), 0o644))

	for _, s := range recorded() {
		for _, load := range loads {
			t.Run(s.file(load), func(t *testing.T) {
				t.Parallel()
				file := filepath.Join(*scrapesDir, s.file(load)+".json.gz")
				if _, err := os.Stat(file); err != nil {
					text, err := json.Marshal(s.record(t, load))
					etcdtest.OK(t, err)
					writeCompressed(t, file, text, gzip.BestSpeed)
				}
				var all scrapes
				etcdtest.OK(t, json.Unmarshal(readCompressed(t, file), &all))
				writeCompressed(t, s.recordingFile(load), all.condense(t), gzip.BestCompression)
				if readRecording(t, s.recordingFile(load)).disturbed() {
					t.Logf("the machine was too busy: delete %s, and record fewer faults at a time", file)
				}
			})
		}
	}
}

func writeCompressed(t *testing.T, file string, text []byte, level int) {
	t.Helper()
	f, err := os.Create(file)
	etcdtest.OK(t, err)
	w, err := gzip.NewWriterLevel(f, level)
	etcdtest.OK(t, err)
	_, err = w.Write(text)
	etcdtest.OK(t, errors.Join(err, w.Close(), f.Close()))
}

// starting lets one cluster start at a time, so that the others are not disturbed.
var starting sync.Mutex

func (s *scenario) record(t *testing.T, load string) scrapes {
	r := &rig{T: t, ctx: t.Context(), recording: true}
	func() {
		starting.Lock()
		defer starting.Unlock()
		r.start(s)
	}()
	if load == "busy" {
		r.keepBusy()
	}

	rec := r.startRecorder(scrapeEvery)
	var healthy, faulty int
	if !s.noQuiet {
		healthy = rec.await(steady + 1)
	}
	s.inject(r)

	repair := s.heal
	if s.repair != nil {
		repair = s.repair
	}
	if repair != nil && len(s.must) > 0 && !s.planned {
		faulty = rec.await(transient + steady)
		repair(r)
	}

	// A round trip is a moving average, which takes minutes to forget a fault.
	last := rec.await(transient + steady)
	for rec.slowTrips(last) > rec.slowTrips(last-steady/2) {
		last = rec.await(1)
	}
	return scrapes{Start: rec.start, Rounds: rec.sofar()[:last+1], Healthy: healthy, Faulty: faulty}
}

// keepBusy sends ten writes and ten reads a second. Their errors are what the fault does to clients.
func (r *rig) keepBusy() {
	cl := r.Client(r.T)
	r.repeat(100*time.Millisecond, func(ctx context.Context, n int) { _, _ = cl.Put(ctx, fmt.Sprint("busy/", n%50), "v") })
	r.repeat(100*time.Millisecond, func(ctx context.Context, n int) { _, _ = cl.Get(ctx, fmt.Sprint("busy/", n%50)) })
}

// repeat makes a request at a fixed rate until the test ends, whether or not the last one was answered.
func (r *rig) repeat(every time.Duration, request func(ctx context.Context, n int)) {
	var wg sync.WaitGroup
	r.Cleanup(wg.Wait)
	wg.Go(func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for n := 0; ; n++ {
			select {
			case <-tick.C:
			case <-r.ctx.Done():
				return
			}
			wg.Go(func() {
				ctx, cancel := context.WithTimeout(r.ctx, scrapeTimeout)
				defer cancel()
				request(ctx, n)
			})
		}
	})
}

// recorder scrapes the exporters, and each member both through the first exporter and directly.
type recorder struct {
	rig    *rig
	client *http.Client
	start  time.Time

	mu      sync.Mutex
	proxied []scrape // as last discovered
	rounds  [][]scrape
}

func (r *rig) startRecorder(every time.Duration) *recorder {
	rec := &recorder{
		rig: r, start: time.Now().Add(every),
		client: &http.Client{Transport: &http.Transport{TLSClientConfig: r.TLSConfig(), DisableCompression: true}},
	}
	var busy sync.Mutex
	r.repeat(every, func(ctx context.Context, _ int) {
		// A round that waited for a slow one would use up its timeout, and record targets as down.
		if !busy.TryLock() {
			return
		}
		defer busy.Unlock()

		rec.mu.Lock()
		defer rec.mu.Unlock()

		round := rec.targets(ctx)
		var wg sync.WaitGroup
		for i := range round {
			wg.Go(func() { round[i].Body = rec.get(ctx, round[i].url) })
		}
		wg.Wait()
		rec.rounds = append(rec.rounds, round)
	})
	return rec
}

func (rec *recorder) sofar() [][]scrape {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return rec.rounds
}

// await waits for n more rounds, and returns the index of the last.
func (rec *recorder) await(n int) int {
	want := len(rec.sofar()) + n
	for len(rec.sofar()) < want {
		rec.rig.wait(time.Second)
	}
	return want - 1
}

func (rec *recorder) targets(ctx context.Context) []scrape {
	if rec.rig.lost.Load() {
		return nil
	}
	rec.discover(ctx)

	list := slices.Clone(rec.proxied)
	for _, e := range rec.rig.exporters {
		labels := map[string]string{"job": "etcd-monitor", "instance": e.address}
		list = append(list, scrape{Labels: labels, url: "http://" + e.address + "/metrics"})
	}
	for _, m := range rec.rig.Members() {
		if !m.Removed() {
			labels := map[string]string{"job": "etcd", "instance": m.Endpoint(), "cluster": "c1"}
			list = append(list, scrape{Labels: labels, url: m.MetricsURL()})
		}
	}
	return list
}

// discover asks the exporter for the members. Like Prometheus, it keeps the last list if that fails.
func (rec *recorder) discover(ctx context.Context) {
	var groups []struct {
		Targets []string
		Labels  map[string]string
	}
	if getJSON(ctx, "http://"+rec.rig.exporters[0].address+"/sd", &groups) != nil {
		return
	}

	rec.proxied = nil
	for _, g := range groups {
		query := url.Values{}
		for name, value := range g.Labels {
			if param, ok := strings.CutPrefix(name, "__param_"); ok {
				query.Set(param, value)
			}
		}
		address := "http://" + g.Targets[0] + g.Labels["__metrics_path__"] + "?" + query.Encode()

		maps.DeleteFunc(g.Labels, func(name, _ string) bool { return strings.HasPrefix(name, "__") })
		g.Labels["job"], g.Labels["instance"] = "etcd", cmp.Or(g.Labels["instance"], g.Targets[0])
		rec.proxied = append(rec.proxied, scrape{Labels: g.Labels, url: address})
	}
}

// get returns the metrics of a target, or "" if it is down.
func (rec *recorder) get(ctx context.Context, address string) string {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		rec.rig.Error(err)
		return ""
	}
	req.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", fmt.Sprint(scrapeTimeout.Seconds()))

	resp, err := rec.client.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return ""
	}
	return string(body)
}

var tripBucket = regexp.MustCompile(`etcd_network_peer_round_trip_time_seconds_bucket\{To="\w+",le="(0.1024|\+Inf)"\} (\d+)`)

// slowTrips returns how many round trips between members had taken more than 0.1 s by a round.
func (rec *recorder) slowTrips(round int) int {
	slow := 0
	for _, s := range rec.sofar()[round] {
		for _, m := range tripBucket.FindAllStringSubmatch(s.Body, -1) {
			n, err := strconv.Atoi(m[2])
			etcdtest.OK(rec.rig, err)
			if m[1] != "+Inf" {
				n = -n
			}
			slow += n
		}
	}
	return slow
}
