package main

import (
	"context"
	"io"
	"log/slog"
	"os"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/grpc/grpclog"
)

// forwardGRPCLog makes gRPC write to the default logger, which logging.Capture sets, instead of
// to standard error. Its variables still select how much it writes. It must be called before
// gRPC is used.
func forwardGRPCLog() {
	severity := strings.ToLower(os.Getenv("GRPC_GO_LOG_SEVERITY_LEVEL"))
	verbosity, _ := strconv.Atoi(os.Getenv("GRPC_GO_LOG_VERBOSITY_LEVEL")) // 0 unless it is a number, as in gRPC

	// A writer also gets the lines of all higher severities.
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

// grpcHeader matches the time and the severity with which a line of gRPC begins.
var grpcHeader = regexp.MustCompile(`^[\d/]+ [\d:]+ [A-Z]+: `)

// grpcLog passes lines of gRPC to the default logger.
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
