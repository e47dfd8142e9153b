//go:build unix

package snapshot

import (
	"os"
	"os/exec"
	"testing"
)

// A copied database has no hash, so only the unpacker can notice that its archive is damaged.
func TestUnpackLineFailsWithTheUnpacker(t *testing.T) {
	t.Chdir(t.TempDir())

	for unpacker, succeeds := range map[string]bool{"echo data": true, "sh -c 'echo data; exit 1'": false} {
		r := Restore{File: `it's "a" (copy).db`, UnpackCommand: unpacker}
		out, err := exec.CommandContext(t.Context(), "sh", "-c", r.unpackLine()).CombinedOutput()
		if (err == nil) != succeeds {
			t.Errorf("%s: %v\n%s", r.unpackLine(), err, out)
		}

		if info, err := os.Stat(r.File); err != nil || info.Mode().Perm() != 0o600 || info.Size() == 0 {
			t.Errorf("%s leaves %v, %v", r.unpackLine(), info, err)
		}
	}
}
