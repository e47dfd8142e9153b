package main

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"regexp"
	"slices"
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

	configured, _ := file.ListenAddress()
	return unit.listenAddress(configured)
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

// value returns what a flag or its variable is set to, or "".
func (u unitSettings) value(flag, variable string) string {
	setting := regexp.MustCompile(`(?m)^[^#;\n]*(?:--` + regexp.QuoteMeta(flag) + `[= ]|ETCD_MONITOR_` + variable + `=)["']?([^\s"']+)`)
	if match := setting.FindStringSubmatch(string(u)); match != nil {
		return match[1]
	}
	return ""
}

func (u unitSettings) listenAddress(configured string) string {
	host, port, _ := net.SplitHostPort(configured) // The configuration has been validated.
	host = cmp.Or(u.value("api-host", "API_HOST"), host)
	port = cmp.Or(u.value("api-port", "API_PORT"), port)
	return cmp.Or(u.value("web.listen-address", "WEB_LISTEN_ADDRESS"), net.JoinHostPort(host, port))
}

// externalURL ignores an invalid URL, because the exporter does not start with one.
func (u unitSettings) externalURL(configured *url.URL) *url.URL {
	external, err := url.Parse(u.value("web.external-url", "WEB_EXTERNAL_URL"))
	if err != nil || external.Host == "" {
		return configured
	}
	return external
}
