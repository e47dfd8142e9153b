package platform

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// A second reset would drop what was written since the first, and the step for the others would move the only data.
func TestAPastedResetOfK3sRunsOnce(t *testing.T) {
	bin := t.TempDir()
	for name, prints := range map[string]string{"systemctl": "$1", "k3s": "reset", "mv": "mv"} {
		if err := os.WriteFile(bin+"/"+name, []byte("#!/bin/sh\necho "+prints), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	step, _ := OwnRestore(Site{Name: K3s, DataDir: t.TempDir() + inRancher, PlanID: "1"}, "FILE", 0, nil)
	text := strings.Join(step.Commands, "\n") + "\n"

	out, err := exec.CommandContext(t.Context(), "sh", "-c", text+text).Output()
	if string(out) != "stop\nreset\nstart\n" || err == nil {
		t.Errorf("%s: %v", out, err)
	}
}

func TestAFailedStartTakesTheFlagAway(t *testing.T) {
	commands := Site{Name: Systemd}.ForceNewCluster("true")
	const standIn = "systemctl() { echo $1; [ $1 != start ]; }\n"

	out, err := exec.CommandContext(t.Context(), "sh", "-ec", standIn+strings.Join(commands, "\n")).Output()
	if string(out) != "set-environment\nstart\nunset-environment\n" || err == nil {
		t.Errorf("%s: %v", out, err)
	}
}

func TestAnOwnRestoreChecksRoomFirst(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"systemctl", "k3s", "rke2", "rke2-killall.sh", "k0s", "sudo"} {
		if err := os.WriteFile(bin+"/"+name, []byte("#!/bin/sh\necho changed"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	for _, name := range []Name{K3s, RKE2, K0s, OpenShift} {
		for size, fits := range map[int64]bool{1: true, 1 << 60: false} {
			step, _ := OwnRestore(Site{Name: name, DataDir: t.TempDir() + inRancher}, "FILE", size, nil)
			out, err := exec.CommandContext(t.Context(), "sh", "-c", strings.Join(step.Commands, "\n")).CombinedOutput()

			changed, refused := strings.Contains(string(out), "changed"), strings.Contains(string(out), "bytes are needed")
			if changed != fits || refused == fits {
				t.Errorf("%s with %d bytes: %v\n%s", name, size, err, out)
			}
		}
	}
}
