package app

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// adjustedSite has the addresses of the bundled Alertmanager configuration, which the rig replaces with its own.
const adjustedSite = `
prometheus:
  custom_rules:
    EtcdMemberDown: {severity: critical, for: 7m}
    EtcdServerMemberDown: {for: 15m}
    EtcdNoFaultTolerance: {enabled: false}
alerts:
  no_paging: [staging]
  watchdog_url_file: /etc/alertmanager/secrets/watchdog_url
  slack: {enabled: true, webhook_url_file: /etc/alertmanager/secrets/slack_url}
  pagerduty: {enabled: true, integration_key_file: /etc/alertmanager/secrets/pagerduty_key}
  email:
    enabled: true
    smtp_server: smtp.example.com
    from: etcd-monitor@example.com
    to: [ops@example.com]
    username: etcd-monitor@example.com
    password_file: /etc/alertmanager/secrets/smtp_password
`

func TestAdjustedAlertsAreDeliveredAsConfigured(t *testing.T) {
	suite.Alone(t)
	prod := etcdtest.New(t, etcdtest.Options{})
	staging := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: 16 << 20})
	a := startAlertingWith(t, quick, renderAdjustedSite(t), map[string]*etcdtest.Cluster{"prod": prod, "staging": staging})

	leader, err := prod.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	fault := time.Now()
	etcdtest.OK(t, prod.Member((leader+1)%3).Kill())
	etcdtest.OK(t, staging.RaiseNoSpace(t.Context()))

	limit := a.scaled(20 * time.Minute)
	a.notified(limit, "EtcdAlarmActive", "staging", false, onWarning...)
	a.notified(limit, "EtcdServerAlarmActive", "staging", false, onWarning...)
	a.notified(limit, "EtcdMemberDown", "prod", false, onCritical...)

	for _, n := range a.sinks.Notifications() {
		if n.Channel == "pagerduty" && n.Cluster == "staging" {
			t.Errorf("%s paged for staging", n.Alert)
		}
		if waited := n.At.Sub(fault); n.Alert == "EtcdMemberDown" && waited < a.scaled(7*time.Minute) {
			t.Errorf("the delayed page reached %s after only %s", n.Channel, waited)
		}
	}

	// The disabled alert has a shorter delay than the page, so Alertmanager would have it by now, muted or not.
	for _, alert := range a.am.Alerts() {
		if alert.Labels["alertname"] == "EtcdNoFaultTolerance" {
			t.Errorf("the disabled alert fired: %v", alert.Labels)
		}
	}
	a.nothingElse("faults", a.slow("prod", "staging", ""),
		"EtcdMemberDown prod", "EtcdAlarmActive staging", "EtcdServerAlarmActive staging", "EtcdServerDatabaseNearQuota staging")
}

// renderAdjustedSite returns a directory with the rules, routes and templates for adjustedSite.
func renderAdjustedSite(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "monitor.yml")
	write(t, file, adjustedSite)
	c, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)

	for _, set := range []string{rules.Exporter, rules.Native} {
		text, err := rules.Render(set, rules.Options{}.WithCustomRules(c.CustomRules()))
		etcdtest.OK(t, err)
		write(t, filepath.Join(dir, rules.FileName(set)), string(text))
	}

	alerts := c.Alerts()
	alerts.Console.TokenFile = "/etc/alertmanager/secrets/webhook_token" // Load would require this file to exist.
	delivery, err := rules.Alertmanager(alerts, rules.DeliveryOptions{ConsoleURL: "http://etcd-monitor.example.com:8080"})
	etcdtest.OK(t, err)
	write(t, filepath.Join(dir, "alertmanager.yml"), string(delivery.Config))

	etcdtest.OK(t, os.CopyFS(filepath.Join(dir, "templates"), os.DirFS("../../../rules/templates")))
	return dir
}
