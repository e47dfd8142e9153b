package collector

import (
	"context"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// scenario is a state of a cluster. The expected scrape is the file with its
// name in testdata.
type scenario struct {
	name   string
	views  []fleet.View
	probes *Probes // nil for none

	storage *store.Stats // nil for none
}

func scenarios() []scenario {
	list := []cluster.ListedMember{m1, m2, m3}
	storage := store.Stats{
		Up: true, Written: map[string]uint64{"point": 400, "event": 3}, Dropped: map[string]uint64{"point": 0, "event": 0},
		Errors: 2, Queue: 0.25, Used: 1 << 20, Free: 1 << 30,
	}
	return []scenario{
		{"healthy", viewsOf(observed("prod", list, served(m1), served(m2), fromOldEtcd(served(m3))).withHistory().withDigest().withAdvertised()), someProbes(), &storage},
		{"one_refusing", viewsOf(observed("prod", list, served(m1), served(m2), served(m3)).withRefusal()), nil, nil},
		{"one_killed", viewsOf(observed("prod", list, served(m1), served(m2), gone(m3))), nil, nil},
		{"quorum_lost", viewsOf(observed("prod", list, leaderless(m1), gone(m2), failed(m3, cluster.ReasonTimeout, 5*time.Second))), nil, nil},
		{"unreachable", viewsOf(observed("prod", list, gone(m1), gone(m2), failed(m3, cluster.ReasonDNS, time.Millisecond))), nil, nil},
		{"hostile", viewsOf(hostile()), nil, nil},
		{"two_clusters", viewsOf(
			observed("west", list, served(m1), served(m2), served(m3)).found(false, map[string]string{"env": "prod", "team": "db"}),
			observed("east", list, served(m1), served(m2), fromAnotherCluster(served(m3))).found(true, map[string]string{"env": "test\"\xff"}),
		), nil, nil},
	}
}

// found returns a cluster with labels whose endpoints were discovered in a
// file.
func (v view) found(ok bool, labels map[string]string) view {
	v.Labels, v.Discovery = labels, &fleet.Discovery{Source: "file", OK: ok, Endpoints: 3}
	return v
}

func someProbes() *Probes {
	p := NewProbes()
	for _, took := range []time.Duration{time.Millisecond, 2 * time.Millisecond, 30 * time.Millisecond, 400 * time.Millisecond} {
		p.Record("prod", "m1", "read_linearizable", took, probeLimit, "")
	}
	p.Record("prod", "m2", "read_serializable", 300*time.Microsecond, probeLimit, "")
	p.Record("prod", "m2", "read_serializable", 0, probeLimit, cluster.ReasonUnreachable)
	return p
}

// fromOldEtcd removes the quota, which old versions do not report.
func fromOldEtcd(a answer) answer {
	return a.status(func(st *cluster.Status) {
		st.Version, st.StorageVersion = "3.5.37", ""
		st.Quota, st.DowngradeEnabled = cluster.Opt[float64]{}, cluster.Opt[bool]{}
	})
}

func fromAnotherCluster(a answer) answer {
	a.Last.Cluster, a.Read.From.Cluster = 0xbad, 0xbad
	return a.status(func(st *cluster.Status) { st.ClusterID = 0xbad })
}

// TestExpositionMatchesGoldenFiles compares what an HTTP client gets, byte for byte.
func TestExpositionMatchesGoldenFiles(t *testing.T) {
	for _, sc := range scenarios() {
		t.Run(sc.name, func(t *testing.T) {
			golden.Check(t, filepath.Join("testdata", sc.name+".prom"), withoutVolatile(sc.scrape(t)))
		})
	}
}

func TestEveryGoldenFileIsCompared(t *testing.T) {
	files, err := filepath.Glob("testdata/*.prom")
	if err != nil {
		t.Fatal(err)
	}
	if len(files) != len(scenarios()) {
		t.Errorf("there are %d scenarios and %d files: %v", len(scenarios()), len(files), files)
	}
	for _, sc := range scenarios() {
		if !slices.Contains(files, filepath.Join("testdata", sc.name+".prom")) {
			t.Errorf("%s has no file", sc.name)
		}
	}
}

// scrape returns what an exporter with all collectors on shows for this state.
func (sc scenario) scrape(t *testing.T) string {
	t.Helper()
	resp, body := get(t, sc.handler(t), nil)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("status %s: %s", resp.Status, body)
	}
	return body
}

func (sc scenario) exporter(t *testing.T) *Exporter {
	t.Helper()
	on := map[string]bool{}
	for _, i := range Infos() {
		on[i.Name] = true
	}
	e, err := New(Options{Collectors: on, Probes: sc.probes, Logger: slog.New(slog.NewTextHandler(failing{t}, nil))})
	if err != nil {
		t.Fatal(err)
	}
	e.Reloaded(true, roundStart)
	if sc.storage != nil {
		e.ShowStorage(func() store.Stats { return *sc.storage })
		e.ShowRemedies(func() []Remedy {
			return []Remedy{{Cluster: "prod", Policy: "fragmentation"}, {Cluster: "prod", Policy: "nospace", Held: true, Failed: true, Results: map[string]int{"failed": 1, "helped": 0}}}
		})
		e.ShowLog(func() uint64 { return 7 })
		e.ShowLocks(func() map[string]bool { return map[string]bool{"prod": false} })
	}
	return e
}

// failing is the log of an exporter that must not log anything.
type failing struct{ t *testing.T }

func (f failing) Write(line []byte) (int, error) {
	f.t.Errorf("the exporter logged: %s", strings.ReplaceAll(string(line), `\n`, "\n"))
	return len(line), nil
}

func (sc scenario) handler(t *testing.T) http.Handler {
	t.Helper()
	return sc.exporter(t).Handler(HandlerOptions{Source: func(context.Context) []fleet.View { return sc.views }})
}

// get sends a request to the handler through an HTTP server.
func get(t *testing.T, h http.Handler, header http.Header) (*http.Response, string) {
	t.Helper()
	srv := httptest.NewServer(h)
	defer srv.Close()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, srv.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(req.Header, header)
	resp, err := srv.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp, string(body)
}

// isVolatile reports whether a family differs from run to run or between Go
// releases: those of client_golang's own collectors, build information, and
// collector durations. All others are compared.
func isVolatile(family string) bool {
	return strings.HasPrefix(family, "go_") || strings.HasPrefix(family, "process_") ||
		family == buildInfo.name || family == collectorDuration.name
}

// withoutVolatile returns the exposition without volatile families.
func withoutVolatile(text string) string {
	var kept strings.Builder
	skip := false
	for l := range strings.Lines(text) {
		if name, ok := strings.CutPrefix(l, "# HELP "); ok {
			name, _, _ = strings.Cut(name, " ")
			skip = isVolatile(name)
		}
		if !skip {
			kept.WriteString(l)
		}
	}
	return kept.String()
}
