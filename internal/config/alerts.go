package config

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Alerts configures the notifications that Alertmanager sends.
type Alerts struct {
	DedupWindow    time.Duration `key:"dedup_window"`
	RepeatInterval time.Duration `key:"repeat_interval"`            // 0 for the default of each severity
	WatchdogFile   string        `key:"watchdog_url_file,absolute"` // file containing the dead man's switch URL; "" for none
	NoPaging       []string      `key:"no_paging"`                  // names of the clusters that page nobody

	// DedupIsDefault is true if the user has not set DedupWindow. The default window does not apply to alerts
	// that page someone.
	DedupIsDefault bool

	Email     Email     `key:"email"`
	Slack     Slack     `key:"slack"`
	PagerDuty PagerDuty `key:"pagerduty"`
	Webhook   Webhook   `key:"webhook"`
	Console   Console   `key:"console"`
	// Routes maps each severity to the enabled channels that receive its alerts.
	Routes map[string][]string

	customRules  []CustomRule
	customRoutes CustomRoutes
}

// File names below are absolute paths on the Alertmanager host.

// Email configures notifications by e-mail.
type Email struct {
	Enabled      bool     `key:"enabled"`
	Server       string   `key:"smtp_server"`
	Port         int      `key:"smtp_port"`
	From         string   `key:"from"`
	To           []string `key:"to"`
	Username     string   `key:"username"`
	Password     Secret   `key:"password"`
	PasswordFile string   `key:"password_file,absolute"`
	RequireTLS   bool     `key:"require_tls"`
}

// Slack configures notifications to Slack.
type Slack struct {
	Enabled  bool   `key:"enabled"`
	URL      Secret `key:"webhook_url"`
	URLFile  string `key:"webhook_url_file,absolute"`
	Channel  string `key:"channel"`
	Username string `key:"username"`
	Emoji    string `key:"icon_emoji"`
}

// PagerDuty configures notifications to PagerDuty.
type PagerDuty struct {
	Enabled bool   `key:"enabled"`
	Key     Secret `key:"integration_key"`
	KeyFile string `key:"integration_key_file,absolute"`
}

// Webhook configures notifications to an HTTP endpoint.
type Webhook struct {
	Enabled bool              `key:"enabled"`
	URL     Secret            `key:"url"`
	Headers map[string]Secret `key:"headers"`
}

// Console configures the channel that writes alerts to etcd-monitor's own log.
type Console struct {
	Enabled   bool   `key:"enabled"`
	TokenFile string // file with the token that Alertmanager must send; "" for none
}

// Channels are the notification channels, most urgent first.
var Channels = []string{"pagerduty", "slack", "email", "webhook", "console"}

// Severities lists the values of the severity label that have a route.
var Severities = []string{"critical", "warning", "info"}

// defaultRoutes maps each severity to the channels that are used if no route is configured for it.
var defaultRoutes = map[string][]string{
	"critical": Channels,
	"warning":  {"slack", "email", "webhook", "console"},
	"info":     {"email", "webhook", "console"},
}

// Alerts returns the notification settings.
func (f *File) Alerts() Alerts { return f.c.doc.alerts() }

func (d *document) alerts() Alerts {
	a := decode[Alerts](d, "alerts")
	a.DedupIsDefault = !d.isExplicit("alerts.dedup_window")
	a.customRules, a.customRoutes = get[[]CustomRule](d, customRulesKey), d.customRoutes
	a.Console.TokenFile = d.absolutePath("alertmanager.webhook_token_file")
	a.Email.Server, a.Email.Port = splitMailServer(a.Email.Server, a.Email.Port)

	a.Routes = map[string][]string{}
	for _, severity := range Severities {
		channels, configured := d.settings["alerts.routes."+severity].value.([]string)
		if !configured {
			channels = defaultRoutes[severity]
		}
		if !configured && severity == "info" && !a.Enabled("email") {
			// E-mail is disabled, so send info alerts to Slack too. Some of them need a person to act, for
			// example to approve a remedy.
			channels = append([]string{"slack"}, channels...)
		}
		a.Routes[severity] = slices.DeleteFunc(slices.Clone(channels), func(c string) bool { return !a.Enabled(c) })
	}
	return a
}

// Enabled reports whether one of the Channels is enabled. A receiver of the site's own enables the channel that
// it is named after.
func (a Alerts) Enabled(channel string) bool {
	if slices.Contains(a.customRoutes.Defined, channel) {
		return true
	}

	switch channel {
	case "email":
		return a.Email.Enabled
	case "slack":
		return a.Slack.Enabled
	case "pagerduty":
		return a.PagerDuty.Enabled
	case "webhook":
		return a.Webhook.Enabled
	}
	return a.Console.Enabled
}

// CatchAll returns the channel for alerts that have no other, or "" if no channel is enabled.
func (a Alerts) CatchAll() string {
	preferred := []string{"slack", "email", "webhook", "pagerduty", "console"}
	return cmp.Or(lists.First(preferred, a.Notifies), lists.First(preferred, a.Enabled))
}

// MaxAlertHistory returns the number of alert state changes to keep in memory.
func (f *File) MaxAlertHistory() int { return int(get[int64](f.c.doc, "monitoring.history.alerts")) }

func (d *document) channelEnabled(channel string) bool {
	path := "alerts." + channel + ".enabled"
	return byPath[path] != nil && get[bool](d, path) // channel is user input, so its key may not exist.
}

// absolutePath returns the file name in the configuration key at path as an absolute path. A relative name
// would not work, because the program that opens the file has a different working directory.
func (d *document) absolutePath(path string) string { return absolute(d.filename(path)) }

// requiredKeys maps each channel to the keys that it requires. Each inner list contains alternatives, of
// which one must be set.
var requiredKeys = map[string][][]string{
	"email":     {{"smtp_server"}, {"from"}, {"to"}},
	"slack":     {{"webhook_url", "webhook_url_file"}},
	"pagerduty": {{"integration_key", "integration_key_file"}},
	"webhook":   {{"url"}},
}

// checkAlerts checks the enabled channels and the webhook token file.
func (d *document) checkAlerts() {
	d.checkNotBlank("alertmanager.webhook_token_file")
	d.maskMisplacedSecrets()

	for _, channel := range Channels {
		if !d.channelEnabled(channel) {
			continue
		}
		section := "alerts." + channel
		at := d.settings[section+".enabled"].origin
		for _, alternatives := range requiredKeys[channel] {
			if !slices.ContainsFunc(alternatives, func(name string) bool { return d.hasValue(section + "." + name) }) && !d.hasProblem(section+"."+alternatives[0]) {
				d.fail(at, section+"."+alternatives[0], "is required if %s.enabled is true", section)
			}
		}
	}

	d.warnSlackAppSettings()

	password := d.hasValue("alerts.email.password") || d.hasValue("alerts.email.password_file")
	if password != d.hasValue("alerts.email.username") && d.channelEnabled("email") {
		d.fail(d.settings["alerts.email.enabled"].origin, "alerts.email.username", "a user name and a password must be set together")
	}
}

// checkRoutes checks that the alerts are routed to enabled channels.
func (d *document) checkRoutes() {
	if !d.channelsAreKnown() {
		return
	}

	a := d.alerts()
	for _, severity := range Severities {
		s := d.settings["alerts.routes."+severity]
		channels, _ := s.value.([]string)
		for i, c := range channels {
			if checkChannel(c) == nil && !a.Enabled(c) { // an unknown channel has been reported already
				d.fail(s.itemOrigins[i], "alerts.routes."+severity, "%s is not enabled (alerts.%s.enabled)", c, c)
			}
		}
	}

	d.checkNoPaging(a)
}

// warnSlackAppSettings warns about the settings that Slack ignores if the webhook belongs to a Slack app,
// as all new webhooks do: https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks.
// Only legacy custom integrations and other Slack-compatible services honour these settings.
func (d *document) warnSlackAppSettings() {
	address := get[Secret](d, "alerts.slack.webhook_url").Reveal()
	if !d.channelEnabled("slack") || address != "" && !strings.HasPrefix(address, "https://hooks.slack.com/") {
		return
	}
	for _, name := range []string{"channel", "username", "icon_emoji"} {
		if path := "alerts.slack." + name; d.isExplicit(path) {
			d.warnNoEffect(d.settings[path].origin, path,
				"Slack ignores this setting for app webhooks: create the webhook for the right channel, and set the name and icon in the Slack app")
		}
	}
}

// hasValue reports whether a key has a value that is not empty.
func (d *document) hasValue(path string) bool {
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
