// Package memprofile turns off the sampling of allocations in a program that imports it. Only the exporter's optional
// profiles need the samples, and each one reads more of the executable's tables of functions into memory.
//
// It must import only the runtime, so that it is initialised before any package that allocates much.
package memprofile

import "runtime"

var usualRate = runtime.MemProfileRate

func init() { runtime.MemProfileRate = 0 }

// Enable turns the sampling on again.
func Enable() { runtime.MemProfileRate = usualRate }
