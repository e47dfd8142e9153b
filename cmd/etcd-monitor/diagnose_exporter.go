package main

import (
	"cmp"
	"context"
	"net"
	"regexp"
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
	options := exporter.Options{
		ListenAddress: f.exporterAddress(file), ExternalURL: file.ExternalURL(), Network: network, Clusters: monitor.Configs(),
		ClusterID: func(ctx context.Context, name string) cluster.ID {
			view, _ := monitor.RecentView(ctx, name, time.Minute) // The name comes from the fleet, so it exists.
			return view.Verdict.MainCluster
		},
	}

	ctx, cancel := context.WithCancel(ctx)
	result := make(chan map[string]*diagnose.Exporter, 1)
	go func() {
		defer cancel()
		result <- exporter.Ask(ctx, options)
	}()

	return sync.OnceValue(func() map[string]*diagnose.Exporter {
		timeout := time.AfterFunc(exporterWait, cancel)
		defer timeout.Stop()
		return <-result
	})
}

// exporterAddress returns the exporter's listen address. Unlike in serve, the flag's variable overrides the
// configuration file, because the chart uses it to pass on the exporter's flag.
func (f *diagnoseFlags) exporterAddress(file *config.File) string {
	if len(f.listenAddresses) > 0 {
		return f.listenAddresses[0]
	}

	configured, _ := file.ListenAddress()
	defaults, err := textfile.ReadRegular(serviceDefaults, 64<<10)
	if err != nil {
		return configured // Most hosts have no such file. If the address is wrong, the report names it.
	}
	return serviceAddress(string(defaults), configured)
}

// serviceAddress applies the flags and variables in the text of serviceDefaults to the configured address.
func serviceAddress(defaults, configured string) string {
	value := func(flag, variable string) string {
		setting := regexp.MustCompile(`(?m)^[^#;\n]*(?:--` + flag + `[= ]|ETCD_MONITOR_` + variable + `=)["']?([^\s"']+)`)
		if match := setting.FindStringSubmatch(defaults); match != nil {
			return match[1]
		}
		return ""
	}

	host, port, _ := net.SplitHostPort(configured) // The configuration has been validated.
	host = cmp.Or(value("api-host", "API_HOST"), host)
	port = cmp.Or(value("api-port", "API_PORT"), port)
	return cmp.Or(value(`web\.listen-address`, "WEB_LISTEN_ADDRESS"), net.JoinHostPort(host, port))
}
