// Package grafanatest computes what a user sees on a dashboard. It acts as Grafana's server, interpolating
// variables and sending the queries to Prometheus. Grafana's own library, run by tools/pinned/display, then turns
// the results into text and colours.
package grafanatest
