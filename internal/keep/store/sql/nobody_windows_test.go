package sql

import (
	"os/exec"
	"time"
)

func asNobody(*exec.Cmd) {}

func giveToNobody(string) error { return nil }

func cpuTime() time.Duration { return 0 }
