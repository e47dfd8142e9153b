package setups

import (
	"slices"
	"testing"
	"time"
)

func TestSetupsCoverAllPairwiseCombinations(t *testing.T) {
	all := All(t)
	var sources []any
	for _, s := range allSettings(t) {
		sources = append(sources, s.Source)
	}
	dimensions := [][]any{sources, {1, 2, 3, 5}, {"one", "per node"}, {15 * time.Second, 30 * time.Second, time.Minute}}

	// With a single voter, one exporter is also one per node. That covers no other pair.
	covered := map[[2]any]bool{{1, "per node"}: true}
	for _, s := range all {
		t.Log(s.Name, s.ProbeRate)
		exporters := "one"
		if s.Exporters > 1 {
			exporters = "per node"
		}

		values := []any{s.Source, s.Voters, exporters, s.ScrapeInterval}
		for _, a := range values {
			for _, b := range values {
				covered[[2]any{a, b}] = true
			}
		}
	}

	for i, dimension := range dimensions {
		for _, a := range dimension {
			for _, b := range slices.Concat(dimensions[i+1:]...) {
				if !covered[[2]any{a, b}] {
					t.Errorf("no set-up combines %v with %v", a, b)
				}
			}
		}
	}
	if fewest := 4 * len(sources); len(all) != fewest {
		t.Errorf("there are %d set-ups, want %d", len(all), fewest)
	}
}

func TestSetupsIncludeSingleNodeChartInstall(t *testing.T) {
	s := All(t)[0]
	if s.Name != "chart,voters=1,exporters=1,scrape=15s" || s.ProbeRate != 0.1 || !s.LocalEndpoint {
		t.Errorf("the first set-up is %+v", s)
	}
}

func TestRecommendedFlagsAreParsedFromManual(t *testing.T) {
	found := fromManualPage("etcd-monitor serve --config.file=x --probe.samples=2\n" +
		"`--no-collector.digest --collector.hash`, or `--probe.write`, `--probe.samples` times. See `--web.enable-pprof`.")

	var sources []string
	for _, s := range found {
		sources = append(sources, s.Source)
	}
	if want := []string{"probe.samples=2", "no-collector.digest,collector.hash", "probe.write"}; !slices.Equal(sources, want) {
		t.Fatalf("got %q, want %q", sources, want)
	}
	if s := found[1]; s.Collects("digest") || !s.Collects("hash") || !s.Collects("probes") {
		t.Errorf("the collectors are %v", s.Collectors())
	}
}
