// Command etcd-monitor-operator configures etcd-monitor to monitor the clusters described by EtcdCluster
// objects in Kubernetes. It runs in the same pod as etcd-monitor.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/run/operator"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stderr); err != nil {
		fmt.Fprintf(os.Stderr, "etcd-monitor-operator: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, stderr io.Writer) error {
	app := kingpin.New("etcd-monitor-operator", "Configures the etcd-monitor instance in the same pod to monitor the clusters described by "+
		"EtcdCluster objects. Part of the Helm chart.")
	app.Version(version.Print("etcd-monitor-operator"))
	app.HelpFlag.Short('h')
	o := operator.Options{}
	app.Flag("config.file", "Base etcd-monitor configuration file, to which the clusters are added.").Required().StringVar(&o.Config)
	app.Flag("volume", "Directory for the resulting configuration and the credentials. "+
		"etcd-monitor reads current/etcd-monitor.yml from this directory.").Required().StringVar(&o.Volume)
	prepare := app.Flag("prepare", "Write an initial configuration without any EtcdCluster so that etcd-monitor can start, then exit. "+
		"An existing configuration is kept.").Bool()
	app.Flag("namespace", "Namespace containing EtcdCluster objects and their Secrets; can be repeated. "+
		"Default: all namespaces.").StringsVar(&o.Namespaces)
	app.Flag("exporter.url", "URL of etcd-monitor.").Default("http://localhost:9379").StringVar(&o.Exporter.URL)
	app.Flag("exporter.token-file", "File containing a token for etcd-monitor, if read access requires one.").StringVar(&o.Exporter.TokenFile)
	app.Flag("exporter.ca-file", "File containing the CA certificate used to verify etcd-monitor. "+
		"Not needed if etcd-monitor is on a loopback address.").StringVar(&o.Exporter.CAFile)
	app.Flag("exporter.server-name", "Name to expect in etcd-monitor's certificate. "+
		"Default: the host in its URL.").StringVar(&o.Exporter.ServerName)
	app.Flag("web.listen-address", "Address on which the operator serves /-/healthy, "+
		"/-/ready and /metrics. Default: none.").StringVar(&o.Listen)
	lease := app.Flag("lease", "Lease used to elect the instance that writes object status, "+
		"as NAMESPACE/NAME.").Default("kube-system/etcd-monitor").String()
	serviceAccountDir := app.Flag("service-account", "Directory containing the token and ca.crt files for "+
		"the API server.").Default("/var/run/secrets/kubernetes.io/serviceaccount").String()
	log := logging.Options{Writer: stderr}
	app.Flag("log.level", "Log level: debug, info, warn or error.").Default("info").StringVar(&log.Level)
	app.Flag("log.format", "Log format: logfmt or json.").Default("logfmt").StringVar(&log.Format)
	if _, err := app.Parse(args); err != nil {
		return err
	}
	if *prepare {
		base, err := textfile.ReadRegular(o.Config, config.MaxFile)
		if err != nil {
			return err
		}
		return operator.Prepare(o.Volume, base)
	}
	logger, flush, err := logging.New(log)
	if err != nil {
		return err
	}
	defer logging.Capture(logger)()
	klog.SetSlogLogger(logger)
	o.Logger = logger
	var hasNamespace bool
	if o.Lease.Namespace, o.Lease.Name, hasNamespace = strings.Cut(*lease, "/"); !hasNamespace {
		return fmt.Errorf("--lease: %q must have the form NAMESPACE/NAME", *lease)
	}
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	o.Lease.Identity = host + "_" + rand.Text()
	if o.API, err = inClusterConfig(*serviceAccountDir); err != nil {
		return err
	}
	if len(o.Namespaces) == 0 {
		o.Namespaces = []string{""}
	}
	return errors.Join(operator.Run(ctx, o), flush())
}

// inClusterConfig returns the configuration for connecting to the API server from a pod. client-go reloads the
// token when it changes.
func inClusterConfig(serviceAccountDir string) (*rest.Config, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, errors.New("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set: the operator must run in a Kubernetes pod")
	}
	token := filepath.Join(serviceAccountDir, "token")
	if _, err := os.Stat(token); err != nil {
		return nil, err
	}
	return &rest.Config{
		Host: "https://" + net.JoinHostPort(host, port), BearerTokenFile: token,
		CAFile:    filepath.Join(serviceAccountDir, "ca.crt"),
		UserAgent: "etcd-monitor-operator/" + version.Version,
		QPS:       100, Burst: 200, // This is enough to read the Secrets for 1,000 objects in ten seconds.
	}, nil
}
