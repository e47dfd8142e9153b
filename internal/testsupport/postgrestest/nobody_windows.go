package postgrestest

import "os/exec"

// AsNobody does nothing on Windows.
func AsNobody(*exec.Cmd) {}

// GiveToNobody does nothing on Windows.
func GiveToNobody(string) error { return nil }
