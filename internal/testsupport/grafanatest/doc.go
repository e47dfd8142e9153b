// Package grafanatest finds out what a person sees on a dashboard. It does the part of Grafana's server:
// it replaces variables with values and sends the queries to Prometheus. Grafana's own library, which
// tools/display runs, turns the results into text and colour.
package grafanatest
