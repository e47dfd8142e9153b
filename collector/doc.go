// Package collector implements the Prometheus exporter. It converts the observed state of the clusters into
// metric families.
//
// The collectors are listed in table.go. Each declares its metrics and has a function that reads a
// fleet.View. Collectors do not query etcd or evaluate its health. Their data has already been gathered in
// one round of requests and evaluated by package cluster. If a value is unknown, its series is omitted.
//
// Metric families are built directly instead of through prometheus.Collector, because names and labels are
// fixed and all values come from one snapshot. Invalid and duplicate names are caught by tests. See
// batch.go for how a scrape gets its snapshot.
package collector
