package config

import (
	"slices"

	"go.yaml.in/yaml/v4"
)

const customRoutesKey = "alerts.custom_routes_file"

// CustomRoutes is the content of alerts.custom_routes_file. [Load] does not read that file, because the exporter
// must start without it.
type CustomRoutes struct {
	// Top is the file's mapping, without aliases. It is nil if no file has been read, and must not be modified.
	Top *yaml.Node
	// Defined has the names of the file's receivers, and Used those of the receivers that its routes lead to.
	Defined, Used []string
	// Empty has the names of the receivers that have no integration.
	Empty []string
	// Secrets lists the secrets that stand in the file itself.
	Secrets []InlineSecret
}

// An InlineSecret says where a secret stands in the custom routes, and what to write instead.
type InlineSecret struct {
	Problem
	// IsWebhookURL is true if the value is a webhook's URL, which Alertmanager treats as a secret whatever it is.
	IsWebhookURL bool
}

// CustomRoutesFile returns the name of the file with the site's own routes, or "" if there is none.
func (f *File) CustomRoutesFile() string { return f.c.doc.filename(customRoutesKey) }

// WithCustomRoutes returns the configuration with the site's own routes, after the checks that Load has had to
// postpone. It returns the warnings of those checks only.
func (f *File) WithCustomRoutes(routes CustomRoutes) (*File, []Warning, error) {
	d := *f.c.doc
	d.warnings, d.ignored = nil, slices.Clone(d.ignored)
	d.customRoutes = routes

	d.checkRoutes()
	if len(d.problems) > 0 {
		return nil, nil, sortProblems(d.problems)
	}
	d.warnRoutes()

	completed := *f.c
	completed.doc = &d
	return &File{&completed}, d.warnings, nil
}

// CustomRoutes returns the site's own routes.
func (a Alerts) CustomRoutes() CustomRoutes { return a.customRoutes }

// UsesBundledReceiver reports whether a channel is enabled, and not replaced by a receiver of the site's.
func (a Alerts) UsesBundledReceiver(channel string) bool {
	return a.Enabled(channel) && !slices.Contains(a.customRoutes.Defined, channel)
}

// Notifies reports whether a channel reaches a person. The bundled console does not: it only writes a log.
func (a Alerts) Notifies(channel string) bool {
	isLog := channel == "console" && a.UsesBundledReceiver(channel)
	return a.Enabled(channel) && !isLog && !slices.Contains(a.customRoutes.Empty, channel)
}

// HasChannels reports whether a channel reaches a person.
func (a Alerts) HasChannels() bool { return slices.ContainsFunc(Channels, a.Notifies) }

// channelsAreKnown is false until the custom routes have been read, because their receivers can enable channels.
func (d *document) channelsAreKnown() bool {
	return !d.hasValue(customRoutesKey) || d.customRoutes.Top != nil
}

// warnReplacedChannels warns about channels that are configured twice.
func (d *document) warnReplacedChannels() {
	for _, channel := range Channels {
		path := "alerts." + channel + ".enabled"
		if slices.Contains(d.customRoutes.Defined, channel) && d.channelEnabled(channel) && d.isExplicit(path) {
			d.warnNoEffect(d.settings[path].origin, path, "the receiver %s in %s replaces the one that this section configures", channel, customRoutesKey)
		}
	}
}
