package app

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// sweepRow is one kind of request that serve or diagnose makes.
type sweepRow struct {
	// kind is the name under which the fakes record the request. Connections, which have no
	// such name, are in parentheses.
	kind string
	// sites are the places in the source that make it; see TestSweepCoversEveryRequestInSource.
	sites []string
	// setUp returns the configuration that causes the request.
	setUp func(l *sweepLab) string
	// act causes the request if the schedule does not. Its result is the face "answer".
	act func(l *sweepLab) string
	// told is what the request reveals. It must show without a fault, and never with one.
	told   sweepTexts
	faults []sweepFault
}

func (r sweepRow) cases() []sweepFault { return append([]sweepFault{{name: "no fault"}}, r.faults...) }

func (r sweepRow) nameOf(f sweepFault) string {
	return strings.ReplaceAll(r.kind, "/", ".") + "/" + f.name
}

// sweepFault is one way in which a request fails.
type sweepFault struct {
	name  string
	slow  bool // it takes a timeout to notice
	apply func(l *sweepLab)
	named sweepTexts // must all show
}

// sweepTexts has a regular expression for some of the faces: log, metrics, page, api, diagnose
// and answer.
type sweepTexts map[string]string

// TestSweep makes each kind of request to etcd fail in each way that the fakes know. Some face must
// name the failure, and none may show what only the request could have revealed.
func TestSweep(t *testing.T) {
	t.Parallel()
	for _, row := range sweepEtcdRows() {
		for _, f := range row.cases() {
			t.Run(row.nameOf(f), func(t *testing.T) {
				simulated.Run(t, func(t *testing.T) { sweepOnce(t, row, f) })
			})
		}
	}
}

// TestSweepFailedNonEtcdRequestsAreReported repeats TestSweep for servers other than etcd. Their clients use
// real sockets, so the test runs in real time.
func TestSweepFailedNonEtcdRequestsAreReported(t *testing.T) {
	suite.Integration(t)
	sweepDNS(t)
	var all sync.WaitGroup
	turns := make(chan struct{}, 8)
	run := func(row sweepRow, f sweepFault) {
		all.Go(func() {
			if !f.slow { // the others only wait
				turns <- struct{}{}
				defer func() { <-turns }()
			}
			t.Run(row.nameOf(f), func(t *testing.T) { sweepOnce(t, row, f) })
		})
	}

	for _, row := range sweepOtherRows() {
		for _, f := range row.cases() {
			run(row, f)
		}
	}
	all.Wait()
}

func sweepOnce(t *testing.T, row sweepRow, f sweepFault) {
	l := newSweepLab(t, row, f)
	if f.apply == nil {
		l.await(row.told)
		if !strings.HasPrefix(row.kind, "(") && !slices.Contains(l.recorded(), row.kind) {
			t.Errorf("the request was never made, only %q", l.recorded())
		}
	} else {
		shown := l.await(f.named)
		for face, text := range row.told {
			if shown[face] == "" {
				shown[face] = l.face(face)
			}
			if found := regexp.MustCompile(text).FindString(shown[face]); found != "" {
				t.Errorf("%s shows %q, although the request has failed", face, found)
			}
		}
	}

	l.stop()
	rows := sweepRows()
	for _, kind := range l.recorded() {
		hasRow := slices.ContainsFunc(rows, func(r sweepRow) bool { return r.kind == kind })
		ofBenchmark := strings.Contains(kind, " /benchmark-test/") || kind == "KV/DeleteRange" // see sweptElsewhere
		if !hasRow && !ofBenchmark {
			t.Errorf("the request %q needs a row in sweepRows", kind)
		}
	}
}

// sweepLab is one exporter with fakes of its own.
type sweepLab struct {
	t    *testing.T
	row  sweepRow
	dir  string
	etcd *fake.Cluster
	web  *httptest.Server // every server that speaks HTTP

	// These are set before the exporter starts.
	routes   map[string]http.HandlerFunc // of web, by path
	script   fake.Script                 // of all members
	rpcFault *fake.Fault
	webFault http.HandlerFunc
	etcdKeys string            // the section etcd of the configuration
	failing  bool              // there will be a fault
	port     *fake.Server      // whose connections a fault breaks; nil for those of the members
	alter    func(*Options)    // may be nil
	key      *ecdsa.PrivateKey // of the provider of logins

	app  *App
	url  string
	stop func()

	compared *string // the error of the comparison of hashes; nil before it

	mu   sync.Mutex // guards the fields below
	log  strings.Builder
	seen map[string]bool
}

func newSweepLab(t *testing.T, row sweepRow, f sweepFault) *sweepLab {
	l := &sweepLab{
		t: t, row: row, dir: t.TempDir(), etcd: fake.New(t, 3), failing: f.apply != nil,
		routes: map[string]http.HandlerFunc{}, seen: map[string]bool{},
	}
	listener, err := simulated.Listen(t, "127.0.0.1:0")
	etcdtest.OK(t, err)
	l.web = &httptest.Server{Listener: listener, Config: &http.Server{Handler: l, ReadHeaderTimeout: time.Minute}}
	l.web.Start()
	t.Cleanup(func() {
		l.web.CloseClientConnections()
		l.web.Close()
	})
	l.etcd.SetMetricsText(sweepMetrics("0"))
	l.etcdKeys = "endpoints: [" + strings.Join(l.etcd.Endpoints(), ", ") + "]"

	text := ""
	if row.setUp != nil {
		text = row.setUp(l)
	}
	path := l.file("config.yml", fmt.Sprintf("etcd: {%s}\n%s\n", l.etcdKeys, text))
	file, _, err := config.Load(path, config.Overrides{LookupEnv: func(string) (string, bool) { return "", false }})
	etcdtest.OK(t, err)

	if f.apply != nil {
		f.apply(l)
	}
	l.script.Fault = l.faultOf
	for _, s := range l.etcd.Servers() {
		s.SetScript(l.script)
	}
	l.start(file, f.slow)
	return l
}

func sweepMetrics(id string) string {
	return "# TYPE etcd_server_id gauge\n" + `etcd_server_id{server_id="` + id + `"} 1` + "\netcd_debugging_mvcc_watcher_total 7\n"
}

// start runs the exporter. On simulated time, it has the default timeouts and intervals.
// On the real clock, etcd never fails, so its timeouts are long.
func (l *sweepLab) start(file *config.File, slow bool) {
	o := Options{
		Settings: SettingsOf(file, map[string]bool{"digest": true}), File: file,
		Storage: file.Storage(), API: file.API(), Identity: file.Identity(), Alertmanagers: file.Alertmanagers(),
		Collectors: map[string]bool{"hash": true}, Web: httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}},
		Logger: slog.New(slog.NewTextHandler(l, nil)),
	}
	onNetwork(l.t, &o)
	if simulated.Network(l.t) == nil {
		o.LocalTimeout, o.LinearizableTimeout = 8*time.Second, 8*time.Second
		o.Watch.MetricsInterval, o.Watch.Probe.Samples = 400*time.Millisecond, 1
		if slow {
			o.API.Timeout, o.Watch.MetricsInterval = 7*time.Second, 2*time.Second
		}
	}
	if l.alter != nil {
		l.alter(&o)
	}

	var err error
	l.app, err = New(o)
	etcdtest.OK(l.t, err)
	l.url = "http://" + l.app.Addrs()[0].String()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- l.app.Run(ctx) }()
	l.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			l.t.Errorf("Run: %v", err)
		}
	})
	l.t.Cleanup(l.stop)
}

func (l *sweepLab) file(name, text string) string {
	path := filepath.Join(l.dir, name)
	etcdtest.OK(l.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// record notes a request, and reports whether it is the one that the row is about.
func (l *sweepLab) record(kind string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seen[kind] = true
	return kind == l.row.kind
}

func (l *sweepLab) recorded() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(maps.Keys(l.seen))
}

func (l *sweepLab) faultOf(kind string) *fake.Fault {
	if l.record(kind) {
		return l.rpcFault
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (l *sweepLab) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path, _, _ := strings.Cut(r.URL.Path, "/job/") // the labels of a push follow
	switch chosen := l.record(path); {
	case chosen && l.webFault != nil:
		l.webFault(w, r)
	case l.routes[path] != nil:
		l.routes[path](w, r)
	default:
		http.NotFound(w, r)
	}
}

// Write receives the log.
func (l *sweepLab) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.log.Write(p)
}

// face returns what one face shows now.
func (l *sweepLab) face(name string) string {
	switch name {
	case "log":
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.log.String()
	case "answer":
		return l.row.act(l)
	case "diagnose":
		var text strings.Builder
		etcdtest.OK(l.t, diagnose.Write(&text, "text", false, l.report()))
		return text.String()
	}

	path, ok := map[string]string{"metrics": "/metrics", "page": "/clusters/default", "api": "/api/v1/cluster/status"}[name]
	if !ok {
		l.t.Fatalf("there is no face %s", name)
	}
	return l.get(path)
}

// report is what diagnose makes of the cluster.
func (l *sweepLab) report() diagnose.Report {
	return diagnose.New(diagnose.Input{View: l.app.fleet.Latest()[0], Config: l.app.fleet.Configs()[0], Now: time.Now()})
}

// get returns the status and the body of a response. Headers are pairs of name and value.
func (l *sweepLab) get(path string, headers ...string) string {
	text, _ := l.request(path, headers...)
	return text
}

func (l *sweepLab) request(path string, headers ...string) (string, http.Header) {
	req, err := http.NewRequestWithContext(l.t.Context(), http.MethodGet, l.url+path, nil)
	etcdtest.OK(l.t, err)
	for pair := range slices.Chunk(headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}

	resp, err := send(l.t, req)
	etcdtest.OK(l.t, err)
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	etcdtest.OK(l.t, err)
	return fmt.Sprintf("%d %s", resp.StatusCode, body), resp.Header
}

// await waits until each face shows its text, and returns what they showed. The answer comes
// first, as it may cause the request.
func (l *sweepLab) await(texts sweepTexts) map[string]string {
	l.t.Helper()
	shown := map[string]string{}
	faces := slices.Sorted(maps.Keys(texts))
	deadline := time.Now().Add(time.Minute)
	pause := 200 * time.Millisecond
	if simulated.Network(l.t) != nil { // Waiting is free, but each look costs CPU time.
		pause = 2 * time.Second
		time.Sleep(pause)
	}

	for _, face := range faces {
		want := regexp.MustCompile(texts[face])
		for shown[face] = l.face(face); !want.MatchString(shown[face]); shown[face] = l.face(face) {
			if time.Now().After(deadline) {
				text := regexp.MustCompile(`(?m)^(#|go_|process_|.*_bucket\{).*\n`).ReplaceAllString(shown[face], "")
				l.t.Fatalf("%s does not show %s:\n%s", face, want, text)
			}
			time.Sleep(pause)
		}
	}
	return shown
}

// sweepBlind returns how every face shows a blind spot. The reason may be a regular expression.
func sweepBlind(subject, reason string) sweepTexts {
	reason = "(" + reason + ")"
	return sweepTexts{
		"log":      `msg="not checked" .*subject=` + subject + ` .*reason=` + reason + ` err="?[\w/]`,
		"metrics":  `etcd_monitor_cluster_blind_spot\{cluster="default",subject="` + subject + `",member="[^"]*",reason="` + reason + `"\} 1`,
		"api":      `"subject": ?"` + subject + `",[^}]*"reason": ?"` + reason + `",[^}]*"error": ?"[\w/]`,
		"page":     `(?s)>Not checked<.*: ` + reason + `: [\w/]`,
		"diagnose": `(?s)NOT CHECKED\n.*: ` + reason + `: [\w/]`,
	}
}
