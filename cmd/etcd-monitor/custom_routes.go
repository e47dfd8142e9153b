package main

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"time"

	amrouting "github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/promcheck"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// withCustomRoutes reads alerts.custom_routes_file, if that is set. It returns the warnings about that file, and
// those about the configuration that had to wait for it.
func withCustomRoutes(c *config.File) (*config.File, []config.Warning, error) {
	templates, err := rules.Templates()
	if err != nil {
		return nil, nil, err
	}
	return amrouting.LoadCustomRoutes(c, templates)
}

// explainCustomRoutes says what the custom routes do, if they have been read and define anything.
func explainCustomRoutes(c *config.File, besideOwnRoutes bool) (promcheck.CustomRoutesReport, error) {
	if file := c.Alerts().CustomRoutes(); len(file.Used)+len(file.Defined) == 0 {
		return promcheck.CustomRoutesReport{}, nil
	}
	return promcheck.ExplainCustomRoutes(c, besideOwnRoutes, time.Now())
}

// noFallback says why a site whose custom routes lose pages gets no complete configuration.
func noFallback(c *config.File) string {
	return "some pages would reach nobody, and no receiver is notified at all hours: enable a channel, " +
		`or end ` + c.CustomRoutesFile() + ` with a route for severity="critical"`
}

// loadWithRoutes is like loadAndWarn, for the commands that render the routes.
func (s *settings) loadWithRoutes(ctx context.Context, stderr io.Writer, sections ...string) (*config.File, error) {
	c, err := s.loadAndWarn(ctx, stderr, sections...)
	if err != nil {
		return nil, err
	}

	c, warnings, err := withCustomRoutes(c)
	s.Print(stderr, warnings)
	return c, err
}

// loadForRules is like loadAndWarn, for the commands that render or check the rules. They need the custom routes
// only if a receiver in that file can decide which helper alerts are kept.
func (s *settings) loadForRules(ctx context.Context, stderr io.Writer) (*config.File, error) {
	c, err := s.loadAndWarn(ctx, stderr, "prometheus")
	if err != nil || c.HelperAlerts() || c.HelperAlertsAreSet() && c.WatchdogHasReceiver() {
		return c, err
	}

	c, warnings, err := checkCustomRoutes(c)
	s.Print(stderr, warnings)
	return c, err
}

// checkCustomRoutes is like withCustomRoutes, but accepts that this host does not have the file.
func checkCustomRoutes(c *config.File) (*config.File, []config.Warning, error) {
	file := c.CustomRoutesFile()
	if _, err := os.Stat(file); file == "" || !errors.Is(err, fs.ErrNotExist) {
		return withCustomRoutes(c)
	}

	missing := config.Warning{
		Origin:  config.Origin{Source: config.InFile, Name: file},
		Message: "file not found, so the routes were not checked: `render all` needs alerts.custom_routes_file, but `serve` does not",
	}
	return c, []config.Warning{missing}, nil
}
