package etcdtest

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"
)

// Outage is a period during which a member was unavailable.
type Outage struct {
	Member   string
	From, To time.Time
}

// outageDetectionTime is the maximum time that detecting a member's outage may take.
const outageDetectionTime = 3 * time.Second

// CheckSerialDefrags fails the test if two members were defragmented at the same time, or if a defragmentation
// started while another member had been unavailable for longer than outageDetectionTime. It returns the
// number of defragmentations. The members must log at level info.
func (c *Cluster) CheckSerialDefrags(t testing.TB, outages []Outage) int {
	t.Helper()
	runs := c.defragmentations(t)
	for i, r := range runs {
		if i > 0 && r.From.Before(runs[i-1].To) && r.Member != runs[i-1].Member {
			t.Errorf("%s and %s were defragmented at the same time, at %s", runs[i-1].Member, r.Member, r.From)
		}
		for _, s := range outages {
			if s.Member != r.Member && r.From.After(s.From.Add(outageDetectionTime)) && r.From.Before(s.To) {
				t.Errorf("%s was defragmented at %s, although %s had been in trouble since %s", r.Member, r.From, s.Member, s.From)
			}
		}
	}
	t.Logf("%d defragmentations, %d disturbances", len(runs), len(outages))
	return len(runs)
}

// defragmentations returns the defragmentations recorded in the members' logs, oldest first.
func (c *Cluster) defragmentations(t testing.TB) []Outage {
	t.Helper()
	var list []Outage
	for _, m := range c.Members() {
		log, err := os.ReadFile(m.log)
		OK(t, err)
		var began time.Time
		for text := range bytes.Lines(log) {
			var line struct{ TS, Msg string }
			if json.Unmarshal(text, &line) != nil {
				continue
			}
			at, err := time.Parse("2006-01-02T15:04:05.999999Z0700", line.TS)
			switch {
			case err != nil:
			case line.Msg == "starting defragment":
				began = at
			case line.Msg == "finished defragment" && !began.IsZero():
				list = append(list, Outage{m.Name(), began, at})
				began = time.Time{}
			}
		}
	}
	slices.SortFunc(list, func(a, b Outage) int { return a.From.Compare(b.From) })
	return list
}
