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

// exitWait limits each step of the exit that a stalled reader can block.
const exitWait = 2 * time.Second

// serverLog is the log of serve, which must go on monitoring if nobody reads it.
type serverLog struct {
	*slog.Logger

	audit *slog.Logger // writes to the same place, but drops nothing
	level slog.LevelVar
	queue *logging.Queue
	ends  []func() error // to be called after the last line
}

// openLog opens the configured log. The caller must close it.
func openLog(ctx context.Context, c config.Logging, stdout, stderr io.Writer) (*serverLog, error) {
	l, to := &serverLog{}, stderr
	switch c.Output {
	case "stdout":
		to = stdout
	case "file":
		file, err := textfile.Await(ctx, logging.File(c.File).Open) // a pipe waits for its reader
		if err != nil {
			return nil, fmt.Errorf("logging.file.path: %w", err)
		}
		to = file
		l.ends = append(l.ends, func() error { return withinExitWait(file.Close) })
	}

	l.queue = logging.NewQueue(to)
	l.queue.OnGap = func(dropped uint64) { l.Warn("log lines were dropped because the reader stalled", "lines", dropped) }

	var err error
	l.Logger, err = l.newLogger(c, l.queue)
	if err == nil {
		l.audit, err = l.newLogger(c, l.queue.Lossless(ctx))
	}
	if err != nil {
		return nil, errors.Join(err, l.close())
	}
	return l, nil
}

func (l *serverLog) newLogger(c config.Logging, to io.Writer) (*slog.Logger, error) {
	logger, flush, err := logging.New(logging.Options{Writer: to, Level: c.Level, Format: c.Format, Var: &l.level})
	if err != nil {
		return nil, err
	}

	l.ends = append(l.ends, flush)
	return logger, nil
}

// close writes the remaining lines, and reports those that were lost.
func (l *serverLog) close() error {
	err := l.queue.Flush()
	for _, end := range l.ends {
		err = errors.Join(err, end())
	}
	return err
}

// finish closes the log, and prints its losses and the result of serve. Left to the caller, that
// could block the exit for ever. The error that it returns only decides the exit code.
func (l *serverLog) finish(stderr io.Writer, result error) error {
	losses := l.close()
	_ = withinExitWait(func() error { // If standard error is blocked, there is nowhere to say so.
		cli.Fail(stderr, losses)
		cli.Fail(stderr, result)
		return nil
	})

	if result == nil {
		return nil
	}
	return cli.LoggedError(result)
}

// withinExitWait runs a step of the exit, and abandons it after exitWait.
func withinExitWait(step func() error) error {
	done := make(chan error, 1)
	go func() { done <- step() }()

	select {
	case err := <-done:
		return err
	case <-time.After(exitWait):
		return fmt.Errorf("cannot close the log: still blocked after %s", exitWait)
	}
}
