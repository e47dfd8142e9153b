// Package fleet manages the monitored clusters. It queries them on a schedule and on demand, keeps
// state between rounds of requests, and presents each cluster as an immutable [View].
//
// /metrics, the API, the status page and the log all come from that View and from
// the events of its rounds, so they cannot contradict each other. Callers of a
// [Fleet] refer to clusters by name; the Fleet itself opens and closes the
// connections.
package fleet
