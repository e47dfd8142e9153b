package config

import (
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Alerts configures the notifications that Alertmanager sends.
type Alerts struct {
	DedupWindow    time.Duration
	RepeatInterval time.Duration // 0 for the default of each severity
	WatchdogFile   string        // file with the URL of the dead man's switch; "" for none

	Email     Email
	Slack     Slack
	PagerDuty PagerDuty
	Webhook   Webhook
	Console   Console
	// Routes are the enabled channels of each severity.
	Routes map[string][]string
}

// File names below are absolute paths on the Alertmanager host.

// Email configures notifications by e-mail.
type Email struct {
	Enabled      bool
	Server       string
	Port         int
	From         string
	To           []string
	Username     string
	Password     Secret
	PasswordFile string
	RequireTLS   bool
}

// Slack configures notifications to Slack.
type Slack struct {
	Enabled         bool
	URL             Secret
	URLFile         string
	Channel         string
	Username, Emoji string
}

// PagerDuty configures notifications to PagerDuty.
type PagerDuty struct {
	Enabled bool
	Key     Secret
	KeyFile string
}

// Webhook configures notifications to an HTTP endpoint.
type Webhook struct {
	Enabled bool
	URL     Secret
	Headers map[string]Secret
}

// Console configures alerts in our own log.
type Console struct {
	Enabled   bool
	TokenFile string // file with the token that Alertmanager must send; "" for none
}

// Channels are the notification channels, most urgent first.
var Channels = []string{"pagerduty", "slack", "email", "webhook", "console"}

// Severities are the severities that alerts are routed by.
var Severities = []string{"critical", "warning", "info"}

// defaultRoutes are the channels of each severity if the configuration has none.
var defaultRoutes = map[string][]string{
	"critical": Channels,
	"warning":  {"slack", "email", "webhook", "console"},
	"info":     {"email", "webhook", "console"},
}

// Alerts returns the configuration of notifications.
func (f *File) Alerts() Alerts {
	d := f.c.doc
	a := Alerts{
		DedupWindow: get[time.Duration](d, "alerts.dedup_window"), RepeatInterval: get[time.Duration](d, "alerts.repeat_interval"),
		WatchdogFile: d.absolute("alerts.watchdog_url_file"),
		Email: Email{
			Enabled: get[bool](d, "alerts.email.enabled"),
			Server:  get[string](d, "alerts.email.smtp_server"), Port: int(get[int64](d, "alerts.email.smtp_port")),
			From: get[string](d, "alerts.email.from"), To: slices.Clone(get[[]string](d, "alerts.email.to")),
			Username: get[string](d, "alerts.email.username"), Password: get[Secret](d, "alerts.email.password"),
			PasswordFile: d.absolute("alerts.email.password_file"), RequireTLS: get[bool](d, "alerts.email.require_tls"),
		},
		Slack: Slack{
			Enabled: get[bool](d, "alerts.slack.enabled"),
			URL:     get[Secret](d, "alerts.slack.webhook_url"), URLFile: d.absolute("alerts.slack.webhook_url_file"),
			Channel:  get[string](d, "alerts.slack.channel"),
			Username: get[string](d, "alerts.slack.username"), Emoji: get[string](d, "alerts.slack.icon_emoji"),
		},
		PagerDuty: PagerDuty{
			Enabled: get[bool](d, "alerts.pagerduty.enabled"),
			Key:     get[Secret](d, "alerts.pagerduty.integration_key"), KeyFile: d.absolute("alerts.pagerduty.integration_key_file"),
		},
		Webhook: Webhook{
			Enabled: get[bool](d, "alerts.webhook.enabled"), URL: get[Secret](d, "alerts.webhook.url"),
			Headers: get[map[string]Secret](d, "alerts.webhook.headers"),
		},
		Console: Console{
			Enabled: get[bool](d, "alerts.console.enabled"), TokenFile: d.absolute("alertmanager.webhook_token_file"),
		},
		Routes: map[string][]string{},
	}
	for _, severity := range Severities {
		channels, said := d.settings["alerts.routes."+severity].value.([]string)
		if !said {
			channels = defaultRoutes[severity]
		}
		a.Routes[severity] = slices.DeleteFunc(slices.Clone(channels), func(c string) bool { return !d.switchedOn(c) })
	}
	return a
}

// KeptAlerts is how many alert state changes are kept in memory.
func (f *File) KeptAlerts() int { return int(get[int64](f.c.doc, "monitoring.history.alerts")) }

func (d *document) switchedOn(channel string) bool {
	return get[bool](d, "alerts."+channel+".enabled")
}

// absolute returns the file that a key names as an absolute path, because the program
// that opens it has a different working directory.
func (d *document) absolute(path string) string {
	name := d.filename(path)
	if name == "" {
		return ""
	}
	if abs, err := filepath.Abs(name); err == nil {
		return abs
	}
	return name
}

// requiredKeys are the keys that a channel cannot do without. Each element lists
// alternatives, of which one is enough.
var requiredKeys = map[string][][]string{
	"email":     {{"smtp_server"}, {"from"}, {"to"}},
	"slack":     {{"webhook_url", "webhook_url_file"}},
	"pagerduty": {{"integration_key", "integration_key_file"}},
	"webhook":   {{"url"}},
}

// alerts checks the enabled channels and the webhook token file.
func (d *document) alerts() {
	d.notBlank("alertmanager.webhook_token_file", "it is empty")
	for _, channel := range Channels {
		if !d.switchedOn(channel) {
			continue
		}
		section := "alerts." + channel
		at := d.settings[section+".enabled"].origin
		for _, one := range requiredKeys[channel] {
			if !slices.ContainsFunc(one, func(name string) bool { return d.filled(section + "." + name) }) && !d.failed(section+"."+one[0]) {
				d.fail(at, section+"."+one[0], "is required if %s.enabled is true", section)
			}
		}
	}
	d.slackApp()
	password := d.filled("alerts.email.password") || d.filled("alerts.email.password_file")
	if password != d.filled("alerts.email.username") && d.switchedOn("email") {
		d.fail(d.settings["alerts.email.enabled"].origin, "alerts.email.username", "must be given together with a password")
	}
	for _, severity := range Severities {
		s := d.settings["alerts.routes."+severity]
		channels, _ := s.value.([]string)
		for i, c := range channels {
			if channel(c) == nil && !d.switchedOn(c) { // an unknown channel has been reported already
				d.fail(s.items[i], "alerts.routes."+severity, "%s is not enabled (alerts.%s.enabled)", c, c)
			}
		}
	}
}

// slackApp warns about what Slack ignores if the webhook belongs to an app, as all new ones do:
// https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks. Only the old custom
// integrations, and other programs with such webhooks, follow these settings.
func (d *document) slackApp() {
	address := get[Secret](d, "alerts.slack.webhook_url").Reveal()
	if !d.switchedOn("slack") || address != "" && !strings.HasPrefix(address, "https://hooks.slack.com/") {
		return
	}
	for _, name := range []string{"channel", "username", "icon_emoji"} {
		if path := "alerts.slack." + name; d.settings[path].origin != (Origin{}) { // not a default
			d.warn(d.settings[path].origin, path, "Slack ignores it if the webhook belongs to an app: create the webhook for the right channel, and set name and icon in the app")
		}
	}
}

// filled reports whether a key has a value that is not empty.
func (d *document) filled(path string) bool {
	switch v := d.settings[path].value.(type) {
	case string:
		return v != ""
	case Secret:
		return v != ""
	case []string:
		return len(v) > 0
	}
	return false
}
