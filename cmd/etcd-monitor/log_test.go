package main

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// The log goes to the configured file. If that cannot be opened, the error
// names the key.
func TestLogFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "app.log")
	l := config.Logging{Output: "file", File: config.LogFile{Path: path, MaxSize: 1}}
	log, done, err := openLog(t.Context(), l, &slog.LevelVar{}, io.Discard, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	log.Info("here")
	if err := done(); err != nil {
		t.Error(err)
	}
	if text, err := os.ReadFile(path); err != nil || !strings.Contains(string(text), "msg=here") {
		t.Errorf("%q, %v", text, err)
	}
	l.File.Path = filepath.Dir(path)
	if _, _, err := openLog(t.Context(), l, &slog.LevelVar{}, io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), "logging.file.path") {
		t.Errorf("a directory: %v", err)
	}
}
