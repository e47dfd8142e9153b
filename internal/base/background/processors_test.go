package background

import (
	"runtime"
	"testing"
)

func TestProcessorsAreLimitedOnlyIfNothingNeedsThem(t *testing.T) {
	const many = 32
	t.Setenv("GOMAXPROCS", "")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	runtime.SetDefaultGOMAXPROCS()
	all := runtime.GOMAXPROCS(0)

	// Each change starts from a number that differs from both possible results on any machine.
	after := func(change func()) int {
		runtime.GOMAXPROCS(all + many)
		change()
		return runtime.GOMAXPROCS(0)
	}
	limit, lift := func() { LimitProcessors(true) }, func() { LimitProcessors(false) }
	defer lift()

	var release func()
	got := [5]int{after(limit), after(func() { release = UseAllProcessors() }), after(limit), after(func() { release() }), after(lift)}
	if want := [5]int{fewProcessors, all, all, fewProcessors, all}; got != want {
		t.Errorf("processors: %v, want %v", got, want)
	}

	t.Setenv("GOMAXPROCS", "8")
	if got := after(limit); got != all+many {
		t.Errorf("an explicit GOMAXPROCS was changed to %d", got)
	}
}
