package faulttest

import "slices"

// repeatedBy lists, for the kind of a page, the kinds of warnings that say the same in other words.
var repeatedBy = map[string][]string{
	"latency_slo_burn":       {"latency_high", "latency_slo_burn"},
	"grpc_error_budget_burn": {"grpc_error_budget_burn", "grpc_errors_slow_burn"},
	"wal_fsync_slow":         {"latency_high", "latency_slo_burn"},
	"database_filling_up":    {"database_near_quota", "database_too_large"},
	"alarm_active":           {"database_near_quota", "database_too_large"},
}

// checkNoWarningFollowsPage applies only to our routes, because the others have no inhibition rules.
func (j judge) checkNoWarningFollowsPage() {
	if j.plain || len(j.events) == 0 {
		return
	}

	for _, m := range j.warnings {
		at := m.At.Sub(epoch)
		warning := m.Alerts[0].Labels
		repeats := func(page sentAlert) bool {
			return page.names(warning["cluster"]) && slices.Contains(repeatedBy[page.Labels["kind"]], warning["kind"])
		}

		pages := alertNames(j.open(at), repeats)
		j.require(noWarningFollows, len(pages) == 0, "at %v, %v follows %v", at, m, pages)
	}
}
