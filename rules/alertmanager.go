package rules

import (
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Delivery is a configuration for Alertmanager, with the secrets it needs.
type Delivery = routing.Delivery

// DeliveryOptions are settings that are not in the configuration.
type DeliveryOptions = routing.Options

// ErrSecrets is the error for a configuration that contains secrets when no directory is given for them.
var ErrSecrets = routing.ErrSecrets

// Alertmanager returns a configuration for Alertmanager: our default one, limited to the enabled
// channels, and with the addresses, files and intervals from a.
func Alertmanager(a config.Alerts, o DeliveryOptions) (*Delivery, error) {
	return routing.Render(files, a, o)
}

// Templates returns the templates for Alertmanager, by file name.
func Templates() (map[string][]byte, error) { return routing.Templates(files) }

// RenderTemplates is Templates for the labels of a site.
func RenderTemplates(site promql.Site) (map[string][]byte, error) {
	return routing.RenderTemplates(files, site)
}

// CheckAlertmanager reports the problems of an Alertmanager configuration, including missing secret files
// and templates that fail. It needs Alertmanager's files, so run it where Alertmanager runs.
func CheckAlertmanager(file string) error { return filecheck.Alertmanager(file) }

// SlackWarnings reports channels that Slack ignores if the webhook belongs to an app.
func SlackWarnings(file string) error { return filecheck.SlackWarnings(file) }
