package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/show/bundle"
)

func addRenderDashboards(render *kingpin.CmdClause, runbooks *string) command {
	cmd := render.Command("dashboards", "Print a Grafana dashboard, or write all dashboards to a directory.")
	out := cmd.Flag("out", "Write all dashboards to this directory as NAME.json. "+
		"The directory is created if it does not exist.").NoEnvar().PlaceHolder("DIR").String()
	name := cmd.Arg("NAME", "Name of the dashboard to print.").String()
	s := addOfflineSettings(cmd, append([]string{"prometheus.etcd_selector"}, labelKeys...)...)

	return printCommand(cmd, func(ctx context.Context, stderr io.Writer) ([]byte, error) {
		s.Warn(stderr, cli.NoEffectRule{When: *name != "" && *name != "native", Flags: "prometheus.etcd-selector", Why: "it applies only to the native dashboard"})
		c, err := s.loadAndWarn(ctx, stderr, "prometheus")
		if err != nil {
			return nil, err
		}
		render := func(name string) ([]byte, error) { return dashboards.Render(name, *runbooks, c.Prometheus()) }

		all, err := dashboards.All()
		if err != nil {
			return nil, err
		}
		names := lists.Map(all, func(d dashboards.Dashboard) string { return d.Name })

		switch {
		case *out != "" && *name != "":
			return nil, cli.UsageError(errors.New("NAME and --out cannot be combined: use NAME to print one dashboard, or --out to write them all"))
		case *out != "":
			return writeDashboards(names, *out, render)
		}

		text, err := render(*name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, cli.UsageError(fmt.Errorf("there is no dashboard %q: use one of %s, or --out DIR to write them all", *name, strings.Join(names, ", ")))
		}
		return text, err
	})
}

// writeDashboards writes the dashboards to a directory, and returns their paths as lines.
func writeDashboards(names []string, dir string, render func(name string) ([]byte, error)) (paths []byte, _ error) {
	var files []bundle.File
	for _, name := range names {
		text, err := render(name)
		if err != nil {
			return nil, err
		}
		files = append(files, bundle.File{Name: name + ".json", Text: text})
		paths = fmt.Appendln(paths, filepath.Join(dir, name+".json"))
	}
	return paths, bundle.Write(dir, files)
}
