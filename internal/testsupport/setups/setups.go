// Package setups lists the typical deployments against which the exporter and the alerting rules are tested.
// The settings are read from the bundled files and the manual, so changes to those files are tested too.
package setups

import (
	"fmt"
	"testing"
	"time"
)

var (
	voterCounts     = []int{1, 2, 3, 5}
	scrapeIntervals = []time.Duration{15 * time.Second, 30 * time.Second, time.Minute}
)

// Setup is a cluster with its exporters and the Prometheus that scrapes them.
type Setup struct {
	Name           string // unique, and usable as the name of a subtest
	Voters         int
	Exporters      int // 1, or one for each voter; each monitors all members
	ScrapeInterval time.Duration
	Settings
}

// All returns set-ups that cover every pairwise combination of four dimensions: the settings, the number of
// voters, the number of exporters (one, or one per node) and the scrape interval.
//
// The settings and the number of voters have the most values, so there is one set-up for each combination of
// the two, which is the minimum. The other two dimensions cycle through their values from one set-up to the
// next.
func All(t testing.TB) []Setup {
	t.Helper()
	var all []Setup
	for i, settings := range allSettings(t) {
		for j, voters := range voterCounts {
			s := Setup{Voters: voters, Exporters: 1, ScrapeInterval: scrapeIntervals[(i+j)%len(scrapeIntervals)], Settings: settings}
			if (i+j)%2 == 0 {
				s.Exporters = voters
			}

			s.Name = fmt.Sprintf("%s,voters=%d,exporters=%d,scrape=%.0fs", s.Source, s.Voters, s.Exporters, s.ScrapeInterval.Seconds())
			all = append(all, s)
		}
	}
	return all
}
