package benchmark

import (
	"math"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// TestPreciseSecondsHasNoExponent tests that times have no exponent, also if they are long or rounded up.
func TestPreciseSecondsHasNoExponent(t *testing.T) {
	t.Parallel()
	for s, want := range map[float64]string{
		0: "0 ns", 0.0009994: "999 µs", 0.0009996: "1 ms", 0.01234: "12.3 ms", 0.9996: "1 s", 99.94: "99.9 s", 999.6: "1000 s", 3600: "3600 s",
	} {
		if got := display.PreciseSeconds(s); got != want {
			t.Errorf("%g: %q, want %q", s, got, want)
		}
	}
}

func TestTextReportRoundsNumbers(t *testing.T) {
	t.Parallel()
	for want, r := range map[string]Report{
		"offered 50/s, achieved 50/s;":           {Schedule: &Schedule{Offered: 50, Achieved: 50.0128}},
		"offered 2000000/s, achieved 1234568/s;": {Schedule: &Schedule{Offered: 2e6, Achieved: 1234567.8}},
		"open loop: 33.3 operations/s":           {Schedule: &Schedule{}, Settings: Settings{Rate: 100.0 / 3}},
		", 7 % reads":                            {Type: Mixed, Settings: Settings{ReadRatio: 0.07}},
		": 0.412/s succeeded":                    {Throughput: 0.41234},
		"error rate 0.00001 %":                   {Operations: Operations{Succeeded: 1e7, Failed: 1}},
		"10,000 keys, 2.7 MiB,":                  {Preparation: Preparation{Keys: 10_000, Bytes: 2_880_000}},
		"1 key, 288 B,":                          {Preparation: Preparation{Keys: 1, Bytes: 288}},
	} {
		assertPrints(t, r, want)
	}
}

func TestJSONReportDoesNotRoundNumbers(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	err := Report{Schedule: &Schedule{Achieved: 50.0128}}.WriteJSON(&text)
	if err != nil || !strings.Contains(text.String(), "50.0128") {
		t.Errorf("%v: %s", err, &text)
	}
}

func TestSettingsDiffPrintsNoExponent(t *testing.T) {
	t.Parallel()
	before := Report{Settings: Settings{KeySpace: 1_000_000}}
	after := Report{Settings: Settings{KeySpace: 1_000_001}}
	if got, want := strings.Join(settingsDiff(before, after), "; "), "key_space: 1000000, then 1000001"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestMissedSLOPrintsValueDistinctFromTarget(t *testing.T) {
	t.Parallel()
	for name, direction := range map[string]float64{"write_throughput": -1, "p99_latency": 1, "error_rate": 1} {
		for _, target := range []float64{0.001, 0.05, 0.5, 1, 10, 50, 100, 1000, 20_000} {
			for digits := 1; digits <= 12; digits++ {
				actual := target * (1 + direction*math.Pow10(-digits))
				summary := SLOResult{Name: name, Target: target, Actual: &actual}.summary()

				measured, rest, _ := strings.Cut(summary, ", ")
				if strings.HasSuffix(rest, " "+measured) {
					t.Errorf("%s of %v: %s", name, actual, summary)
				}
			}
		}
	}
}
