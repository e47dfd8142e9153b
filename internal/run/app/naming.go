package app

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// naming returns the Naming for the life of the process. Once there is a fleet, assemble lets it take the
// labels of clusters from there, so that those follow a reload.
func (c Configuration) naming() *config.Naming {
	if c.File == nil {
		return &config.Naming{}
	}
	return c.File.Naming()
}

// checkLabels rejects a label that would be on a series twice. A valid file can have one if it also changes
// prometheus.cluster_label, which a reload does not apply.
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
