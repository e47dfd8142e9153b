package background

import (
	"os"
	"runtime"
	"sync"
)

// fewProcessors is enough for a small exporter. Each further one has its own caches of memory, and a thread.
const fewProcessors = 2

// useMachine gives the process all processors. A test replaces it, because its machine may have only two.
var useMachine = runtime.SetDefaultGOMAXPROCS

var processors struct {
	sync.Mutex // guards the fields below

	limited  bool
	needsAll int // tasks in progress that need all processors
}

// LimitProcessors makes the process use at most two processors, or lifts that limit. An explicit GOMAXPROCS
// takes precedence, and so does UseAllProcessors.
func LimitProcessors(limited bool) { changeProcessors(func() { processors.limited = limited }) }

// UseAllProcessors suspends the limit until release is called.
func UseAllProcessors() (release func()) {
	changeProcessors(func() { processors.needsAll++ })
	return func() { changeProcessors(func() { processors.needsAll-- }) }
}

func changeProcessors(change func()) {
	processors.Lock()
	defer processors.Unlock()
	change()

	switch {
	case os.Getenv("GOMAXPROCS") != "":
	case !processors.limited || processors.needsAll > 0:
		useMachine()
	case runtime.GOMAXPROCS(0) > fewProcessors:
		runtime.GOMAXPROCS(fewProcessors)
	}
}
