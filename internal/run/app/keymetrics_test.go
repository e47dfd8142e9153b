package app

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// keyAnswer is what the queries in a row of the manual return for three healthy members, of which one is written to.
type keyAnswer struct {
	filter string // PromQL that follows the query
	series []int  // how many series pass the filter, for each query in the row
}

// keyAnswers is keyed by the first cell of the row.
var keyAnswers = map[string]keyAnswer{
	"Is the cluster responding at all?":           {filter: "== 1", series: []int{1}},
	"Can it commit writes?":                       {filter: "== 1", series: []int{1, 0}},
	"How many more members can fail?":             {filter: "== 1", series: []int{1}},
	"Which member is down, and which is cut off?": {filter: "<= 1", series: []int{3, 3}},
	"Is there a split brain?":                     {filter: "== 0", series: []int{2}},
	"How fast are reads?":                         {filter: "> 0", series: []int{3}},
	"How fast are clients' writes?":               {filter: `> 0 and on (op) label_replace(vector(1), "op", "write", "", "")`, series: []int{1}},
	"How fast is the database growing?":           {filter: ">= 0", series: []int{3}},
	"When will it be full?":                       {filter: "> 3600", series: []int{3}},

	"[Availability](api.md#availability) over two minutes, absent while unobserved": {filter: "== 1", series: []int{1}},

	"99th percentile of the probes over five minutes":                    {filter: "> 0", series: []int{6}},
	"Fraction of probes that were slow or failed, for the median member": {filter: "<= 1", series: []int{2}},
	"Unary requests per second":                                          {filter: "> 0", series: []int{1}},
	"Fraction of them that failed with a server error":                   {filter: "< 1", series: []int{1}},
	"Leader changes in the last hour":                                    {filter: ">= 0", series: []int{1}},
	"Size of the database file as a fraction of the quota":               {filter: "> 0 < 0.01", series: []int{3}},
}

// seriesCounts has the query for each row of the manual's table of series that this setup can measure.
var seriesCounts = map[string]string{
	"The exporter":                     `scrape_samples_scraped{job="etcd-monitor"}`,
	"Recorded by the exporter's rules": `count({__name__=~"etcd_monitor:.+"})`,
	"Recorded by the native rules":     `count({__name__=~"etcd_server:.+"})`,

	"Each member, if you [scrape it too](#scrape-etcd-itself)": `max(scrape_samples_scraped{job="etcd"})`,
}

// This takes over a minute, because the growth rate needs that much history.
func TestManualsKeyMetricsAnswerTheirQuestions(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	page, err := os.ReadFile("../../../docs/prometheus.md")
	etcdtest.OK(t, err)

	m := startMeasuredWrites(t, etcdtest.Options{})
	p := servePrometheus(t, adapt(t, "members.yml", strings.TrimPrefix(m.url, "http://"), "5s"))
	m.awaitFetches()
	_, err = m.client.Put(t.Context(), "key", "value")
	etcdtest.OK(t, err)

	answers, counts := maps.Clone(keyAnswers), maps.Clone(seriesCounts)
	quotedQuery := regexp.MustCompile("`(etcd_[^`]+)`")
	for line := range strings.Lines(string(page)) {
		if !strings.HasPrefix(line, "| ") {
			continue
		}

		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		queries, want := quotedQuery.FindAllStringSubmatch(line, -1), answers[cells[0]]
		if len(queries) != len(want.series) {
			t.Fatalf("keyAnswers has %d results for the %d queries in %s", len(want.series), len(queries), line)
		}

		for i, query := range queries {
			p.await(fmt.Sprintf("count(%s %s) or vector(0)", query[1], want.filter), map[string]string{"": fmt.Sprint(want.series[i])})
		}
		delete(answers, cells[0])

		// The manual's workload has more kinds of request, and so somewhat more series.
		if query, isCount := counts[cells[0]]; isCount {
			p.await(fmt.Sprintf("abs(%s / %s - 1) < bool 0.25", query, cells[len(cells)-1]), map[string]string{"": "1"})
			delete(counts, cells[0])
		}
	}

	if len(answers)+len(counts) > 0 {
		t.Errorf("the manual lacks these rows: %v %v", answers, counts)
	}
}
