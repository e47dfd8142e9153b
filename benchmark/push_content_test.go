package benchmark

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// gaugesIn returns the values of a push, by name and labels.
func gaugesIn(t *testing.T, req *http.Request) map[string]float64 {
	gauges := map[string]float64{}
	decoder := expfmt.NewDecoder(req.Body, expfmt.ResponseFormat(req.Header))
	for {
		var family dto.MetricFamily
		if err := decoder.Decode(&family); err != nil {
			if !errors.Is(err, io.EOF) {
				t.Error(err)
			}
			return gauges
		}

		for _, m := range family.GetMetric() {
			words := []string{family.GetName()}
			for _, l := range m.GetLabel() {
				words = append(words, l.GetName()+"="+l.GetValue())
			}
			gauges[strings.Join(words, " ")] = m.GetGauge().GetValue()
		}
	}
}

// In this report, no two figures are equal, so that none can be pushed in place of another.
func distinctReport() Report {
	r := Report{
		Cluster: "prod", Type: Mixed, Throughput: 1234, MaxErrors: 0.01, Outcome: OutcomeMissed,
		Operations: Operations{Succeeded: 2800, Failed: 12, NeverSent: 2, Unfinished: 9},
		Kinds:      []KindReport{{Read: true, Throughput: 834}, {Throughput: 400}},
		Errors:     []ErrorReport{{Code: "Unavailable", Count: 3}, {Code: "Unavailable", Count: 4}, {Code: "DeadlineExceeded", Count: 5}},
		Latency: Distribution{
			Min: new(0.0001), Mean: new(0.04), P50: new(0.05), P95: new(0.095), P99: new(0.099), P999: new(0.3), Max: new(0.7),
		},
	}
	for i, b := range latencyBuckets {
		r.Latency.Buckets = append(r.Latency.Buckets, Bucket{Name: b.name, Count: int64(100 * (i + 1))})
	}

	r.SLOs = SLO{WriteThroughput: 2000, P99Seconds: 0.5}.evaluate(r, HighThroughputSLO())
	return r
}

func TestPushMatchesGoldenFile(t *testing.T) {
	began := time.Now().Unix()
	gauges := pushed(t, distinctReport())

	var got []byte
	for _, name := range slices.Sorted(maps.Keys(gauges)) {
		value := fmt.Sprint(gauges[name])
		if at := int64(gauges[name]); began <= at && at <= time.Now().Unix() {
			value = "now"
		}
		got = fmt.Appendln(got, name, value)
	}

	golden.Check(t, "testdata/push.txt", got)
}

// missedEarlier is the list of groups after a run that missed an objective for reads.
const missedEarlier = `{"data": [{
	"labels": {"job": "etcd-monitor-benchmark", "cluster": "prod", "type": "mixed"},
	"etcd_monitor_benchmark_slo_met": {"metrics": [{"labels": {"slo": "read_throughput"}, "value": "0"}]}
}]}`

// PUT replaces a group, and POST adds to it.
func TestPushUsesPUTToReplaceAndPOSTToAdd(t *testing.T) {
	for name, test := range map[string]struct {
		groups      string
		outcome     Outcome
		method      string
		stillMissed bool
	}{
		"an objective is withdrawn":  {missedEarlier, OutcomePassed, http.MethodPut, false},
		"an objective is not judged": {missedEarlier, OutcomeTooManyErrors, http.MethodPut, true},
		"an incomplete run":          {missedEarlier, OutcomeFailed, http.MethodPost, false},
		"no list, and a success":     {"", OutcomePassed, http.MethodPut, false},
		"no list, and a failure":     {"", OutcomeTooManyErrors, http.MethodPost, false},
	} {
		var method string
		var stillMissed bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			if req.Method == http.MethodGet {
				fmt.Fprint(w, test.groups)
				return
			}
			method = req.Method
			_, stillMissed = gaugesIn(t, req)[sloMetMetric+" slo=read_throughput"]
		}))

		r := distinctReport()
		r.Outcome = test.outcome
		err := Gateway{URL: server.URL, Job: DefaultJob, Timeout: time.Minute}.Push(t.Context(), r)
		server.Close()
		if err != nil || method != test.method || stillMissed != test.stillMissed {
			t.Errorf("%s: %s, still missed: %t, error: %v", name, method, stillMissed, err)
		}
	}
}
