package setups

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// defaultSamples is the number of probe samples that the exporter uses if probe.samples is 0 and it monitors
// few members, as in these set-ups.
const defaultSamples = 10

// Settings are the configuration and the flags of an exporter.
type Settings struct {
	// Source is where the settings come from: "chart", "defaults", "package", or a list of flags that the
	// manual recommends.
	Source string
	// ProbeRate is the number of read probes per second that one exporter sends to one member, for each kind
	// of read. It is 0 if probes are disabled.
	ProbeRate float64
	// WriteProbe is true if write probes also run at ProbeRate, spread over the members.
	WriteProbe bool
	// LocalEndpoint is true if the exporter is configured with one endpoint and discovers the other members.
	LocalEndpoint bool

	monitoring map[string]any    // monitoring section of the configuration file
	flags      map[string]string // by name, without dashes
}

// Collectors returns whether each collector is enabled, by name.
func (s Settings) Collectors() map[string]bool {
	on := map[string]bool{}
	for _, c := range collector.Infos() {
		on[c.Name] = cmp.Or(s.flags["collector."+c.Name], strconv.FormatBool(c.Default)) == "true"
	}
	return on
}

// Collects reports whether a collector, such as "probes" or "digest", is on.
func (s Settings) Collects(name string) bool { return s.Collectors()[name] }

// Load returns the configuration for a cluster with the name "test".
func (s Settings) Load(t testing.TB, endpoints []string) *config.File {
	t.Helper()
	sections := map[string]any{"etcd": map[string]any{"name": "test", "endpoints": endpoints}}
	if s.monitoring != nil {
		sections["monitoring"] = s.monitoring
	}
	text, err := yaml.Marshal(sections)
	must(t, err)

	path := filepath.Join(t.TempDir(), "config.yml")
	must(t, os.WriteFile(path, text, 0o600))

	file, _, err := config.Load(path, config.Overrides{Flags: maps.Clone(s.flags), Collectors: s.Collectors()})
	must(t, err)
	return file
}

// allSettings returns the bundled and recommended settings. If several sources result in the same monitoring
// behaviour, it keeps only the first.
func allSettings(t testing.TB) []Settings {
	t.Helper()
	var distinct []Settings
	seen := map[string]bool{}
	for _, s := range readSources(t) {
		file := s.Load(t, []string{"localhost:2379"})
		if probe := file.Probe(); probe.Enabled {
			s.ProbeRate = float64(cmp.Or(probe.Samples, defaultSamples)) / file.MetricsInterval().Seconds()
			s.WriteProbe = probe.Write
		}

		// Leave probe.samples out of the comparison, because 0 and the default value are equivalent.
		// ProbeRate already reflects the effective value.
		flags := maps.Clone(s.flags)
		delete(flags, "probe.samples")

		effect := fmt.Sprint(s.ProbeRate, s.LocalEndpoint, s.monitoring, flags)
		if !seen[effect] {
			seen[effect] = true
			distinct = append(distinct, s)
		}
	}
	return distinct
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
