package app

import (
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/witness"
)

// The tests in witness_*_test.go compare the figures that the exporter computes with the records of
// an independent client. This file has what they share.

// timeouts are the exporter's for each kind of request, in seconds.
var timeouts = map[string]float64{witness.Linearizable: 5, witness.Serializable: 2, witness.Write: 5, witness.Status: 2}

var allKinds = []string{witness.Linearizable, witness.Serializable, witness.Write, witness.Status}

func startWitness(t *testing.T, random *rand.Rand, url string, pace time.Duration, kinds ...string) *witness.Witness {
	dial := func(address string) (net.Conn, error) { return simulated.Dial(t, address) }
	return witness.Start(t, witness.Options{URL: url, Dial: dial, MeanInterval: pace, Kinds: kinds, Random: random})
}

func withWriteProbe(o *Options) { o.Watch.Probe.Write = true }

// drawSeconds draws a duration. Each order of magnitude is equally likely.
func drawSeconds(random *rand.Rand, least, most float64) time.Duration {
	return time.Duration(least * math.Pow(most/least, random.Float64()) * float64(time.Second))
}

// exposition has the series of one scrape as they are written, with their buckets and quantiles.
type exposition map[string]float64

func (s *scraped) exposition() exposition {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url+"/metrics", nil)
	etcdtest.OK(s.t, err)
	response, err := send(s.t, request)
	etcdtest.OK(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	etcdtest.OK(s.t, err)

	series := exposition{}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "etcd_monitor_") {
			end := strings.LastIndexByte(line, ' ')
			series[line[:end]], err = strconv.ParseFloat(strings.TrimSpace(line[end:]), 64)
			etcdtest.OK(s.t, err)
		}
	}
	return series
}

// of returns a member's value of a metric, or NaN if it is absent.
func (e exposition) of(metric, member string, labels ...string) float64 {
	labels = append([]string{`cluster="test"`, `member="` + member + `"`}, labels...)
	if value, found := e["etcd_monitor_"+metric+"{"+strings.Join(labels, ",")+"}"]; found {
		return value
	}
	return math.NaN()
}

// interval is the range in which a figure is right.
type interval struct{ least, most float64 }

// around allows for a factor of two.
func around(truth float64) interval { return interval{truth / 2, truth * 2} }

func (i interval) check(t *testing.T, what string, got float64) {
	t.Helper()
	if math.IsNaN(got) || got < i.least || got > i.most {
		t.Errorf("%s is %.4g; by the witness, it is between %.4g and %.4g", what, got, i.least, i.most)
	}
}

// percentileOf returns the range for a percentile from n samples: a factor of two around the
// witness's sorted latencies, three standard errors below and above the rank. Beyond the timeout, any
// value from the timeout on is right.
func percentileOf(sorted []float64, q, n, timeout float64) interval {
	at := func(q float64) float64 { return sorted[min(max(int(q*float64(len(sorted))), 0), len(sorted)-1)] }
	margin := 3 * math.Sqrt(q*(1-q)/n)
	low, high := at(q-margin), at(q+margin)

	right := interval{low / 2, high * 2}
	if low > 1.2*timeout {
		right.least = timeout
	}
	if high >= timeout {
		right.most = math.Inf(1)
	}
	return right
}
