package collector

import (
	"bytes"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
)

// measured matches values that differ between expositions.
var measured = regexp.MustCompile(`(?m)^(etcd_monitor_scrape_collector_duration_seconds\{.*\}) .*$`)

// TestPerClusterEncodingMatchesExpfmt: text written one cluster at a time equals the text of
// all series together, whatever the order of the clusters.
func TestPerClusterEncodingMatchesExpfmt(t *testing.T) {
	all := scenarios()
	many := all[0]
	many.name, many.views = "many", manyViews()
	slices.Reverse(many.views)
	for _, sc := range append(all, many) {
		e := sc.exporter(t)
		for _, format := range []expfmt.Format{expfmt.FmtText, expfmt.FmtOpenMetrics_1_0_0} {
			var want bytes.Buffer
			encode(t, expfmt.NewEncoder(&want, format), e.gatherClusters(sc.views))
			got, err := e.buildExposition(sc.views, false, format, slog.New(slog.DiscardHandler)).text("", nil)
			if err != nil {
				t.Fatal(err)
			}
			ours := strings.Split(measured.ReplaceAllString(string(got), "$1"), "\n")
			theirs := strings.Split(measured.ReplaceAllString(want.String(), "$1"), "\n")
			if slices.Equal(ours, theirs) {
				continue
			}
			for i, line := range theirs {
				if i >= len(ours) || ours[i] != line {
					t.Fatalf("%s as %s, line %d of %d: %q, want %q", sc.name, format, i, len(ours), ours[min(i, len(ours)-1)], line)
				}
			}
			t.Errorf("%s as %s has %d lines, want %d", sc.name, format, len(ours), len(theirs))
		}
	}
}
