//go:build !linux

package drill

import (
	"errors"
	"os"
	"testing"
)

func openTerminal(testing.TB) (keyboard, input *os.File, err error) {
	return nil, nil, errors.ErrUnsupported
}

func killGroup(shell *os.Process) error { return shell.Kill() }
