package main

import (
	"context"
	"errors"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func addRenderConfig(parent *kingpin.CmdClause) command {
	cmd := parent.Command("config", "Print a configuration for the etcd on this host, for use in a permanent installation.")
	s := addOfflineSettings(cmd, "etcd.name", "etcd.platform", "storage.path")
	s.addLocal(cmd)

	return printCommand(cmd, func(ctx context.Context, stderr io.Writer) ([]byte, error) {
		if !s.local {
			return nil, cli.UsageError(errors.New("--local is required; for an etcd on another host, start from config.example.yaml"))
		}
		file, err := s.loadAndWarn(ctx, stderr)
		if err != nil {
			return nil, err
		}
		return config.Render(file), nil
	})
}
