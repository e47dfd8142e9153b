// Package h2 is an alias for package rpc/h2, kept for backward compatibility.
package h2

import "github.com/etcd-monitor/etcd-monitor/benchmark/rpc/h2"

// Engine is an alias for the Engine in package rpc/h2. The zero value is ready to use.
type Engine = h2.Engine
