package drill

import (
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// openTerminal returns both ends of a new pseudo-terminal, which is closed when the test ends. Drills need
// one because commands prompt for confirmation only if their input is a terminal.
func openTerminal(t testing.TB) (keyboard, input *os.File, err error) {
	if keyboard, err = os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		return nil, nil, err
	}
	t.Cleanup(func() { _ = keyboard.Close() })

	if err := unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		return nil, nil, fmt.Errorf("unlock the terminal: %w", err)
	}
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	if err != nil {
		return nil, nil, fmt.Errorf("find the terminal: %w", err)
	}

	if input, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		return nil, nil, err
	}
	t.Cleanup(func() { _ = input.Close() })
	return keyboard, input, nil
}

// killGroup kills a shell and every command in its process group.
func killGroup(shell *os.Process) error { return unix.Kill(-shell.Pid, unix.SIGKILL) }
