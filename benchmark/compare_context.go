package benchmark

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// differencesBetween lists the settings in which two results differ, with the names of the results. It returns an
// error if they have different workloads.
func differencesBetween(before, after Result) ([]string, error) {
	if before.Type != after.Type {
		return nil, fmt.Errorf("%s: a %s benchmark cannot be compared with a %s benchmark", before.Name, before.Type, after.Type)
	}

	names := " (" + before.Name + ", then " + after.Name + ")"
	return lists.Map(settingsDiff(before.Report, after.Report), func(d string) string { return d + names }), nil
}

// settingsDiff lists the settings in which two runs differ.
func settingsDiff(a, b Report) []string {
	var out []string
	x, y := a.Settings.byName(), b.Settings.byName()
	x["engine"], y["engine"] = a.Engine, b.Engine
	all := maps.Clone(x)
	maps.Copy(all, y)

	for _, name := range slices.Sorted(maps.Keys(all)) {
		if fmt.Sprint(x[name]) != fmt.Sprint(y[name]) {
			out = append(out, fmt.Sprintf("%s: %s, then %s", name, formatSetting(x[name]), formatSetting(y[name])))
		}
	}
	return out
}

// byName returns the settings under their names in JSON.
func (s Settings) byName() map[string]any {
	settings := map[string]any{}
	text, _ := json.Marshal(s) // Validate admits only finite numbers.
	_ = json.Unmarshal(text, &settings)
	return settings
}

// environmentChanges lists conditions, such as the etcd version, that differ between the runs or
// are unknown. A difference is not an error, because it is often the reason for the comparison.
func environmentChanges(before, after Report) []string {
	a, b := environmentOf(before), environmentOf(after)
	var out []string
	for _, name := range slices.Sorted(maps.Keys(a)) {
		x, y := a[name], b[name]
		switch {
		case x == "" || y == "":
			out = append(out, fmt.Sprintf("%s: %s, then %s", name, cmp.Or(x, "unknown"), cmp.Or(y, "unknown")))
		case x != y:
			out = append(out, fmt.Sprintf("different %s: %s, then %s", name, x, y))
		}
	}
	return out
}

// environmentOf returns the conditions of a run, such as the etcd version, keyed by name. The value
// of an unknown condition is "".
func environmentOf(r Report) map[string]string {
	yesNo := map[bool]string{true: "yes", false: "no"}

	var members, versions, leaders, endpoints, usesTLS []string
	for _, m := range r.Server.Members {
		members = append(members, m.Member)
		if m.Version != "" {
			versions = append(versions, m.Version)
		}
		if m.Leader {
			leaders = append(leaders, m.Member)
		}
	}
	for _, e := range r.Endpoints {
		endpoints = append(endpoints, e.Endpoint)
		usesTLS = append(usesTLS, yesNo[etcd.Secure(e.Endpoint)])
	}

	var login, cores string
	client := r.Server.Client
	if client.Login != nil {
		login = yesNo[*client.Login]
	}
	if client.Cores > 0 {
		cores = fmt.Sprint(client.Cores)
	}

	return map[string]string{
		"cluster":      r.Cluster,
		"members":      joinDistinct(members),
		"etcd version": joinDistinct(versions),
		"leader":       joinDistinct(leaders),
		"endpoints":    joinDistinct(endpoints),
		"TLS":          joinDistinct(usesTLS),
		"login":        login,
		"client cores": cores,
	}
}

func joinDistinct(words []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(words))), " and ")
}

// reliabilityProblems lists the reasons why a run is too unreliable to rule out a regression.
func reliabilityProblems(r Report) []string {
	var out []string
	if r.Stopped != "" || r.Interrupted {
		out = append(out, "incomplete: "+cmp.Or(r.Stopped, "interrupted"))
	}
	if rate := r.Operations.ErrorRate(); rate > maxComparableErrorRate || r.TooManyErrors() {
		out = append(out, formatValue("errors", rate)+" of the operations failed")
	}
	if d := r.Deliveries; d != nil && d.Missing+d.Overtaken > 0 {
		out = append(out, display.Count(d.Missing+d.Overtaken, "event")+" missing or too late to measure")
	}
	return out
}

// runWarnings returns the warnings in a report, each prefixed with the run's name.
func runWarnings(r Result) []string {
	out := reliabilityProblems(r.Report)
	if busy := r.Server.Client.HostBusy; valueOrZero(busy) > hostBusyThreshold {
		out = append(out, "the host's CPU was "+percent(busy)+" busy, so other programs may have delayed the run")
	}
	if b := r.Bottleneck; !slices.Contains([]string{"", "none", "unknown"}, b.What) {
		out = append(out, "bottleneck: "+b.What+": "+strings.Join(b.Evidence, "; "))
	}
	if n := r.Server.LeaderChanges; n > 0 {
		out = append(out, fmt.Sprintf("leader changes: %d", n))
	}
	if n := r.Server.Reconnects; n > 0 {
		out = append(out, fmt.Sprintf("connections lost and reopened: %d", n))
	}
	if r.Missed() {
		out = append(out, "an SLO was not met")
	}
	if r.Leftover != "" {
		out = append(out, "not cleaned up: "+r.Leftover)
	}

	for i, warning := range out {
		out[i] = r.Name + ": " + warning
	}
	return out
}
