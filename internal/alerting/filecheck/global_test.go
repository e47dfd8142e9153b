package filecheck_test

import (
	"fmt"
	"testing"
)

// TestPageArrivesThroughAnyAlertmanager has the conflicts. These sites look similar, and must pass.
func TestInnocentGlobalSettingsPass(t *testing.T) {
	const (
		file = `
global: {%s}
route: {receiver: theirs, routes: [{matchers: ['alertname =~ "Etcd.+"', 'origin =~ "exporter|native|apiserver"'], routes: [{receiver: etcd-ours}, {receiver: theirs}]}]}
receivers: [{name: theirs, %s}, {name: etcd-ours, %s}, {name: etcd-team, webhook_configs: [{url: "http://team"}]}]`
		login    = "smtp_from: a@example.com, smtp_auth_username: a, smtp_auth_password: b"
		bearer   = "http_config: {authorization: {credentials: a}}"
		webhook  = `webhook_configs: [{url: "http://hook"}]`
		ownLogin = `webhook_configs: [{url: "http://hook", http_config: {authorization: {credentials: ours}}}]`
	)

	for name, c := range map[string]struct{ global, theirs, ours, want string }{
		"a login for the site's own receivers": {global: bearer, theirs: webhook},
		"a login that ours inherits":           {global: bearer, ours: webhook, want: "authorization is sent"},
		"a Slack bot at the global address":    {global: bearer + `, slack_api_url: "https://slack.com/api/chat.postMessage"`, ours: "slack_configs: [{}]"},
		"a Slack app, on purpose":              {global: "slack_app_token: a", ours: "slack_configs: [{channel: a}]"},
		"a Slack app beside an inline webhook": {global: "slack_app_token: a", ours: `slack_configs: [{api_url: "http://hook"}]`},
		"a gateway for PagerDuty":              {global: bearer + `, pagerduty_url: "http://gateway"`, ours: "pagerduty_configs: [{routing_key: a}]"},
		"a CA, and a webhook without TLS":      {global: "http_config: {tls_config: {ca: a}}", ours: ownLogin},
		"a proxy for other servers":            {global: `http_config: {proxy_url: "http://proxy", no_proxy: hook}`, ours: ownLogin},
		"a proxy for this server":              {global: `http_config: {proxy_url: "http://proxy", no_proxy: other}`, ours: ownLogin, want: "global proxy"},
		"the same relay on another port":       {global: login + ", smtp_smarthost: 'Mail.example:587'", ours: "email_configs: [{to: b, smarthost: 'mail.example:25'}]"},
		"the relay of the site's receivers": {
			global: login, theirs: "email_configs: [{to: b, smarthost: 'mail:25'}]", ours: "email_configs: [{to: b, smarthost: 'mail:25'}]",
		},
		"another relay than theirs": {
			global: login, theirs: "email_configs: [{to: b, smarthost: 'mail:25'}]", ours: "email_configs: [{to: b, smarthost: 'other:25'}]", want: "mail login",
		},
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, checkAlertmanager, fmt.Sprintf(file, c.global, c.theirs, c.ours), c.want)
		})
	}
}
