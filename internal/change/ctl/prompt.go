package ctl

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// canPrompt reports whether the user can be prompted on a terminal. It is false in a batch, where the user would
// not see the prompt.
func (t *target) canPrompt() bool { return t.stdin != nil && cli.IsTerminal(os.Stdin) }

// confirm prompts the user on the terminal and reports whether the answer was yes. It returns false if the
// user cannot be prompted, or if ctx is done before the answer.
func (t *target) confirm(ctx context.Context, stderr io.Writer) bool {
	if !t.canPrompt() {
		return false
	}

	_, _ = fmt.Fprint(stderr, "Continue? [y/N] ")
	answer, err := textfile.Await(ctx, func() (string, error) { return bufio.NewReader(os.Stdin).ReadString('\n') })
	if err != nil {
		_, _ = fmt.Fprintln(stderr)
	}

	answer = strings.ToLower(strings.TrimSpace(answer))
	return answer == "y" || answer == "yes"
}

// notConfirmedError returns the error for a change that the user has not confirmed.
func (t *target) notConfirmedError() error {
	if t.canPrompt() {
		return errors.New("nothing was changed; use --yes to skip the confirmation")
	}
	return errors.New("nothing was changed: cannot ask for confirmation in a batch or without a terminal; use --yes to execute the plan")
}

// askPassword reads a user's password from the terminal without showing it. It gives up when ctx is done.
func askPassword(ctx context.Context, user string) (string, error) {
	terminal := int(os.Stdin.Fd())
	if state, err := term.GetState(terminal); err == nil { // ReadPassword reports the same error.
		// An abandoned read would leave the echo switched off. Restoring it fails only if the terminal has gone.
		defer func() { _ = term.Restore(terminal, state) }()
	}

	fmt.Fprintf(os.Stderr, "Password for %s: ", user)
	typed, err := textfile.Await(ctx, func() ([]byte, error) { return term.ReadPassword(terminal) })
	fmt.Fprintln(os.Stderr)

	switch {
	case ctx.Err() != nil:
		return "", cli.Interrupted(ctx, errors.New("interrupted"))
	case err != nil:
		return "", cli.UsageError(fmt.Errorf("read the password: %w", err))
	}
	return string(typed), nil
}
