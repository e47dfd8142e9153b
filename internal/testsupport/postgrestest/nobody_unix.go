//go:build unix

package postgrestest

import (
	"os"
	"os/exec"
	"syscall"
)

const nobody = 65534

// AsNobody makes a program run as nobody if we are root, because PostgreSQL
// refuses to run as root.
func AsNobody(cmd *exec.Cmd) {
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
}

// GiveToNobody makes nobody the owner of a directory.
func GiveToNobody(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return os.Chown(dir, nobody, nobody)
}
