package census

import (
	"strings"
	"testing"
)

func TestCensusPromisesOnlyRealGains(t *testing.T) {
	for want, d := range map[string]Database{
		"to 20.0 MiB, or to 10.0 MiB after":   {Total: 30 << 20, Defragmented: 20 << 20, Compacted: 10 << 20},
		"to 20.0 MiB. A compaction would add": {Total: 30 << 20, Defragmented: 20 << 20, Compacted: 20 << 20},
		"to 10.0 MiB, but only after":         {Total: 30 << 20, Defragmented: 31 << 20, Compacted: 10 << 20},
		"Neither":                             {Total: 30 << 20, Defragmented: 31 << 20, Compacted: 31 << 20},
	} {
		if got := d.describeGain(); !strings.Contains(got, want) {
			t.Errorf("%+v: %s", d, got)
		}
	}
}

func TestFewUnusedLeasesBlameNoClient(t *testing.T) {
	for unused, want := range map[int]bool{1: false, 180: false, 5000: true} {
		var got textReport
		got.writeNotes(&Census{Leases: Leases{Count: unused, Unused: unused}})
		if strings.Contains(got.String(), "a client") != want {
			t.Errorf("%d leases: %s", unused, got.String())
		}
	}
}
