package benchmark

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// TestSeconds tests that times have no exponent, also if they are long or rounded up.
func TestSeconds(t *testing.T) {
	t.Parallel()
	for s, want := range map[float64]string{
		0: "0 ns", 0.0009994: "999 µs", 0.0009996: "1 ms", 0.01234: "12.3 ms", 0.9996: "1 s", 99.94: "99.9 s", 999.6: "1000 s", 3600: "3600 s",
	} {
		if got := display.PreciseSeconds(s); got != want {
			t.Errorf("%g: %q, want %q", s, got, want)
		}
	}
}
