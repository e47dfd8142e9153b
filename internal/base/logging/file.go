package logging

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"gopkg.in/natefinch/lumberjack.v2"
)

// File is a log file with rotation by lumberjack, as in etcd. Rotated files stay in the same
// directory, with a timestamp in their names.
type File struct {
	Path       string
	MaxSize    int // MiB
	MaxBackups int // rotated files to keep; 0 for no limit
	MaxDays    int // days to keep rotated files; 0 for no limit
	Compress   bool
}

// Open opens the file for appending, and creates it and its directory if necessary. The caller must
// close it after the last line.
func (f File) Open() (io.WriteCloser, error) {
	// lumberjack would report errors only when the first line is written, which would then be lost.
	if err := os.MkdirAll(filepath.Dir(f.Path), 0o755); err != nil {
		return nil, fmt.Errorf("create the directory for the log file: %w", err)
	}
	file, err := os.OpenFile(f.Path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the log file: %w", err)
	}
	// Rotation would rename a pipe or a device, such as /dev/stdout, and put a regular file in its place.
	if info, err := file.Stat(); err == nil && !info.Mode().IsRegular() {
		return file, nil
	}
	if err := file.Close(); err != nil {
		return nil, fmt.Errorf("close the log file: %w", err)
	}

	rotated := &lumberjack.Logger{
		Filename: f.Path, MaxSize: f.MaxSize, MaxBackups: f.MaxBackups, MaxAge: f.MaxDays, Compress: f.Compress,
	}
	if runtime.GOOS == "windows" {
		return deferredRotator{rotated}, nil
	}
	return rotated, nil
}

// deferredRotator keeps appending to a full log file until it can be rotated. Windows cannot rename a file while
// another process is reading it, and lumberjack would drop every line in the meantime.
type deferredRotator struct{ *lumberjack.Logger }

func (l deferredRotator) Write(line []byte) (int, error) {
	n, rotateErr := l.Logger.Write(line)
	if rotateErr == nil || n > 0 {
		return n, rotateErr
	}

	n, err := appendTo(l.Filename, line)
	if err != nil {
		return n, errors.Join(rotateErr, err)
	}
	return n, nil
}

// appendTo adds text to a file, which it creates if necessary.
func appendTo(path string, text []byte) (int, error) {
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}

	n, err := file.Write(text)
	return n, errors.Join(err, file.Close())
}
