package ruletest

// These tests take the SLO out of the manual, and evaluate the rules that Sloth generates from it.

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// printedForSLO returns the first group of a pattern in the manual's section about availability.
func printedForSLO(t *testing.T, pattern string) string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, "../docs/api.md"), "\n## Availability\n")
	section, _, _ = strings.Cut(section, "\n## ")

	found := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(section)
	if found == nil {
		t.Fatalf("the manual has nothing like %s", pattern)
	}
	return found[1]
}

// rulesOfSLO runs the manual's command on the manual's SLO.
func rulesOfSLO(t *testing.T) []rule {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, printedForSLO(t, "Save it as `(.*?)`")), printedForSLO(t, "```yaml\n(.*?)```"))

	var log strings.Builder
	sloth := suite.Command(t, buildtest.Tool(t, "sloth"), strings.Fields(printedForSLO(t, "`sloth (.*?)`"))...)
	sloth.Dir, sloth.Stderr = dir, &log
	out, err := sloth.Output()
	if err != nil {
		t.Fatalf("sloth: %v\n%s", err, log.String())
	}

	file := filepath.Join(dir, "rules.yml")
	writeFile(t, file, string(out))
	promtool(t, "check", "rules", file)
	return rulesOf(t, file)
}

func TestManualSLOCountsTheTimeWithoutAnyExporter(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	rules := slices.Concat(rulesOf(t, exporterRules), rulesOfSLO(t))

	// The long windows exceed promtool's limit of samples, so this adds up the five-minute windows of the run.
	var windows []string
	for ago := 0; ago < runLength; ago += 300 {
		windows = append(windows, fmt.Sprintf("slo:sli_error:ratio_rate5m offset %ds", ago))
	}
	lostSeconds := "round(300 * (" + strings.Join(windows, " + ") + "))"

	during := func(from, length int, state string) []period {
		return []period{{from: runStart + from, to: runStart + from + length, state: state}}
	}
	powerCut, restart := during(100, 600, notRunning), during(400, 90, notRunning)

	for name, c := range map[string]struct {
		witnesses []witness
		cost      int // in seconds
	}{
		"all is well":              {witnesses: []witness{seeing(nil)}},
		"one of two restarts":      {witnesses: []witness{seeing(nil), seeing(restart)}},
		"a sole exporter restarts": {witnesses: []witness{seeing(restart)}, cost: 90},
		"a power cut":              {witnesses: []witness{seeing(powerCut), seeing(powerCut)}, cost: 600},
		"an observed outage":       {witnesses: []witness{seeing(during(200, 300, "no_quorum"))}, cost: 300},
	} {
		for _, interval := range []int{15, 60} {
			t.Run(fmt.Sprintf("%s/%ds", name, interval), func(t *testing.T) {
				t.Parallel()
				r := rand.New(rand.NewPCG(3, uint64(interval)))
				var inputs string
				for i, w := range c.witnesses {
					inputs += w.series(r, fmt.Sprintf(`cluster="main",job="monitor",instance="%d"`, i), interval)
				}

				// An exporter that returns needs two scrapes for its first rate. What costs nothing has no tolerance.
				least, most := 0, 0
				if c.cost > 0 {
					least, most = c.cost-5, c.cost+2*interval
				}
				wrong := fmt.Sprintf("%s < %d or %[1]s > %[3]d or absent(%[1]s)", lostSeconds, least, most)
				judgeAtEndOfRun(t, rules, fmt.Sprint(interval, "s"), inputs, wrong)
			})
		}
	}
}

// promtool cannot stop evaluating rules, so a real Prometheus gets a month of the recorded series, with a hole.
func TestManualSLOCountsTheTimeWithoutPrometheus(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const day, month, powerCut = 24 * time.Hour, 30 * 24 * time.Hour, 6 * time.Hour
	installed := time.Date(2020, time.January, 1, 0, 0, 7, 0, time.UTC)
	cutAt, end := installed.Add(3*day), installed.Add(month+12*time.Hour)

	var samples strings.Builder
	for at := installed; !at.After(end); at = at.Add(time.Minute) {
		if !at.After(cutAt) || !at.Before(cutAt.Add(powerCut)) {
			fmt.Fprintf(&samples, "%s{cluster=\"main\"} 1 %d\n", availabilityRecord, at.Unix())
		}
	}
	dir := t.TempDir()
	file, data, config := filepath.Join(dir, "samples"), filepath.Join(dir, "data"), filepath.Join(dir, "prometheus.yml")
	writeFile(t, file, samples.String()+"# EOF\n")
	writeFile(t, config, "{}")

	// Prometheus deletes whole blocks. These are short enough for too short a retention to show.
	promtool(t, "tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=3d", file, data)
	address, _ := serveUntilEnd(t, "/-/ready", "Ready", buildtest.Tool(t, "prometheus"),
		"--config.file="+config, "--storage.tsdb.path="+data, printedForSLO(t, "`(--storage.tsdb.retention.*?)`"))

	// Prometheus records only the present, so the manual's query gets the expression in place of the recorded series.
	record, id := printedForSLO(t, "```promql\n.*?(slo:\\w+:\\w+)"), printedForSLO(t, `sloth_id="(.*?)"`)
	generated, found := lists.Find(rulesOfSLO(t), func(r rule) bool { return r.Record == record && r.Labels["sloth_id"] == id })
	if !found {
		t.Fatalf("Sloth does not record %s for %s", record, id)
	}
	query := strings.Replace(printedForSLO(t, "```promql\n(.*?)```"), fmt.Sprintf("%s{sloth_id=%q}", record, id), generated.Expr, 1)

	for name, c := range map[string]struct {
		at        time.Time
		available time.Duration
	}{
		"soon after the installation": {at: installed.Add(17 * time.Minute), available: 17 * time.Minute},
		"a month with a power cut":    {at: end, available: month - powerCut + time.Minute},
	} {
		result, err := grafanatest.Prometheus{URL: address}.Instant(t.Context(), query, c.at)
		etcdtest.OK(t, err)
		if len(result) != 1 || math.Abs(result[0].Last()*month.Seconds()-c.available.Seconds()) > 1 {
			t.Errorf("%s: got %+v, want %g", name, lists.Map(result, grafanatest.Series.Last), c.available.Seconds()/month.Seconds())
		}
	}
}
