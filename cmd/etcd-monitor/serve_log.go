package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// exitTimeout limits each shutdown step that could block if the log's reader has stalled.
const exitTimeout = 2 * time.Second

// serverLog is the server's logger. It queues its output, so that monitoring continues even if the log's
// reader stalls.
type serverLog struct {
	*slog.Logger

	audit   *slog.Logger // writes to the same output as Logger, but at a fixed level, and never drops lines
	level   slog.LevelVar
	queue   *logging.Queue
	closers []func() error // called after the last line has been written
}

// openLog opens the configured log. The caller must close it.
func openLog(ctx context.Context, c config.Logging, stdout, stderr io.Writer) (*serverLog, error) {
	l, out := &serverLog{}, stderr
	switch c.Output {
	case "stdout":
		out = stdout
	case "file":
		file, err := textfile.Await(ctx, logging.File(c.File).Open) // Opening a named pipe blocks until it has a reader.
		if err != nil {
			return nil, fmt.Errorf("logging.file.path: %w", err)
		}
		out = file
		l.closers = append(l.closers, func() error { return withExitTimeout(file.Close) })
	}

	l.queue = logging.NewQueue(out)
	l.queue.OnGap = func(dropped uint64) { l.Warn("log lines were dropped because the reader stalled", "lines", dropped) }

	var err error
	l.Logger, err = l.newLogger(logging.Options{Writer: l.queue, Format: c.Format, Level: c.Level, LevelVar: &l.level})
	if err == nil {
		l.audit, err = l.newLogger(logging.Options{Writer: l.queue.Lossless(ctx), Format: c.Format, Level: "info"})
	}
	if err != nil {
		return nil, errors.Join(err, l.close())
	}
	return l, nil
}

func (l *serverLog) newLogger(o logging.Options) (*slog.Logger, error) {
	logger, flush, err := logging.New(o)
	if err != nil {
		return nil, err
	}

	l.closers = append(l.closers, flush)
	return logger, nil
}

// close flushes the queue, closes the output and returns an error if any lines were lost.
func (l *serverLog) close() error {
	err := l.queue.Flush()
	for _, closer := range l.closers {
		err = errors.Join(err, closer())
	}
	return err
}

// finish closes the log and prints serveErr, along with any error about lost log lines. It prints them here,
// with a timeout, because a blocked stderr would otherwise prevent the process from exiting. The returned
// error only determines the exit code.
func (l *serverLog) finish(stderr io.Writer, serveErr error) error {
	closeErr := l.close()
	_ = withExitTimeout(func() error { // If stderr is blocked, the timeout cannot be reported anywhere.
		cli.Fail(stderr, closeErr)
		cli.Fail(stderr, serveErr)
		return nil
	})

	if serveErr == nil {
		return nil
	}
	return cli.LoggedError(serveErr)
}

// withExitTimeout runs a shutdown step and abandons it after exitTimeout.
func withExitTimeout(step func() error) error {
	done := make(chan error, 1)
	go func() { done <- step() }()

	select {
	case err := <-done:
		return err
	case <-time.After(exitTimeout):
		return fmt.Errorf("cannot close the log: still blocked after %s", exitTimeout)
	}
}
