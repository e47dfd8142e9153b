package config

import "time"

// alertKeys configure where alerts are sent. Only the console channel is used by serve
// itself; `etcd-monitor render alertmanager` turns the rest into a configuration file
// for Alertmanager.
var alertKeys = []key{
	{path: "alertmanager", kind: kindSection, doc: "The Alertmanager that handles the alerts."},
	{path: "alertmanager.urls", kind: kindList, check: each(checkWebURL), needsRestart: true, doc: "URL of the Alertmanager, or of each instance if it is replicated. The API reads alerts and silences from it. If not set, the API only shows the alerts that Alertmanager sends to the webhook."},
	{
		path: "alertmanager.webhook_token_file", kind: kindFile, needsRestart: true,
		doc: "File containing the bearer token that Alertmanager must send to `/api/v1/alerts/webhook`. It is read for each request. " +
			"If there is neither a token nor authentication on the listener, alerts are accepted only from this host.",
	},
	{
		path: "alerts", kind: kindSection,
		doc: "Notification channels. Alertmanager sends the notifications; " +
			"`etcd-monitor render alertmanager` generates its configuration from this section. " +
			"Secrets are written to separate files; see `docs/alerting.md`.",
	},
	{
		path: "alerts.dedup_window", kind: kindDuration, def: "5m", check: durationWithin(time.Second, day),
		doc: "Minimum time between two notifications about the same group of alerts. " +
			"If not set, critical alerts use `1m` so that a second outage opens a new incident.",
	},
	{path: "alerts.repeat_interval", kind: kindDuration, derivedDefault: "1h, 12h and 24h by severity", check: durationWithin(time.Minute, 30*day), doc: "How often a notification is repeated while the alert keeps firing."},
	{
		path: "alerts.watchdog_url_file", kind: kindText,
		doc: "File containing the URL of a dead man's switch: an external service that Alertmanager calls every five minutes and that " +
			"raises an alarm when the calls stop. If not set, these calls go to the `alerts.webhook` channel, provided that it is enabled. " +
			"This is a path on the Alertmanager host. Requires Alertmanager 0.26.",
	},
	{
		path: noPagingKey, kind: kindList, check: each(notEmpty),
		doc: "Exact names of clusters, such as staging, whose critical alerts go only to the channels for warnings. " +
			"None of their alerts reaches PagerDuty, so warnings must have another channel.",
	},
	{
		path: customRoutesKey, kind: kindText,
		doc: "File with your own `routes`, `receivers` and `time_intervals`, in Alertmanager's syntax. " +
			"`render` puts the routes before the channels, and a receiver that is named after a channel replaces it. " +
			"`serve` does not read this file, and it has no effect in the chart.",
	},
	{path: "alerts.email", kind: kindSection, precondition: unlessSetInFile("enabled", requireTrue("enabled")), doc: "Email notifications."},
	{path: "alerts.email.enabled", kind: kindBool, def: "false", doc: "Send alerts by email."},
	{path: "alerts.email.smtp_server", kind: kindText, doc: "The SMTP server, as `HOST` or `HOST:PORT`."},
	{path: "alerts.email.smtp_port", kind: kindInt, def: "587", check: within(1, 65535), doc: "Port of the SMTP server, unless `smtp_server` has one. Port 465 always uses TLS."},
	{path: "alerts.email.from", kind: kindText, check: emailAddress, doc: "Sender address."},
	{path: "alerts.email.to", kind: kindList, check: each(allChecks(notEmpty, emailAddress)), doc: "Recipient addresses."},
	{path: "alerts.email.username", kind: kindText, doc: "User name for the SMTP server. If not set, there is no login, except the global one of [an existing Alertmanager](alerting.md#use-an-existing-alertmanager)."},
	{path: "alerts.email.password", kind: kindSecret, doc: "Password for the SMTP server."},
	{
		path: "alerts.email.password_file", kind: kindText,
		doc: "File containing the password, instead of `password`. This is a path on the Alertmanager host. " +
			"Before Alertmanager 0.27, the file must not end with a newline.",
	},
	{path: "alerts.email.require_tls", kind: kindBool, def: "true", doc: "Use STARTTLS. If false, email is sent unencrypted except to port 465, and a PLAIN login works only with `localhost`."},
	{path: "alerts.slack", kind: kindSection, precondition: unlessSetInFile("enabled", requireTrue("enabled")), doc: "Slack notifications."},
	{path: "alerts.slack.enabled", kind: kindBool, def: "false", doc: "Send alerts to Slack."},
	{path: "alerts.slack.webhook_url", kind: kindSecret, check: checkWebURL, doc: "URL of the incoming webhook."},
	{
		path: "alerts.slack.webhook_url_file", kind: kindText,
		doc: "File containing the URL, instead of `webhook_url`. This is a path on the Alertmanager host.",
	},
	{
		path: "alerts.slack.channel", kind: kindText,
		doc: "Channel to post to. Slack app webhooks ignore this key, `username` and `icon_emoji`: " +
			"they post to the channel that they were created for.",
	},
	{path: "alerts.slack.username", kind: kindText, def: "etcd-monitor", doc: "Sender name to show."},
	{path: "alerts.slack.icon_emoji", kind: kindText, doc: "Emoji to show as the sender's icon."},
	{path: "alerts.pagerduty", kind: kindSection, precondition: unlessSetInFile("enabled", requireTrue("enabled")), doc: "PagerDuty notifications."},
	{path: "alerts.pagerduty.enabled", kind: kindBool, def: "false", doc: "Send alerts to PagerDuty."},
	{path: "alerts.pagerduty.integration_key", kind: kindSecret, doc: "Integration key of an Events API v2 integration."},
	{
		path: "alerts.pagerduty.integration_key_file", kind: kindText,
		doc: "File containing the key, instead of `integration_key`. This is a path on the Alertmanager host.",
	},
	{path: "alerts.webhook", kind: kindSection, precondition: unlessSetInFile("enabled", requireTrue("enabled")), doc: "Notifications to any HTTP endpoint."},
	{path: "alerts.webhook.enabled", kind: kindBool, def: "false", doc: "Send alerts to the webhook. Requires Alertmanager 0.26."},
	{path: "alerts.webhook.url", kind: kindSecret, check: checkWebURL, doc: "URL of the webhook. It may contain a token."},
	{path: "alerts.webhook.headers", kind: kindSecrets, doc: "HTTP headers to send. Headers other than `Authorization` require Alertmanager 0.28. Those that Alertmanager cannot send, such as `User-Agent` or an `Authorization` without a type, are left out with a warning."},
	{path: "alerts.console", kind: kindSection, doc: "Alerts in etcd-monitor's log."},
	{
		path: "alerts.console.enabled", kind: kindBool, def: "true", needsRestart: true,
		doc: "Log an alert when it starts firing and when it is resolved. Alertmanager must be configured to send its alerts to the exporter.",
	},
	{path: "alerts.routes", kind: kindSection, doc: "Channels for each severity. By default, critical alerts go to all channels, and warnings to all but PagerDuty. Informational alerts go to email (or to Slack, if email is off), the webhook and the console. Only enabled channels are used. An empty list does not discard alerts; `[console]` only logs them."},
	{path: "alerts.routes.critical", kind: kindList, check: each(checkChannel), doc: "Channels for critical alerts."},
	{path: "alerts.routes.warning", kind: kindList, check: each(checkChannel), doc: "Channels for warnings."},
	{path: "alerts.routes.info", kind: kindList, check: each(checkChannel), doc: "Channels for informational alerts."},
}

var checkChannel = oneOf("email", "slack", "pagerduty", "webhook", "console")
