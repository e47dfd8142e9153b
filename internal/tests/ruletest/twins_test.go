package ruletest

import (
	"cmp"
	"slices"
	"testing"

	"github.com/prometheus/common/model"
)

// A native warning waits 90 seconds for the exporter's alert of the same kind, and scrapes and evaluations may use
// all of that time. With a shorter `for`, it would be sent first, and the fault would be announced twice.
func TestNativeWarningsWaitAsLongAsTheExportersAlerts(t *testing.T) {
	waits := map[string][]model.Duration{}
	for _, r := range rulesOf(t, exporterRules) {
		if r.Alert != "" && r.Labels["severity"] != "critical" {
			waits[r.Labels["kind"]] = append(waits[r.Labels["kind"]], pendingTime(t, r))
		}
	}

	for _, r := range rulesOf(t, nativeRules) {
		twins := waits[r.Labels["kind"]]
		if len(twins) == 0 || r.Labels["severity"] == "critical" {
			continue
		}

		if got, want := pendingTime(t, r), slices.Min(twins); got < want {
			t.Errorf("%s fires after %v, but the exporter's alert only after %v", r.Alert, got, want)
		}
	}
}

func pendingTime(t *testing.T, r rule) model.Duration {
	t.Helper()
	d, err := model.ParseDuration(cmp.Or(r.For, "0s"))
	if err != nil {
		t.Fatal(err)
	}
	return d
}
