package main

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose/exporter"
)

const (
	// exporterWait is how long a finished diagnosis waits for the exporter.
	exporterWait = 800 * time.Millisecond
	// serviceDefaults holds the flags and variables of our systemd unit.
	serviceDefaults = "/etc/default/etcd-monitor"
)

// askExporter asks the exporter on this host while the clusters are being observed. The returned function
// waits briefly for the result. It must be called before the fleet is stopped.
func (f *diagnoseFlags) askExporter(ctx context.Context, file *config.File, monitor *fleet.Fleet) func() map[string]*diagnose.Exporter {
	network, _ := ctx.Value(networkKey{}).(config.Network)
	unit := readUnitSettings()
	options := exporter.Options{
		ListenAddress: f.exporterAddress(file, unit), ExternalURL: unit.externalURL(file.ExternalURL()), Network: network,
		ClusterID: func(ctx context.Context, name string) cluster.ID {
			view, _ := monitor.RecentView(ctx, name, time.Minute) // The name comes from the fleet, so it exists.
			return view.Verdict.MainCluster
		},
	}

	ctx, cancel := context.WithCancel(ctx)
	result := make(chan map[string]*diagnose.Exporter, 1)
	go func() {
		defer cancel()
		options.Clusters = configsWithEndpoints(ctx, monitor)
		result <- exporter.Ask(ctx, options)
	}()

	return sync.OnceValue(func() map[string]*diagnose.Exporter {
		timeout := time.AfterFunc(exporterWait, cancel)
		defer timeout.Stop()
		return <-result
	})
}

// configsWithEndpoints waits for the first lookup of endpoints that come from DNS or a file. They identify a
// cluster that is down.
func configsWithEndpoints(ctx context.Context, monitor *fleet.Fleet) []config.Cluster {
	if slices.ContainsFunc(monitor.Configs(), func(c config.Cluster) bool { return len(c.Endpoints) == 0 }) {
		monitor.Recent(ctx, time.Minute)
	}
	return monitor.Configs()
}

// exporterAddress returns the exporter's listen address. Unlike in serve, the flag's variable overrides the
// configuration file, because the chart uses it to pass on the exporter's flag.
func (f *diagnoseFlags) exporterAddress(file *config.File, unit unitSettings) string {
	if len(f.listenAddresses) > 0 {
		return f.listenAddresses[0]
	}

	return unit.listenAddress(file.ListenAddress())
}

// unitSettings is the text of serviceDefaults, which overrides the exporter's configuration file.
type unitSettings string

func readUnitSettings() unitSettings {
	text, err := textfile.ReadRegular(serviceDefaults, 64<<10)
	if err != nil {
		return "" // Most hosts have no such file. If the address is wrong, the report names it.
	}
	return unitSettings(text)
}

// variable returns the value of a variable, or "". As in systemd, the last assignment counts, and a value
// continues on the next line inside quotes or after a backslash.
func (u unitSettings) variable(name string) string {
	assignment := regexp.MustCompile(`(?m)^[ \t]*(\w+)[ \t]*=[ \t]*(?:"((?s:\\.|[^"])*)"|'([^']*)'|((?:\\\r?\n|.)*))`)

	value := ""
	for _, match := range assignment.FindAllStringSubmatch(string(u), -1) {
		if match[1] == name {
			value = strings.TrimSpace(cmp.Or(match[2:]...))
		}
	}
	return value
}

// flag returns the value of a flag in ARGS, or "".
func (u unitSettings) flag(name string) string {
	setting := regexp.MustCompile(`--` + regexp.QuoteMeta(name) + `[=\s][\s\\"']*([^\s\\"']+)`)
	if match := setting.FindStringSubmatch(u.variable("ARGS")); match != nil {
		return match[1]
	}
	return ""
}

// value returns what a flag or else its variable is set to, or "".
func (u unitSettings) value(flag, variable string) string {
	return cmp.Or(u.flag(flag), u.variable("ETCD_MONITOR_"+variable))
}

// listenAddress follows the precedence of [serveFlags.listenAddresses].
func (u unitSettings) listenAddress(configured string, source config.Source) string {
	ownHost, ownPort := u.value("api-host", "API_HOST"), u.value("api-port", "API_PORT")
	if source == config.Default && ownHost == "" && ownPort == "" {
		return cmp.Or(u.value("web.listen-address", "WEB_LISTEN_ADDRESS"), configured)
	}

	host, port, _ := net.SplitHostPort(configured) // The configuration has been validated.
	return cmp.Or(u.flag("web.listen-address"), net.JoinHostPort(cmp.Or(ownHost, host), cmp.Or(ownPort, port)))
}

// externalURL ignores an invalid URL, because the exporter does not start with one.
func (u unitSettings) externalURL(configured *url.URL) *url.URL {
	external, err := url.Parse(u.value("web.external-url", "WEB_EXTERNAL_URL"))
	if err != nil || external.Host == "" {
		return configured
	}
	return external
}
