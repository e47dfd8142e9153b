// Package collector is the exporter: it turns what is known about the clusters
// into metric families.
//
// The collectors are listed in table.go. Each declares its metrics and has a function that reads a
// fleet.View. Collectors send no requests and make no decisions: all data in a scrape was gathered
// in one round and evaluated by package cluster. Unknown values have no series.
//
// Families are built directly instead of through prometheus.Collector, because names and
// labels are fixed and all values come from one snapshot. Tests find invalid names and
// duplicates. batch.go explains how a scrape gets that snapshot.
package collector
