package census

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// A push fails if a metric has a label of its grouping key.
func TestPushedLabelsAreReservedInConfig(t *testing.T) {
	for _, m := range metrics {
		if m.label != "" && !slices.Contains(config.TakenLabels, m.label) {
			t.Errorf("config.TakenLabels lacks %s, a label of %s", m.label, m.name)
		}
	}
}
