package prometheus

import (
	"bytes"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// past returns the metrics of a cluster from two exporters over two hours, with a
// sample every 15 s, in the OpenMetrics format. The second exporter cannot reach
// member two. Sizes grow by 1 with each sample.
func past(from time.Time) string {
	var b strings.Builder
	series := func(name, labels string, value func(i int) float64) {
		fmt.Fprintf(&b, "# TYPE %s gauge\n", name)
		for _, exporter := range []string{"a", "b"} {
			for member := range strings.SplitSeq(labels, ";") {
				for i := range 480 {
					v := value(i)
					if exporter == "b" && strings.Contains(member, `"two"`) && name == "etcd_monitor_member_up" {
						v = 0
					}
					fmt.Fprintf(&b, "%s{cluster=\"east\",instance=%q%s} %g %d\n", name, exporter, member, v, from.Unix()+int64(15*i))
				}
			}
		}
	}
	const members = `,member="one";,member="two"`
	one := func(int) float64 { return 1 }
	series("etcd_monitor_member_info", `,member="one",member_id="a1";,member="two",member_id="8e9e05c52164694d"`, one)
	series("etcd_monitor_cluster_up", "", one)
	series("etcd_monitor_member_up", members, one)
	series("etcd_monitor_member_db_size_bytes", members, func(i int) float64 { return float64(1000 + i) })
	series("etcd_monitor_member_rtt_seconds", members, func(i int) float64 { return 0.001 * float64(1+i%4) })

	// Another cluster is scraped every two minutes, for ten minutes.
	for i := range 6 {
		fmt.Fprintf(&b, "etcd_monitor_cluster_has_quorum{cluster=\"seldom\"} 1 %d\n", from.Unix()+int64(120*i+7))
	}

	// Two sites have a cluster of the same name, with a member of the same name.
	for i, site := range []string{`pa"ris`, "rome"} {
		labels := fmt.Sprintf(`etcd="main",cluster=%q,member="one"`, site)
		fmt.Fprintf(&b, "etcd_monitor_member_info{%s,member_id=\"%d\"} 1 %d\n", labels, i+1, from.Unix()+7)
		fmt.Fprintf(&b, "etcd_monitor_member_db_size_bytes{%s} %d %d\n", labels, 100*(i+1), from.Unix()+7)
	}
	b.WriteString("# EOF\n")
	return b.String()
}

// TestReaderLoadsHistoryFromRealPrometheus queries a real Prometheus.
func TestReaderLoadsHistoryFromRealPrometheus(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	dir := t.TempDir()
	from := time.Now().Add(-4 * time.Hour).Truncate(time.Hour)
	text := filepath.Join(dir, "past")
	if err := os.WriteFile(text, []byte(past(from)), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "tsdb", "create-blocks-from", "openmetrics", text, dir+"/data").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := os.WriteFile(dir+"/prometheus.yml", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	address := freeport.For(t)
	server := exec.Command(buildtest.Tool(t, "prometheus"), "--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir+"/data", "--web.listen-address="+address)
	var log bytes.Buffer
	server.Stderr = &log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = server.Process.Kill()
		_ = server.Wait()
		if t.Failed() {
			t.Log(log.String())
		}
	}()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		if r, err := http.Get("http://" + address + "/-/ready"); err == nil {
			_ = r.Body.Close()
			if r.StatusCode == http.StatusOK {
				break
			}
		}
		if time.Now().After(end) {
			t.Fatal("Prometheus is not ready within a minute")
		}
	}

	reader, err := New(config.Prometheus{URL: "http://" + address}, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for aggregate, want := range map[store.Aggregate][2]float64{ // size and round trip of the step from 20 to 40 minutes
		store.Avg: {1119.5, 2500}, store.Min: {1080, 1000}, store.Max: {1159, 4000}, store.Last: {1159, 4000}, store.P95: {1155, 4000}, store.Worst: {1159, 4000},
	} {
		got, err := reader.Past(t.Context(), store.Span{Cluster: "east", From: from, To: from.Add(2 * time.Hour), Step: 20 * time.Minute, Aggregate: aggregate})
		if err != nil {
			t.Fatal(err)
		}
		if got.Partial {
			t.Errorf("%s: partial", aggregate)
		}
		if got.Labels[0x8e9e05c52164694d] != "two" || got.Labels[0xa1] != "one" || got.Source != "prometheus" {
			t.Errorf("%s: %v from %s", aggregate, got.Labels, got.Source)
		}
		found := false
		for _, r := range got.Rows {
			if r.Member != 0x8e9e05c52164694d || !r.At.Equal(from.Add(20*time.Minute)) {
				continue
			}
			found = true
			size, rtt := r.Sum(store.Size).Mean(), r.Sum(store.RTT).Mean()
			if math.Abs(size-want[0]) > 0.01 || math.Abs(rtt-want[1]) > 0.01 {
				t.Errorf("%s: size %g, round trip %g, want %v", aggregate, size, rtt, want)
			}
			if r.Sum(store.Up).Last != 1 {
				t.Errorf("%s: the exporter that is cut off takes precedence", aggregate)
			}
		}
		if !found || len(got.Rows) != 3*6 {
			t.Errorf("%s: %d rows, want 6 of the cluster and of each member", aggregate, len(got.Rows))
		}
	}
	none, err := reader.Past(t.Context(), store.Span{Cluster: `we"st`, From: from, To: time.Now(), Most: 100})
	if err != nil || len(none.Rows) > 0 {
		t.Errorf("for an unknown cluster: %v %v", none.Rows, err)
	}
	seldom, err := reader.Past(t.Context(), store.Span{Cluster: "seldom", From: from, To: from.Add(time.Hour), Step: time.Minute})
	if err != nil || len(seldom.Rows) != 12 {
		t.Errorf("six scrapes, two minutes apart, give %d rows of a minute, want 12: %v", len(seldom.Rows), err)
	}

	paris, err := New(config.Prometheus{URL: "http://" + address}, &config.Naming{
		Site:     promql.Site{ClusterLabel: "etcd", Keep: []string{"cluster", "team"}},
		LabelsOf: func(string) map[string]string { return map[string]string{"cluster": `pa"ris`, "env": "live"} },
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	own, err := paris.Past(t.Context(), store.Span{Cluster: "main", From: from, To: from.Add(time.Hour), Step: time.Hour, Aggregate: store.Max})
	if err != nil || len(own.Labels) != 1 || len(own.Rows) != 1 || own.Rows[0].Sum(store.Size).Last != 100 {
		t.Errorf("for one of two sites: %+v %v", own, err)
	}

	// A part of its storage that does not respond.
	if err := os.WriteFile(dir+"/prometheus.yml", []byte("remote_read: [{url: 'http://"+freeport.For(t)+"', read_recent: true}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := server.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		some, err := reader.Past(t.Context(), store.Span{Cluster: "east", From: from, To: from.Add(2 * time.Hour), Step: 20 * time.Minute})
		if err != nil || len(some.Rows) != 3*6 {
			t.Fatalf("%d rows, err %v", len(some.Rows), err)
		}
		if some.Partial {
			break
		}
		if time.Now().After(end) {
			t.Fatal("Prometheus could not read everything, but the history is not partial")
		}
	}
}

// TestTokenFileIsRereadForEachRequest: credentials are read again for each request, and errors include the
// server's message.
func TestTokenFileIsRereadForEachRequest(t *testing.T) {
	t.Parallel()
	token := filepath.Join(t.TempDir(), "token")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer new" || r.Header.Get("X-Scope-OrgID") != "team" {
			http.Error(w, "wrong user name or password", http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"status":"success","data":{"resultType":"matrix","result":[]}}`)
	}))
	defer server.Close()
	reader, err := New(config.Prometheus{URL: server.URL, TokenFile: token, Tenant: "team"}, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	span := store.Span{Cluster: "east", From: time.Now().Add(-time.Hour), To: time.Now(), Most: 100}
	for text, good := range map[string]bool{"old": false, "new\n": true} {
		if err := os.WriteFile(token, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := reader.Past(t.Context(), span); (err == nil) != good {
			t.Errorf("with the token %q: %v", text, err)
		}
	}
}

// TestReaderRejectsRedirectAndEndlessResponse: a token does not follow a redirect, and a response without an end is an
// error.
func TestReaderRejectsRedirectAndEndlessResponse(t *testing.T) {
	t.Parallel()
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("another host got the token %q", r.Header.Get("Authorization"))
	}))
	defer other.Close()
	for want, handler := range map[string]http.HandlerFunc{
		"another host": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, other.URL+r.URL.Path, http.StatusTemporaryRedirect)
		},
		"more than": func(w http.ResponseWriter, _ *http.Request) {
			for {
				if _, err := w.Write(make([]byte, 64<<10)); err != nil {
					return
				}
			}
		},
	} {
		server := httptest.NewServer(handler)
		reader, err := New(config.Prometheus{URL: server.URL, TokenFile: token}, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := reader.Past(t.Context(), store.Span{Cluster: "east", From: time.Now().Add(-time.Hour), To: time.Now(), Most: 100}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
		server.Close()
	}
}
