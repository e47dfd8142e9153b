package datadir

import "testing"

func TestSnapFileIsNotRequiredFromEtcd37(t *testing.T) {
	w := &wal{snapshots: []raftSnapshot{{index: 5}}}
	w.Commit = 5
	for version, want := range map[string]uint64{"": 0, "3.6.0": 0, "3.7.0": 5, "3.10.0": 5} {
		if got, err := w.newestSnapshot(t.TempDir(), version); got != want || err != nil {
			t.Errorf("%q begins at %d (%v), want %d", version, got, err, want)
		}
	}
}
