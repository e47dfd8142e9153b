// Package etcdmonitor is the root of the module, and has no code.
//
// The binary is in cmd/etcd-monitor. Other modules can import collector (the exporter),
// benchmark, rules and dashboards. Their exported names are stable, and so are the fields
// and methods that are reachable from them, even in types that are defined under internal.
// See docs/stability.md.
package etcdmonitor
