package config

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// AlertmanagerRetention is how long Alertmanager remembers a notification by default.
const AlertmanagerRetention = 120 * time.Hour

// warnUndeliverable warns about valid settings with which Alertmanager would not do what they ask for.
func (d *document) warnUndeliverable(a Alerts) {
	d.warnEmail(a.Email)
	d.warnWebhook(a.Webhook)
	d.warnRepeatInterval(a)
}

// warnRoutes warns about valid routes that probably do not lead where the user expects.
func (d *document) warnRoutes() {
	if !d.channelsAreKnown() {
		return
	}

	a := d.alerts()
	d.warnReplacedChannels()
	d.warnEmptyRoutes(a)
	d.warnUnroutedChannels(a)
	d.warnNoPaging(a)
}

// warnEmptyRoutes says where alerts go if their severity has no channel. It does so if the user wrote an empty
// list, probably to discard them, and if they would page.
func (d *document) warnEmptyRoutes(a Alerts) {
	fallback := a.CatchAll()
	if fallback == "" {
		return
	}

	for _, severity := range Severities {
		path := "alerts.routes." + severity
		surprising := d.isExplicit(path) || fallback == "pagerduty"
		if !a.needsCatchAll(severity) || !surprising {
			continue
		}

		at := cmp.Or(d.settings[path].origin, d.settings["alerts.pagerduty.enabled"].origin)
		if severity == "critical" {
			d.warnNoEffect(at, path, "has no channel that reaches a person, so pages go to %s", fallback)
		} else {
			d.warnNoEffect(at, path, "has no channel, so alerts of severity %s go to %s: to only log them, route them to console", severity, fallback)
		}
	}
}

// warnUnroutedChannels warns about enabled channels that no route leads to.
func (d *document) warnUnroutedChannels(a Alerts) {
	used := []string{a.CatchAll(), "console"} // The console is enabled without being asked for.
	used = append(used, a.customRoutes.Used...)
	if a.WatchdogFile == "" {
		used = append(used, "webhook")
	}
	for _, channels := range a.Routes {
		used = append(used, channels...)
	}

	for _, channel := range Channels {
		if !a.Enabled(channel) || slices.Contains(used, channel) {
			continue
		}

		path := customRoutesKey
		if a.UsesBundledReceiver(channel) {
			path = "alerts." + channel + ".enabled"
		}
		d.warnNoEffect(d.settings[path].origin, path, "has no effect: alerts.routes sends nothing to %s", channel)
	}
}

func (d *document) warnRepeatInterval(a Alerts) {
	const path = "alerts.repeat_interval"
	switch at := d.settings[path].origin; {
	case a.RepeatInterval > AlertmanagerRetention:
		d.warnNoEffect(at, path, "notifications repeat after %s unless you raise Alertmanager's --data.retention", FormatDuration(AlertmanagerRetention))
	case a.RepeatInterval > 0 && a.RepeatInterval < a.DedupWindow:
		d.warnNoEffect(at, path, "notifications repeat no sooner than alerts.dedup_window allows (%s)", FormatDuration(a.DedupWindow))
	}
}

// secretPattern matches a URL and an integration key of PagerDuty.
var secretPattern = lazyregexp.New(`(?i)^\s*(https?://|hooks\.slack\.com/|[0-9a-f]{32}$)`)

// LooksLikeSecret reports whether what was given as the name of a file is the secret that belongs in that file.
func LooksLikeSecret(filename string) bool { return secretPattern.MatchString(filename) }

// maskMisplacedSecrets removes secrets that were given as file names, because file names are printed and served.
func (d *document) maskMisplacedSecrets() {
	for _, key := range []struct {
		path  string
		inUse bool
	}{
		{path: "alerts.watchdog_url_file", inUse: true},
		{path: "alerts.slack.webhook_url_file", inUse: d.channelEnabled("slack")},
		{path: "alerts.pagerduty.integration_key_file", inUse: d.channelEnabled("pagerduty")},
		{path: "alerts.email.password_file", inUse: d.channelEnabled("email")},
	} {
		if !LooksLikeSecret(get[string](d, key.path)) {
			continue
		}

		at := d.settings[key.path].origin
		d.settings[key.path] = setting{value: mask, origin: at}
		if key.inUse {
			d.warnUnusable(at, key.path, "is a URL or key, not the name of a file, so nothing can be sent: "+
				"save it in a file on the Alertmanager host, and name that file")
		}
	}
}
