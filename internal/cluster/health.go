package cluster

import (
	"slices"
)

// HealthState is the health of a cluster, or of one of its members, in one word.
type HealthState string

// The health states. A cluster whose state is not known is never called healthy.
const (
	Healthy       HealthState = "healthy"
	Degraded      HealthState = "degraded"  // it works, but needs attention
	Unhealthy     HealthState = "unhealthy" // it is not serving requests, or is about to stop
	HealthUnknown HealthState = "unknown"
)

var worstFirst = []HealthState{Unhealthy, HealthUnknown, Degraded, Healthy}

// Compare sorts states, worst first.
func (h HealthState) Compare(other HealthState) int {
	return slices.Index(worstFirst, h) - slices.Index(worstFirst, other)
}

// Severity is how serious a finding is.
type Severity string

// The severities, worst first.
const (
	Critical        Severity = "critical"
	SeverityUnknown Severity = "unknown" // essential information is missing
	Warning         Severity = "warning"
	Info            Severity = "info" // nothing needs to be done now
)

// severities is parallel to worstFirst: each severity maps to the state at the same index.
var severities = []Severity{Critical, SeverityUnknown, Warning, Info}

// Compare sorts severities, worst first.
func (s Severity) Compare(other Severity) int {
	return slices.Index(severities, s) - slices.Index(severities, other)
}

// State returns the health of a cluster whose worst finding has this severity.
func (s Severity) State() HealthState {
	if i := slices.Index(severities, s); i >= 0 {
		return worstFirst[i]
	}
	return HealthUnknown
}
