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

// Exit codes shared by all commands. Command-specific exit codes start at 3.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitInterrupted = 130 // interrupted by Ctrl-C or SIGHUP
	ExitClosedPipe  = 141 // stopped by a closed pipe; shells report the same code for SIGPIPE
	ExitTerminated  = 143 // terminated by SIGTERM
)

// adviceError is an error whose message may contain shell commands. Fail prefixes only its first line, so
// that the commands can be pasted.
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
			if p.Origin.Source != config.InFile { // No prefix before file:line:column, so that editors can parse it.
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

	if IsUsageError(err) {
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

// IsUsageError reports whether err was marked by [UsageError].
func IsUsageError(err error) bool {
	_, is := errors.AsType[usageError](err)
	return is
}

type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// LoggedError marks err as already logged to standard error. Fail does not print it again, which would break
// the log format.
func LoggedError(err error) error { return loggedError{err} }

type loggedError struct{ error }

func (e loggedError) Unwrap() error { return e.error }

// ExitError wraps err so that Fail returns the given exit code.
func ExitError(code int, err error) error { return exitError{error: err, code: code} }

type exitError struct {
	error

	code int
}

func (e exitError) Unwrap() error { return e.error }

// Interrupted gives err the conventional exit code for SIGINT or SIGTERM if ctx is done. Otherwise it returns
// err unchanged.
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
