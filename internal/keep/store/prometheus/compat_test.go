package prometheus

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// replay returns a Reader for a server with these responses, and its log. The function gets the
// parameters of a query, and returns the status, what precedes the data in the response, what
// follows it, and whether there is data.
func replay(t *testing.T, answer func(r *http.Request) (code int, before, after string, found bool)) (*Reader, *bytes.Buffer) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		code, before, after, found := answer(r)
		result := ""
		if found {
			result = fmt.Sprintf(`{"metric":{},"values":[[%s,"1"]]}`, r.FormValue("end"))
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		_, _ = fmt.Fprintf(w, `{"status":"success",%s"data":{"resultType":"matrix","result":[%s]}%s}`, before, result, after)
	}))
	t.Cleanup(server.Close)
	log := &bytes.Buffer{}
	reader, err := New(config.Prometheus{URL: server.URL}, nil, slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	return reader, log
}

// TestReaderFlagsPartialResponses tests responses that lack data, in the form in which each server sends them.
func TestReaderFlagsPartialResponses(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		before, after string
		want          bool
	}{
		"Thanos, a store is down":         {"", `,"warnings":["store 10.0.0.7:10901: Unavailable"]`, true},
		"Thanos, complete":                {"", "", false},
		"Mimir, one of two tenants":       {"", `,"warnings":["tenant b: not found"],"infos":["PromQL info: a counter"]`, true},
		"Mimir, a remark on the query":    {"", `,"warnings":["PromQL warning: a bucket"],"infos":["PromQL info: a counter"]`, false},
		"VictoriaMetrics, a node is down": {`"isPartial":true,`, `,"stats":{"seriesFetched":"1","executionTimeMsec":3}`, true},
		"VictoriaMetrics, complete":       {`"isPartial":false,`, `,"stats":{"seriesFetched":"1","executionTimeMsec":3}`, false},
	} {
		for _, found := range []bool{true, false} {
			reader, log := replay(t, func(*http.Request) (int, string, string, bool) { return 200, tt.before, tt.after, found })
			for range 2 {
				past, err := reader.Past(t.Context(), store.Span{Cluster: "east", From: time.Now().Add(-time.Hour), To: time.Now(), Most: 10})
				if err != nil || past.Partial != tt.want || len(past.Rows) > 0 != found {
					t.Errorf("%s: partial %v, %d rows, err %v", name, past.Partial, len(past.Rows), err)
				}
			}
			if lines := strings.Count(log.String(), "level=WARN"); lines > 1 || lines == 1 != tt.want {
				t.Errorf("%s: logged %s", name, log)
			}
		}
	}
}

// TestReaderUsesDownsampledThanosData tests a Thanos that has points only every five minutes, or every hour.
func TestReaderUsesDownsampledThanosData(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for _, tt := range []struct {
		has, age, length, want time.Duration // want is the step of the result; 0 means that there is none
	}{
		{5 * time.Minute, 300 * day, 300 * day, 12 * time.Hour},
		{time.Hour, 300 * day, 300 * day, 12 * time.Hour},
		{5 * time.Minute, 300 * day, 10 * time.Hour, 10 * time.Minute},
		{time.Hour, 300 * day, 10 * time.Hour, 2 * time.Hour},
		{5 * time.Minute, 10 * time.Hour, 10 * time.Hour, 0}, // too young to be downsampled
	} {
		var narrow atomic.Int32
		reader, _ := replay(t, func(r *http.Request) (int, string, string, bool) {
			resolution, _ := model.ParseDuration(r.FormValue("max_source_resolution"))
			step, _ := model.ParseDuration(r.FormValue("step") + "s")
			if resolution > 0 && time.Duration(step) < 2*time.Duration(resolution) {
				narrow.Add(1)
			}
			return 200, "", "", time.Duration(resolution) >= tt.has
		})
		from := time.Now().Add(-tt.age)
		past, err := reader.Past(t.Context(), store.Span{Cluster: "east", From: from, To: from.Add(tt.length), Most: 600})
		if err != nil || len(past.Rows) > 0 != (tt.want > 0) || tt.want > 0 && past.Step != tt.want || narrow.Load() > 0 {
			t.Errorf("%+v: step %v, %d rows, %d windows without a point, err %v", tt, past.Step, len(past.Rows), narrow.Load(), err)
		}
	}
}

// TestReaderStopsSendingRejectedParameter tests a server that rejects what Prometheus does not have, as Google Cloud
// does.
func TestReaderStopsSendingRejectedParameter(t *testing.T) {
	t.Parallel()
	var rejected atomic.Int32
	reader, _ := replay(t, func(r *http.Request) (int, string, string, bool) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if r.FormValue("query") == "" {
			t.Errorf("a request without a query: %s %s", r.URL, body)
		}
		if r.FormValue("max_source_resolution") != "" {
			rejected.Add(1)
			return 400, "", "", false
		}
		return 200, "", "", true
	})
	for range 2 {
		past, err := reader.Past(t.Context(), store.Span{Cluster: "east", From: time.Now().AddDate(0, -1, 0), To: time.Now(), Most: 600})
		if err != nil || len(past.Rows) == 0 {
			t.Errorf("%d rows, err %v", len(past.Rows), err)
		}
	}
	if rejected.Load() != 1 {
		t.Errorf("%d requests rejected", rejected.Load())
	}
}

// TestReaderSuitsGrafanaCloud tests a gateway that limits windows to 32 days, and explains its refusals in plain text.
func TestReaderSuitsGrafanaCloud(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	window := regexp.MustCompile(`\[(\w+)[]:]`)
	reader, _ := replay(t, func(r *http.Request) (int, string, string, bool) {
		for _, match := range window.FindAllStringSubmatch(r.FormValue("query"), -1) {
			if length, _ := model.ParseDuration(match[1]); time.Duration(length) > 32*day {
				return http.StatusUnprocessableEntity, "the window is too long", "", false
			}
		}
		return http.StatusOK, "", "", true
	})

	year := store.Span{Cluster: "east", From: time.Now().AddDate(-1, 0, 0), To: time.Now(), Most: 600}
	if past, err := reader.Past(t.Context(), year); err != nil || len(past.Rows) == 0 {
		t.Errorf("%d rows, err %v", len(past.Rows), err)
	}

	year.Step = 40 * day
	if _, err := reader.Past(t.Context(), year); err == nil || !strings.Contains(err.Error(), "the window is too long") {
		t.Errorf("the error lacks the reason: %v", err)
	}
}
