package api

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// connection is a response that supports streams.
type connection struct{ *httptest.ResponseRecorder }

func (connection) SetWriteDeadline(time.Time) error { return nil }

// FuzzRequest tests that any path, parameters and headers get a valid response, without an
// internal error or a repeated header.
func FuzzRequest(f *testing.F) {
	events := store.NewEvents(0, time.Now(), nil)
	events.Add(store.Event{Type: store.MemberDown, Severity: store.Info, Cluster: "prod", Message: "x"})
	o := options(f, &stub{views: []fleet.View{seen("prod"), seen("lab")}, metrics: io.NopCloser(strings.NewReader(""))})
	o.Events, o.Dashboards = events, true
	h, err := httpserver.New(httpserver.Options{
		ListenAddresses: []string{"127.0.0.1:0"}, Wrap: UniformErrors(o.Prefix, o.Logger),
	}, New(o), o.Logger)
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(h.Close)
	for _, seed := range [][2]string{
		{"/api/v1/events?type=member_up,member_down&limit=1&since=1e9&until=2026-01-31T12:00:00Z&q=x&severity=info&format=csv", ""},
		{"/api/v1/events/stream?after=1&cluster=prod", "18446744073709551615"},
		{"/api/v1/events/stream", "-1"},
		{"/api/v1/events/stream", "1\r\nx: y"},
		{"/api/v1/metrics/history?from=NaN&to=1e300&step=1ns&metric=a,b&format=csv", ""},
		{"/api/v1/metrics/history?last=1h&step=0", ""},
		{"/api/v1/clusters/prod/cluster/members/ffffffffffffffff", ""},
		{"/clusters/prod?from=0001-01-01T00:00:00Z&to=9999-12-31T23:59:59Z", ""},
		{"/clusters/prod/history?last=2562047h47m16s", ""},
		{"/clusters/%2e%2e/live?last=-1h", ""},
		{"/runbooks/..%2F..%2Fgo.mod", ""},
		{"/static/%00", ""},
		{"/probe?target=http://169.254.169.254&target=x", "NaN"},
		{"/proxy?cluster=prod&member=0x1", "1e300"},
		{"/proxy?cluster=prod&member=1", "0"},
		{"/?q=" + strings.Repeat("a=b+", 300), ""},
		{"/api/v1/alerts?%zz=%", "ä"},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, target, header string) {
		if len(target) == 0 || target[0] != '/' || strings.ContainsFunc(target, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
			return // net/http rejects everything else
		}
		r, err := http.NewRequest(http.MethodGet, "http://localhost"+target, http.NoBody)
		if err != nil {
			return
		}
		// Streams end only when their client disconnects.
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		r, w := r.WithContext(ctx), connection{httptest.NewRecorder()}
		r.RemoteAddr = there
		for _, name := range []string{"Last-Event-ID", "X-Request-ID", "If-None-Match", "Origin", "Accept", "Accept-Encoding", "X-Prometheus-Scrape-Timeout-Seconds"} {
			r.Header.Set(name, header)
		}
		h.ServeHTTP(w, r)
		if w.Code == http.StatusInternalServerError {
			t.Errorf("%s with %q: %d %s", target, header, w.Code, w.Body)
		}
		if strings.HasPrefix(w.Header().Get("Content-Type"), "application/json") && !json.Valid(w.Body.Bytes()) && w.Header().Get("Content-Encoding") == "" {
			t.Errorf("%s with %q does not return JSON: %s", target, header, w.Body)
		}
		for name, values := range w.Header() {
			if strings.ContainsAny(strings.Join(values, ""), "\r\n") {
				t.Errorf("%s with %q sets %s to %q", target, header, name, values)
			}
		}
	})
}

// FuzzBody tests that every JSON parser interprets an accepted body in the same way.
func FuzzBody(f *testing.F) {
	for _, body := range []string{
		`{"cluster":"a","operations":10}`, `{"operations":1,"Operations":2}`, `{"wait":true,"\u0077ait":false}`, `{"cluster":"a"} {}`, `{"cluster":"\ud800"}`,
		`null`, `[]`, ``, "\xef\xbb\xbf{}", strings.Repeat(`{"a":`, 5000), `{"operations":1e999}`, `{"ſ":1}`, `{"cluster":"a","cluſter":"b"}`,
	} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		var b benchmarkRequest
		if strictJSON(body, &b) != nil {
			return
		}
		var all map[string]any
		if err := json.Unmarshal(body, &all); err != nil {
			t.Fatalf("%q is accepted: %v", body, err)
		}
		if cluster, ok := all["cluster"]; ok && cluster != nil && cluster != b.Cluster {
			t.Errorf("%q has the cluster %q here, but %v as a map", body, b.Cluster, cluster)
		}
		if wait, ok := all["wait"]; ok && wait != nil && wait != b.Wait {
			t.Errorf("%q has wait %v here, but %v as a map", body, b.Wait, wait)
		}
	})
}

// FuzzTable tests that no value from etcd breaks out of its cell, or becomes a formula in a
// spreadsheet.
func FuzzTable(f *testing.F) {
	for _, cell := range []string{"=cmd()", "+1", "-1", "@x", "\t=1", "\r=1", "a,b", "a\"b\n=1", "", "ä"} {
		f.Add(cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		answer, err := encodeCSV([][]string{{"head", "x"}, {cell, "x"}})
		if err != nil {
			t.Fatal(err)
		}
		rows, err := csv.NewReader(strings.NewReader(string(answer.body))).ReadAll()
		if err != nil || len(rows) != 2 || len(rows[1]) != 2 {
			t.Fatalf("%q: %q, %v", cell, rows, err)
		}
		if got := rows[1][0]; got != "" && !isNumber(got) && strings.ContainsRune("=+-@\t\r", rune(got[0])) {
			t.Errorf("%q is %q", cell, got)
		}
	})
}

func isNumber(s string) bool {
	_, err := strconv.ParseFloat(s, 64)
	return err == nil
}
