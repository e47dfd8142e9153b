package faulttest

import (
	"context"
	"errors"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/tests/drill"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// exporterBinary is where buildExporter puts the exporter, once for all tests.
var exporterBinary string

var buildExporter = sync.OnceValue(func() error {
	return buildtest.Compile(context.Background(), buildtest.Exporter, exporterBinary)
})

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(withExporter(m))
}

func withExporter(m *testing.M) int {
	dir, err := os.MkdirTemp("", "etcd-monitor-faults")
	if err != nil {
		panic(err)
	}
	defer func() { _ = errors.Join(os.RemoveAll(dir), drill.Cleanup()) }()
	if os.Getenv("ETCD_MONITOR_FAULTS") == "" { // the quick ones run all at once
		_ = flag.Lookup("test.parallel").Value.Set("7")
	}
	exporterBinary = filepath.Join(dir, "etcd-monitor")
	return m.Run()
}

// rig is a cluster with the same monitoring as in production.
type rig struct {
	*testing.T
	*etcdtest.Cluster

	ctx       context.Context
	prom      *prometheus
	exporters []*exporter
	seen      *watch

	recording bool        // there is a recorder in place of Prometheus
	lost      atomic.Bool // service discovery returns no targets
	undo      func()      // left by a fault for its repair
}

// exporter is a running etcd-monitor.
type exporter struct {
	address string
	cmd     *exec.Cmd
}

func (e *exporter) kill() error {
	err := e.cmd.Process.Kill()
	_ = e.cmd.Wait()
	return err
}

// startExporter runs etcd-monitor at the address, with the given flags.
func startExporter(t testing.TB, address string, flags ...string) *exporter {
	t.Helper()
	return startExporterOfDefault(t, address, append([]string{"--cluster.name=c1"}, flags...)...)
}

// startExporterOfDefault is like startExporter, but gives the cluster no name.
func startExporterOfDefault(t testing.TB, address string, flags ...string) *exporter {
	t.Helper()
	suite.Starts(t, "etcd-monitor")
	etcdtest.OK(t, buildExporter())

	e := &exporter{address: address}
	args := append([]string{"--web.listen-address=" + e.address, "--log.level=warn"}, flags...)
	e.cmd = exec.Command(exporterBinary, args...)
	log, err := os.Create(filepath.Join(t.TempDir(), "exporter.log"))
	if err != nil {
		t.Fatal(err)
	}
	e.cmd.Stdout, e.cmd.Stderr = log, log
	etcdtest.OK(t, etcdtest.StartCommand(e.cmd))
	t.Cleanup(func() {
		_ = e.kill()
		_ = log.Close()
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("exporter: %s", text)
		}
	})
	return e
}

// newRig starts everything that a scenario needs.
func newRig(t *testing.T, s *scenario) *rig {
	t.Helper()
	r := &rig{T: t, ctx: t.Context()}
	flags := []string{"--metrics-interval=" + interval.String(), "--config.file=" + remedies(t)}

	// In shortened rules, the 99th percentile is the slowest probe. The quick faults share the machine,
	// and none of them is about latency. make faults keeps the default.
	if os.Getenv("ETCD_MONITOR_FAULTS") == "" {
		flags = append(flags, "--max-latency-ms=1000")
	}
	r.start(s, flags...)

	var addresses []string
	for _, e := range r.exporters {
		addresses = append(addresses, e.address)
	}
	r.prom = startPrometheus(t, addresses, &r.lost)
	r.seen = r.prom.watch()
	return r
}

// start starts the cluster and its exporters, which get the common flags besides their own.
func (r *rig) start(s *scenario, common ...string) {
	r.Helper()
	options := s.cluster
	if s.before != nil {
		s.before(r, &options)
	}
	r.Cluster = etcdtest.New(r.T, options)
	r.leader()

	each := [][]string{{r.allEndpoints()}}
	if s.exporters != nil {
		each = s.exporters(r)
	}
	for _, flags := range each {
		r.exporters = append(r.exporters, startExporter(r.T, freeport.For(r.T), slices.Concat(common, flags)...))
	}
}

// allEndpoints returns the exporter's flag for all members.
func (r *rig) allEndpoints() string { return "--endpoints=" + strings.Join(r.Endpoints(), ",") }

// underLoad writes as fast as it can until stop is called. A recording has a load of its own, or is idle.
func (r *rig) underLoad(size int) (stop func() int) {
	if r.recording {
		return func() int { return 0 }
	}
	return r.StartWriters(r, 4, size)
}

// leader returns the index of the leader.
func (r *rig) leader() int {
	r.Helper()
	i, err := r.WaitLeader(r.ctx)
	etcdtest.OK(r, err)
	return i
}

// follower returns the index of a follower.
func (r *rig) follower() int { return (r.leader() + 1) % len(r.Members()) }

// watch records when alerts become pending and start to fire.
type watch struct {
	mu    sync.Mutex
	since time.Time // time of the fault
	when  map[string]moments
	now   map[string]string // state by name, at the last check
	first []string          // the descriptions of the exporter's alerts that fired first
	began time.Time         // when the earliest of them did

	sent map[string]alert // by name, as each began to fire

	firstNames []string      // of those alerts
	unsent     time.Duration // see scenario
}

// moments are times since the fault; zero means never.
type moments struct{ pending, firing time.Duration }

func (p *prometheus) watch() *watch {
	w := &watch{since: time.Now(), when: map[string]moments{}, sent: map[string]alert{}}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(time.Second / 2)
		defer tick.Stop()
		for {
			if list, err := p.alerts(ctx); err == nil {
				w.note(list)
			}
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
		}
	})
	p.t.Cleanup(func() { cancel(); wg.Wait() })
	return w
}

func (w *watch) note(list []alert) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = map[string]string{}
	for _, a := range list {
		name := a.name()
		m := w.when[name]
		after := max(time.Since(w.since), time.Millisecond)
		if m.pending == 0 {
			m.pending = after
		}
		if a.State == "firing" && m.firing == 0 {
			m.firing = after
			w.sent[name] = a
			w.noteFirst(a)
		} else if a.State == "firing" && after <= w.unsent && slices.Contains(w.firstNames, name) {
			w.first = slices.Compact(append(w.first, a.Annotations["description"]))
		}
		w.when[name] = m
		if w.now[name] != "firing" {
			w.now[name] = a.State
		}
	}
}

// noteFirst keeps the alerts of one round of evaluations, in which the order of groups is chance. The caller holds mu.
func (w *watch) noteFirst(a alert) {
	if a.Labels["origin"] != "exporter" || a.Labels["severity"] == "none" || a.Labels["severity"] == "info" {
		return
	}
	if w.first == nil {
		w.began = time.Now()
	}
	if time.Since(w.began) <= interval {
		w.first, w.firstNames = append(w.first, a.Annotations["description"]), append(w.firstNames, a.name())
	}
}

// start forgets everything before the fault, which begins now.
func (w *watch) start(unsent time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.since, w.when, w.first, w.firstNames, w.unsent = time.Now(), map[string]moments{}, nil, nil, unsent
}

// fired returns the alerts that have fired since start, by name.
func (w *watch) fired() map[string]moments {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := maps.Clone(w.when)
	maps.DeleteFunc(out, func(_ string, m moments) bool { return m.firing == 0 })
	return out
}

// pages returns the critical ones among these alerts, which must have fired.
func (w *watch) pages(names []string) (pages []alert) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range names {
		if strings.HasSuffix(name, "/critical") {
			pages = append(pages, w.sent[name])
		}
	}
	return pages
}

// active returns the names of all pending and firing alerts, except those in
// always, and those in hiccups that do not fire.
func (w *watch) active() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var names []string
	for name, state := range w.now {
		if !slices.Contains(always, name) && (state == "firing" || !slices.Contains(hiccups, name)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// hiccups lists alerts that one slow moment of the machine keeps pending for minutes, because they have few samples.
// That reaches nobody. If they fire, they are false alarms like any other.
var hiccups = []string{"EtcdPeerRoundTripSlow/warning", "EtcdServerPeerRoundTripSlow/warning"}

// always lists alerts that may fire at any time and are never sent to anyone: the
// watchdog, and those that only inhibit others.
var always = []string{"EtcdMonitorWatchdog/none", "EtcdMonitorDown/none", "EtcdFaultKnown/none", "EtcdServerFaultKnown/none"}
