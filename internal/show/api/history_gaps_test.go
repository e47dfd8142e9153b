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
	brief    bool // it lasts two minutes, which is less than Prometheus repeats a sample for
}

func memberOutageAt(p *store.Point) {
	p.Members[0].Values = store.Values{store.Up: cluster.Known[int64](0)}
}

func outageAt(p *store.Point) {
	p.Values = store.Values{store.Up: cluster.Known[int64](0), store.Confirmed: cluster.Known[int64](0)}
	memberOutageAt(p)
}

// vanishings take place one after the other, each after a healthy hour. The last one is not over.
var vanishings = []vanishing{
	{see: memberOutageAt},
	{see: func(p *store.Point) { p.Members[0].Values[store.Lag] = cluster.Opt[int64]{} }}, // one of its figures
	{}, // the exporter
	{see: memberOutageAt, unstored: true, brief: true},
	{see: outageAt, unstored: true, brief: true},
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

		vanished := intoFault > 10*time.Minute && intoFault < 50*time.Minute && (!v.brief || intoFault <= 12*time.Minute)
		if vanished && v.see == nil {
			continue
		}
		if vanished {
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
				o.Archive, remembered = archive(t), seen[len(seen)-int(8*time.Hour/sampleInterval):]
			}
			clusters.memory.Refill(remembered)

			h := forEverybody(newAPI(o))
			for _, aggregate := range []string{"avg", "min", "max", "last", "p95"} {
				for _, step := range []time.Duration{45 * time.Second, time.Minute, 2 * time.Minute, 7 * time.Minute, time.Hour, 24 * time.Hour} {
					historyQuestion{from: begin, to: end, step: step, aggregate: aggregate}.wantNoFlattery(t, h, samples)
				}
			}
		})
	}
}

// TestHistoryIsPartialOnlyIfPrometheusMissedAnOutage asks for steps that begin before memory does.
func TestHistoryIsPartialOnlyIfPrometheusMissedAnOutage(t *testing.T) {
	suite.Integration(t)
	begin := time.Now().Add(-48 * time.Hour).Truncate(24 * time.Hour)
	end := begin.Add(50*time.Minute + 25*time.Second)

	for name, site := range map[string]struct {
		scrapeInterval time.Duration
		lag            time.Duration // the scrapes stop this long before the end, and so does etcd
	}{
		"frequent scrapes": {scrapeInterval: 15 * time.Second},
		"rare scrapes":     {scrapeInterval: 2 * time.Minute},
		"lagging":          {scrapeInterval: 15 * time.Second, lag: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			var seen, scraped []store.Point
			for at := begin; at.Before(end); at = at.Add(5 * time.Second) {
				up := store.Values{store.Up: cluster.Known[int64](1)}
				p := store.Point{At: at, Values: up, Members: []store.MemberPoint{{ID: 1, Values: up}}}

				// Every site also has an outage that Prometheus records, except for its edges.
				age, lagging := at.Sub(begin), end.Sub(at) <= site.lag
				if lagging || age > 30*time.Minute+45*time.Second && age < 45*time.Minute+20*time.Second {
					outageAt(&p)
				}

				// The exporter is gone for a while, and is not scraped as soon as it is back.
				restarted := age > 25*time.Minute
				if restarted {
					seen = append(seen, p)
				}
				if (restarted || age < 20*time.Minute) && !lagging && (age-30*time.Second)%site.scrapeInterval == 0 {
					scraped = append(scraped, p)
				}
			}

			clusters := &remembering{stub: &stub{views: []fleet.View{named("lab")}}, memory: store.New(store.Options{Points: len(seen)}), labels: sampledNames}
			clusters.memory.Refill(seen)
			o := options(t, clusters)
			o.Archive = prometheusArchive(t, scraped, begin)

			h := forEverybody(newAPI(o))
			for _, aggregate := range []string{"avg", "min", "max", "last", "p95"} {
				for _, step := range []time.Duration{15 * time.Second, 5 * time.Minute, time.Hour} {
					q := historyQuestion{from: begin, to: end, step: step, aggregate: aggregate}
					want := site.lag > 0 && step == time.Hour && (aggregate == "avg" || aggregate == "p95")
					if got := q.ask(t, h).Partial; got != want {
						t.Errorf("%s: partial is %t", q.path(), got)
					}
				}
			}

			// The end of the outage is in this step, although no rare scrape within the step sees it.
			q := historyQuestion{from: begin, to: begin.Add(50 * time.Minute), step: 5 * time.Minute, aggregate: "avg"}
			for _, s := range q.ask(t, h).Series {
				if last := s.Points[len(s.Points)-1]; last[1] == 1 {
					t.Errorf("%s: %s shows no outage in the last step", q.path(), s.Metric)
				}
			}
		})
	}
}

func (q historyQuestion) ask(t *testing.T, h http.Handler) historyResponse {
	t.Helper()
	code, body, _ := get(h, q.path())
	var answer historyResponse
	if err := json.Unmarshal([]byte(body), &answer); err != nil || code != http.StatusOK {
		t.Fatalf("%s: status %d: %.300s", q.path(), code, body)
	}
	return answer
}

func (q historyQuestion) wantNoFlattery(t *testing.T, h http.Handler, samples map[seriesName][]measured) {
	t.Helper()
	answer := q.ask(t, h)
	q.step = time.Duration(answer.Step) * time.Second

	// Only Prometheus does not tell how many samples are behind a value, and memory lacks the start of the day.
	if answer.Partial && answer.Source == "prometheus" && q.step == 24*time.Hour && (q.aggregate == "avg" || q.aggregate == "p95") {
		return
	}
	if answer.Partial || len(answer.Series) != len(samples) {
		t.Errorf("%s: partial %t, %d series", q.path(), answer.Partial, len(answer.Series))
		return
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

			low, high := q.bounds(values, false, false)
			if answer.Source == "prometheus" { // Each step comes either from there or from memory.
				lowThere, highThere := q.bounds(values, true, false)
				low, high = min(low, lowThere), max(high, highThere)
			}
			got, higherIsBetter := s.Points[at][1], strings.HasSuffix(s.Metric, "_up") || s.Metric == "cluster_has_quorum"
			if higherIsBetter && got > high+1e-5 || !higherIsBetter && got < low-1e-5 {
				t.Errorf("%s: %s at %v is %g, but the exporter saw %g to %g", q.path(), s.Metric, start.UTC(), got, low, high)
				return
			}
		}
	}
}
