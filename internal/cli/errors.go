package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Exit codes of all commands. A command defines its own from 3 on.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitInterrupted = 130 // by Ctrl-C
	ExitTerminated  = 143 // by SIGTERM
)

// adviceError may contain a block of commands, which could not be pasted with a prefix on each line.
type adviceError interface {
	error
	Advises()
}

// Fail prints an error, one line per problem, and returns the exit code. It masks
// credentials, because errors from libraries may quote the command line or URLs.
func Fail(stderr io.Writer, err error) int {
	if err == nil {
		return ExitOK
	}

	if _, logged := errors.AsType[loggedError](err); logged {
		stderr = io.Discard
	}
	if problems, ok := errors.AsType[config.Problems](err); ok {
		for _, p := range problems {
			if p.Origin.Source != config.InFile { // those begin with file:line:column, which editors understand
				fmt.Fprint(stderr, "etcd-monitor: ")
			}
			fmt.Fprintln(stderr, p.Error())
		}
	} else if _, ok := errors.AsType[adviceError](err); ok {
		fmt.Fprintf(stderr, "etcd-monitor: %s\n", logging.Masked(err.Error()))
	} else {
		for line := range strings.Lines(logging.Masked(err.Error())) {
			fmt.Fprintf(stderr, "etcd-monitor: %s\n", strings.TrimRight(line, "\n"))
		}
	}

	if _, ok := errors.AsType[usageError](err); ok {
		_, _ = fmt.Fprintln(stderr, "etcd-monitor: use --help for help")
		return ExitUsage
	}
	if e, ok := errors.AsType[exitError](err); ok {
		return e.code
	}
	return ExitFailed
}

// UsageError marks err as a mistake in the command line.
func UsageError(err error) error { return usageError{err} }

type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// LoggedError marks err as one that is already in the log on standard error, whose format must
// not be broken by printing it again.
func LoggedError(err error) error { return loggedError{err} }

type loggedError struct{ error }

func (e loggedError) Unwrap() error { return e.error }

// ExitError gives err an exit code of its own.
func ExitError(code int, err error) error { return exitError{error: err, code: code} }

type exitError struct {
	error

	code int
}

func (e exitError) Unwrap() error { return e.error }

// Interrupted adds the conventional exit code to the error of a run that was ended by a
// signal.
func Interrupted(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	switch {
	case err == nil || cause == nil:
		return err
	case strings.Contains(cause.Error(), "terminated"):
		return ExitError(ExitTerminated, err)
	}
	return ExitError(ExitInterrupted, err)
}
