package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// The log goes to the configured file. If that cannot be opened, the error
// names the key.
func TestLogIsWrittenToConfiguredFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "app.log")
	l := config.Logging{Output: "file", File: config.LogFile{Path: path, MaxSize: 1}}
	log, err := openLog(t.Context(), l, io.Discard, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	log.Info("here")
	if err := log.close(); err != nil {
		t.Error(err)
	}
	if text, err := os.ReadFile(path); err != nil || !strings.Contains(string(text), "msg=here") {
		t.Errorf("%q, %v", text, err)
	}
	l.File.Path = filepath.Dir(path)
	if _, err := openLog(t.Context(), l, io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), "logging.file.path") {
		t.Errorf("a directory: %v", err)
	}
}

// Neither logging nor the exit waits for a reader that has stalled, and the exit code is kept.
func TestStalledLogReaderDoesNotBlockExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stderr := stalledWriter{t.Context().Done()}
		// An audit line waits for the reader until the signal to stop.
		ctx, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		log, err := openLog(ctx, config.Logging{}, io.Discard, stderr)
		if err != nil {
			t.Fatal(err)
		}

		began := time.Now()
		log.Info("first")
		log.audit.Info("change")
		log.Info("last")
		code := cli.Fail(stderr, log.finish(stderr, cli.UsageError(io.EOF)))
		if took := time.Since(began); took > 10*time.Second || code != cli.ExitUsage {
			t.Errorf("exit code %d after %v", code, took)
		}
	})
}

type stalledWriter struct{ until <-chan struct{} }

func (w stalledWriter) Write(p []byte) (int, error) {
	<-w.until
	return len(p), nil
}
