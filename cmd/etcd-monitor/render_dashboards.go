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

	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		s.Warn(stderr, cli.NoEffectRule{When: *name != "" && *name != "native", Flags: "prometheus.etcd-selector", Why: "it applies only to the native dashboard"})
		c, err := s.loadAndWarn(ctx, stderr, "prometheus")
		if err != nil {
			return err
		}
		render := func(name string) ([]byte, error) { return dashboards.Render(name, *runbooks, c.Prometheus()) }

		all, err := dashboards.All()
		if err != nil {
			return err
		}

		switch {
		case *out != "" && *name != "":
			return cli.UsageError(errors.New("NAME and --out cannot be combined: use NAME to print one dashboard, or --out to write them all"))
		case *out != "":
			return writeDashboards(stdout, all, *out, render)
		}

		text, err := render(*name)
		if errors.Is(err, fs.ErrNotExist) {
			return cli.UsageError(fmt.Errorf("there is no dashboard %q: use one of %s, or --out DIR to write them all", *name, dashboardNames(all)))
		}
		if err == nil {
			_, err = stdout.Write(text)
		}
		return err
	}}
}

func dashboardNames(all []dashboards.Dashboard) string {
	list := lists.Map(all, func(d dashboards.Dashboard) string { return d.Name })
	return strings.Join(list, ", ")
}

// writeDashboards writes all dashboards to a directory and prints the file names.
func writeDashboards(stdout io.Writer, all []dashboards.Dashboard, dir string, render func(name string) ([]byte, error)) error {
	var files []bundle.File
	for _, d := range all {
		text, err := render(d.Name)
		if err != nil {
			return err
		}
		files = append(files, bundle.File{Name: d.Name + ".json", Text: text})
	}
	if err := bundle.Write(dir, files); err != nil {
		return err
	}

	paths := lists.Map(files, func(f bundle.File) string { return filepath.Join(dir, f.Name) })
	_, err := fmt.Fprintln(stdout, strings.Join(paths, "\n"))
	return err
}
