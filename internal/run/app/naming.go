package app

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// naming returns the label naming scheme. The label names are fixed for the life of the process. The label
// values follow reloads, because [assemble] connects the scheme to the fleet.
func (c Configuration) naming() *config.Naming {
	if c.File == nil {
		return &config.Naming{}
	}
	return c.File.Naming()
}

// checkLabels rejects a configured label that has the same name as the active cluster label. A valid file can
// contain one if it also changes prometheus.cluster_label, because that change takes effect only after a
// restart.
func (a *App) checkLabels(clusters []config.Cluster) error {
	label := a.naming.Label()
	for _, c := range clusters {
		if _, has := c.Labels[label]; has {
			return fmt.Errorf("cluster %s: the %s label is still reserved for the cluster name: "+
				"restart etcd-monitor to apply the new prometheus.cluster_label", c.Name, label)
		}
	}
	return nil
}
