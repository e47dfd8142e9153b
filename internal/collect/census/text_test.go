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
