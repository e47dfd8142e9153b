// Package firstgc puts off the first garbage collection of a program that imports it. The linked packages allocate
// almost Go's initial 4 MB before main begins. A collection at that point takes a fifth of a short command's CPU time,
// and starts a worker for each processor before the exporter can limit their number.
//
// It must import only the standard library, so that it is initialised before most of those packages.
package firstgc

import (
	"os"
	"runtime"
	"runtime/debug"
	"sync"
)

// percent raises the size of the heap at the first collection to 16 MB, because that size grows with GOGC.
const percent = 400

// restore returns to the usual pace of collections.
var restore = func() {}

func init() {
	if os.Getenv("GOGC") != "" {
		return
	}

	usual := debug.SetGCPercent(percent)
	restore = sync.OnceFunc(func() { debug.SetGCPercent(usual) })

	// Nothing refers to the new object, so the first collection runs its cleanup.
	runtime.AddCleanup(new(*byte), func(restore func()) { restore() }, restore)
}

// Run runs the first collection now, and gives the garbage of the start back to the system. A program must call it
// before it sets a pace of its own, which the first collection would otherwise undo.
func Run() {
	debug.FreeOSMemory()
	restore()
}
