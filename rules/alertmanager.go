package rules

import (
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Delivery is a rendered Alertmanager configuration and the secrets that it needs.
type Delivery = routing.Delivery

// DeliveryOptions holds the rendering settings that are not part of config.Alerts.
type DeliveryOptions = routing.Options

// ErrSecrets is returned if etcd-monitor's configuration contains inline secrets and no directory is given to
// write them to.
var ErrSecrets = routing.ErrSecrets

// Alertmanager returns the bundled Alertmanager configuration, reduced to the enabled channels and filled in
// with the addresses, files and intervals from a.
func Alertmanager(a config.Alerts, o DeliveryOptions) (*Delivery, error) {
	return routing.Render(files, a, o)
}

// Templates returns the bundled Alertmanager templates, keyed by file name.
func Templates() (map[string][]byte, error) { return RenderTemplates(promql.Site{}) }

// RenderTemplates is like Templates, but adapts the templates to the site's labels.
func RenderTemplates(site promql.Site) (map[string][]byte, error) {
	return routing.Templates(files, site)
}
