package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
)

// RunWithCleanup runs a command that may have to clean up, prints its error and returns the exit code. SIGHUP
// and a closed pipe, which would kill the process, cancel the command's context instead. However often they
// occur, they do not count towards the second Ctrl-C, because they tend to accompany the first.
//
// After a closed pipe, the command ends as quietly as if SIGPIPE had killed it, unless it returns an
// [UnfinishedError].
func RunWithCleanup(ctx context.Context, run Action, stdout, stderr io.Writer) int {
	if !signal.Ignored(syscall.SIGHUP) { // Listening for the signal would undo nohup.
		var stop context.CancelFunc
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stop()
	}

	// Listening for SIGPIPE turns it into a write error. The signal itself is no reason to stop, because a
	// broken connection to etcd raises it too.
	unread := make(chan os.Signal, 1)
	signal.Notify(unread, syscall.SIGPIPE)
	defer signal.Stop(unread)

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var pipeClosed atomic.Bool
	onClosed := func() {
		pipeClosed.Store(true)
		cancel()
	}

	err := run(ctx, &pipeWatcher{to: stdout, onClosed: onClosed}, &pipeWatcher{to: stderr, onClosed: onClosed})
	if _, unfinished := errors.AsType[unfinishedError](err); pipeClosed.Load() && !unfinished {
		return ExitClosedPipe
	}
	return Fail(stderr, err)
}

// UnfinishedError marks err as the failure of a change that had already begun. It may say what was left
// behind, so it is printed even after a closed pipe. UnfinishedError returns nil if err is nil.
func UnfinishedError(err error) error {
	if err == nil {
		return nil
	}
	return unfinishedError{err}
}

type unfinishedError struct{ error }

func (e unfinishedError) Unwrap() error { return e.error }

// pipeWatcher calls onClosed whenever a write fails because the reader has gone.
type pipeWatcher struct {
	to       io.Writer
	onClosed func()
}

// Write implements io.Writer.
func (w *pipeWatcher) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	if errors.Is(err, syscall.EPIPE) {
		w.onClosed()
	}
	return n, err
}
