package app

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Configuration is the configuration from file, flags and environment, with the resulting
// settings.
type Configuration struct {
	Settings
	File     *config.File // nil if the settings come from elsewhere
	Warnings []config.Warning
}

// ErrNoConfigFile is returned by Reload if there is no configuration file.
var ErrNoConfigFile = errors.New("there is no configuration file to load")

// Reload reads the configuration and applies its clusters, intervals, thresholds, access and log level. If it
// fails, nothing changes. Unchanged clusters keep their connections, history and counters. Changes that require a
// restart are logged.
func (a *App) Reload() error { return a.reloadFile(false) }

// reloadFile implements Reload. If retry is true, an error identical to the previous one is not logged again.
func (a *App) reloadFile(retry bool) error {
	a.reloadMu.Lock()
	defer a.reloadMu.Unlock()

	if a.opts.Load == nil {
		return ErrNoConfigFile
	}

	c, err := a.opts.Load()
	if err == nil {
		err = a.apply(c.Settings)
	}
	a.exporter.Reloaded(err == nil, time.Now())

	if err != nil {
		if !retry || a.lastReloadError != err.Error() {
			a.opts.Logger.Error("reload failed, keeping the old configuration", "err", err)
			a.events.Add(store.Event{
				Time: time.Now().UTC(), Type: store.ConfigRejected, Severity: store.Warning,
				Message: "The new configuration was rejected, and the old one remains active: " + err.Error(),
			})
		}
		a.lastReloadError = err.Error()
		return err
	}

	a.lastReloadError = ""
	if c.File != nil {
		previous := a.activeConfig.Swap(a.opts.File.AfterReload(c.File))
		a.opts.Web.Authenticator.SetTokensFile(c.File.Identity().TokensFile)
		if err := logging.SetLevel(a.opts.LogLevel, c.File.Logging().Level); err != nil {
			a.opts.Logger.Error("cannot set the log level", "err", err)
		}
		a.logConfiguration(c)
		if changed := a.opts.File.KeysNeedingRestart(c.File); len(changed) > 0 {
			a.opts.Logger.Warn("changed keys take effect after a restart", "keys", strings.Join(changed, ", "))
		}
		if changed := config.KeysNeedingRender(previous, c.File); len(changed) > 0 {
			a.opts.Logger.Warn("changed keys take effect once the rules are rendered again", "keys", strings.Join(changed, ", "))
		}
	}

	a.opts.Logger.Info("configuration loaded", "clusters", len(c.Clusters))
	a.events.Add(store.Event{
		Time: time.Now().UTC(), Type: store.ConfigReloaded, Severity: store.Info, Message: "The configuration was reloaded",
		Data: map[string]any{"clusters": len(c.Clusters)},
	})
	return nil
}

// logConfiguration logs warnings about the active configuration, and its settings at level debug.
func (a *App) logConfiguration(c Configuration) {
	log := a.opts.Logger
	for _, w := range c.Warnings {
		log.Warn("configuration warning", "at", w.Origin.String(), "key", w.Key, "warning", w.Message)
	}
	for _, cluster := range c.Clusters {
		if cluster.TLS.InsecureSkipVerify {
			log.Warn("etcd's certificates are not verified", "cluster", cluster.Name)
		}
	}
	if c.File == nil {
		return
	}

	for _, note := range config.LimitNotes(c.File) {
		log.Warn("a limit does not apply as written", "at", note.Origin.String(), "key", note.Key, "note", note.Message)
	}

	if !log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	for _, v := range c.File.Values() {
		if v.Origin.Source != config.Default {
			log.Debug("setting", "key", v.Key, "value", v.Text, "origin", v.Origin.String())
		}
	}
}

// pollConfigFile reloads the file whenever it has changed, until ctx ends.
func (a *App) pollConfigFile(ctx context.Context) {
	if a.opts.PollInterval <= 0 || a.opts.Path == "" {
		return
	}
	for background.Sleep(ctx, a.opts.PollInterval) {
		if a.fileChanged() {
			_ = a.reloadFile(true) // reloadFile logs any error
		}
	}
}

// fileChanged reports whether the file differs from the active configuration. After a
// failed reload it returns true if the file exists, because another file that it refers to
// may have appeared.
func (a *App) fileChanged() bool {
	a.reloadMu.Lock()
	defer a.reloadMu.Unlock()
	if a.lastReloadError != "" {
		_, err := textfile.WithTimeout(a.opts.Path, func() (os.FileInfo, error) { return os.Stat(a.opts.Path) })
		return err == nil
	}
	return a.activeConfig.Load().Changed(a.opts.Path)
}
