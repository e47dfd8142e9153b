package backup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Tar archives and copied databases end with zeros, and often have the same size every night.
func TestDamageDoesNotPassToTheNextFileOfThatName(t *testing.T) {
	for filler, identifies := range map[string]bool{"\x00": false, "x": true} {
		file := filepath.Join(t.TempDir(), "nightly")
		if err := os.WriteFile(file, []byte(strings.Repeat(filler, 512)), 0o600); err != nil {
			t.Fatal(err)
		}
		var r Record
		if err := MarkDamaged(t.Context(), &r, file, errors.New("wrong hash")); err != nil {
			t.Fatal(err)
		}
		at, name := Of(file)
		f, err := at.Stat(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}

		if !r.damageAppliesTo(f, r.DamagedTail) {
			t.Errorf("%q: the tested file is not damaged", filler)
		}
		f.Time = f.Time.Add(time.Hour)
		if damaged := r.damageAppliesTo(f, r.DamagedTail); damaged != identifies {
			t.Errorf("%q: a later file is damaged: %t", filler, damaged)
		}
	}
}
