package routing

import (
	"errors"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// applySiteLabels replaces the cluster label with the site's labels in the group_by lists, inhibition rules and
// templates of the bundled Alertmanager configuration.
func applySiteLabels(top *yaml.Node, site promql.Site) error {
	identity := lists.Map(site.Identity(), func(label string) *yaml.Node { return yamlnode.Of(label) })

	var failed error
	yamlnode.Descend(top, func(n *yaml.Node) {
		for _, labels := range []*yaml.Node{yamlnode.Get(n, "group_by"), yamlnode.Get(n, "equal")} {
			if i := slices.IndexFunc(yamlnode.Items(labels), func(l *yaml.Node) bool { return l.Value == promql.Cluster }); i >= 0 {
				labels.Content = slices.Replace(labels.Content, i, i+1, identity...)
			}
		}
		if strings.Contains(n.Value, "{{") {
			form, err := promql.TemplateForm(n.Value)
			n.Value, failed = site.Fill(form), errors.Join(failed, err)
		}
	})
	return failed
}
