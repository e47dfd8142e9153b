package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/discover"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Loader loads a configuration file. It is either config.Load or config.Reload.
type Loader func(file string, o config.Overrides) (*config.File, []config.Warning, error)

// LoadConfig calls load, but returns as soon as ctx is done, even if the file is a pipe that is blocking the read.
func LoadConfig(ctx context.Context, load Loader, file string, o config.Overrides) (*config.File, []config.Warning, error) {
	var warnings []config.Warning
	f, err := textfile.Await(ctx, func() (f *config.File, err error) {
		f, warnings, err = load(file, o)
		return f, err
	})
	if err != nil {
		return nil, nil, err
	}
	return f, warnings, nil
}

// SelectCluster returns the cluster with the given name. If name is empty, there must be exactly one cluster.
func SelectCluster(clusters []config.Cluster, name string) (config.Cluster, error) {
	var names []string
	for _, c := range clusters {
		if c.Name == name || name == "" && len(clusters) == 1 {
			return c, nil
		}
		names = append(names, c.Name)
	}
	if len(names) == 0 {
		return config.Cluster{}, errors.New("the configuration has no clusters")
	}
	if name == "" {
		return config.Cluster{}, fmt.Errorf("--cluster is required, because the configuration has several clusters: %s", strings.Join(names, ", "))
	}
	return config.Cluster{}, fmt.Errorf("--cluster: there is no cluster %q: use one of %s, or run this command on the exporter's host",
		name, strings.Join(names, ", "))
}

// ExplainMissingConfig replaces a LoadConfig error with advice to use the exporter's host, if a cluster was named and
// the configuration file does not exist. Commands in alerts specify both the file and the cluster, and may be
// pasted on any host.
func ExplainMissingConfig(err error, file, name string) error {
	if err == nil || file == "" || name == "" {
		return err
	}
	if _, missing := os.Stat(file); !errors.Is(missing, fs.ErrNotExist) {
		return err
	}
	return fmt.Errorf("%s: no such file or directory, so cluster %q is not configured on this host: "+
		"run this command on the exporter's host, using the same configuration file or flags as the exporter", file, name)
}

// WithEndpoints returns c with its endpoints resolved from a targets file or DNS, if c uses either.
func WithEndpoints(ctx context.Context, c config.Cluster) (_ config.Cluster, err error) {
	if c.Endpoints, err = discover.Find(ctx, c); err != nil {
		return c, fmt.Errorf("cluster %s: %w", c.Name, err)
	}
	return c, nil
}
