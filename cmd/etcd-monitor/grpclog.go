package main

import (
	"context"
	"io"
	"log/slog"
	"os"
	"strconv"
	"strings"

	"google.golang.org/grpc/grpclog"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// forwardGRPCLog redirects gRPC's log from standard error to the default slog logger. gRPC's environment
// variables still control the level. It must be called before gRPC is used.
func forwardGRPCLog() {
	severity := strings.ToLower(os.Getenv("GRPC_GO_LOG_SEVERITY_LEVEL"))
	verbosity, _ := strconv.Atoi(os.Getenv("GRPC_GO_LOG_VERBOSITY_LEVEL")) // As in gRPC, an invalid value means 0.

	// Set only one writer to avoid duplicates. gRPC copies each message to the writers for all lower
	// severities.
	infos, warnings, errs := io.Discard, io.Discard, io.Discard
	switch {
	case severity == "info", os.Getenv("ETCD_CLIENT_DEBUG") != "":
		infos = grpcLog{}
	case severity == "warning":
		warnings = grpcLog{}
	default:
		errs = grpcLog{}
	}
	grpclog.SetLoggerV2(grpclog.NewLoggerV2WithVerbosity(infos, warnings, errs, verbosity))
}

// grpcHeader matches the timestamp and severity at the start of a gRPC log line.
var grpcHeader = lazyregexp.New(`^[\d/]+ [\d:]+ [A-Z]+: `)

// grpcLog forwards gRPC log lines to the default logger.
type grpcLog struct{}

// Write implements io.Writer.
func (grpcLog) Write(p []byte) (int, error) {
	header := grpcHeader.Find(p)
	level := slog.LevelWarn
	if strings.HasSuffix(string(header), "INFO: ") {
		level = slog.LevelInfo
	}

	slog.Log(context.Background(), level, "gRPC log message", "detail", strings.TrimSpace(string(p[len(header):])))
	return len(p), nil
}
