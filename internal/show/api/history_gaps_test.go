package api

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// vanishing is a fault of an hour, in which data go missing from the tenth to the fiftieth minute.
type vanishing struct {
	// see changes a point as the exporter saw it meanwhile. It is nil if the exporter is gone.
	see      func(*store.Point)
	unstored bool // the points reach only memory
}

func outageAt(p *store.Point) {
	down := store.Values{store.Up: cluster.Known[int64](0), store.Confirmed: cluster.Known[int64](0)}
	p.Values, p.Members[0].Values = down, down
}

// vanishings take place one after the other, each after a healthy hour. The last one is not over.
var vanishings = []vanishing{
	{see: func(p *store.Point) { p.Members[0].Values = store.Values{store.Up: cluster.Known[int64](0)} }}, // the member
	{see: func(p *store.Point) { p.Members[0].Values[store.Lag] = cluster.Opt[int64]{} }},                 // one of its figures
	{}, // the exporter
	{see: outageAt, unstored: true},
	{see: outageAt, unstored: true},
}

// vanishingPoints returns what the exporter saw from begin on, and what was stored.
func vanishingPoints(begin, end time.Time) (seen, stored []store.Point) {
	for at := begin; at.Before(end); at = at.Add(sampleInterval) {
		v, intoFault := vanishings[at.Sub(begin)/(2*time.Hour)], at.Sub(begin)%(2*time.Hour)-time.Hour
		up := store.Values{store.Up: cluster.Known[int64](1), store.Confirmed: cluster.Known[int64](1)}
		p := store.Point{At: at, Values: up, Members: []store.MemberPoint{{ID: 1, Values: up}}}

		load := cluster.Known[int64](1)
		if intoFault >= 0 {
			load = cluster.Known[int64](5000)
		}
		p.Members[0].Values[store.Lag], p.Members[0].Values[store.RTT] = load, load

		vanished := intoFault >= 10*time.Minute && intoFault < 50*time.Minute
		if vanished && v.see == nil {
			continue
		}
		// Prometheus may repeat a sample for 130 seconds, so an outage in a gap begins after those.
		if vanished && (!v.unstored || intoFault >= 14*time.Minute) {
			v.see(&p)
		}

		seen = append(seen, p)
		if !vanished || !v.unstored {
			stored = append(stored, p)
		}
	}
	return seen, stored
}

// TestNoHistoryStoreFlattersWhenDataVanish requires every step to look as bad as the exporter saw it, unless the
// answer is marked as partial.
func TestNoHistoryStoreFlattersWhenDataVanish(t *testing.T) {
	suite.Integration(t)
	end := time.Now().Truncate(time.Minute)
	begin := end.Add(20*time.Minute - time.Duration(2*len(vanishings))*time.Hour)
	seen, stored := vanishingPoints(begin, end)
	samples := samplesOf(seen)

	for source, archive := range everyStore(stored, stored, begin) {
		t.Run(source, func(t *testing.T) {
			clusters := &remembering{stub: &stub{views: []fleet.View{named("lab")}}, memory: store.New(store.Options{Points: len(seen)}), labels: sampledNames}
			o, remembered := options(t, clusters), seen
			if archive != nil {
				o.Archive, remembered = archive(t), seen[len(seen)-int(4*time.Hour/sampleInterval):]
			}
			clusters.memory.Refill(remembered)

			h := forEverybody(newAPI(o))
			for _, aggregate := range []string{"avg", "min", "max", "last", "p95"} {
				for _, step := range []time.Duration{time.Minute, 7 * time.Minute, time.Hour, 24 * time.Hour} {
					historyQuestion{from: begin, to: end, step: step, aggregate: aggregate}.wantNoFlattery(t, h, samples)
				}
			}
		})
	}
}

func (q historyQuestion) wantNoFlattery(t *testing.T, h http.Handler, samples map[seriesName][]measured) {
	t.Helper()
	code, body, _ := get(h, q.path())
	var answer historyResponse
	if err := json.Unmarshal([]byte(body), &answer); err != nil || code != http.StatusOK {
		t.Fatalf("%s: status %d: %.300s", q.path(), code, body)
	}

	// Only Prometheus does not tell how many samples are behind a value.
	if answer.Partial && answer.Source == "prometheus" && (q.aggregate == "avg" || q.aggregate == "p95") {
		return
	}
	if answer.Partial || len(answer.Series) != len(samples) {
		t.Fatalf("%s: partial %t, %d series", q.path(), answer.Partial, len(answer.Series))
	}

	for _, s := range answer.Series {
		all := samples[seriesName{metric: s.Metric, member: s.Labels["member"]}]
		for start := since1970(q.from, q.step); start.Before(q.to); start = start.Add(q.step) {
			at := slices.IndexFunc(s.Points, func(p [2]float64) bool { return int64(p[0]) == start.Unix() })
			values := valuesBetween(all, start, start.Add(q.step))
			switch {
			case len(values) == 0 && at < 0:
				continue
			case at < 0:
				t.Errorf("%s: %s lacks the step at %v", q.path(), s.Metric, start.UTC())
				return
			case len(values) == 0: // It must not look better than before it vanished.
				values = valuesBetween(all, q.from, start)
				values = values[len(values)-1:]
			}

			low, high := q.bounds(values, answer.Source == "prometheus", false)
			got, higherIsBetter := s.Points[at][1], strings.HasSuffix(s.Metric, "_up") || s.Metric == "cluster_has_quorum"
			if higherIsBetter && got > high+1e-5 || !higherIsBetter && got < low-1e-5 {
				t.Errorf("%s: %s at %v is %g, but the exporter saw %g to %g", q.path(), s.Metric, start.UTC(), got, low, high)
				return
			}
		}
	}
}
