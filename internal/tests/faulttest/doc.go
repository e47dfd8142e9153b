// Package faulttest breaks real etcd clusters and checks the alerts: which ones fire, after how long, and
// whether any fire that should not. It consists only of tests. `make test-integration` runs some of them;
// `make faults` runs all, and writes the results to docs/fault-matrix.md. Other tests replay recordings of
// the same faults, and count the notifications that users would receive.
package faulttest
