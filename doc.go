// Package etcdmonitor is the root of the module, and has no code.
//
// The binary is in cmd/etcd-monitor. Only the packages under api are a stable interface; see docs/stability.md.
package etcdmonitor
