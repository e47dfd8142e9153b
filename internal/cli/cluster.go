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

// Loader is config.Load or config.Reload.
type Loader func(file string, o config.Overrides) (*config.File, []config.Warning, error)

// LoadConfig calls load, but ends with ctx even if the file is a pipe to which nobody writes.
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

// SelectCluster returns the cluster with that name or, without a name, the only cluster.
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

// WrongHost explains an error of LoadConfig if the file that should have the named cluster does not exist.
// The command of an alert names both, and may be pasted anywhere.
func WrongHost(err error, file, name string) error {
	if err == nil || file == "" || name == "" {
		return err
	}
	if _, missing := os.Stat(file); !errors.Is(missing, fs.ErrNotExist) {
		return err
	}
	return fmt.Errorf("%s: no such file or directory, so cluster %q is not configured on this host: "+
		"run this command on the exporter's host, using the same configuration file or flags as the exporter", file, name)
}

// WithEndpoints looks up the endpoints of a cluster that has them in a file or in DNS.
func WithEndpoints(ctx context.Context, c config.Cluster) (_ config.Cluster, err error) {
	if c.Endpoints, err = discover.Find(ctx, c); err != nil {
		return c, fmt.Errorf("cluster %s: %w", c.Name, err)
	}
	return c, nil
}
