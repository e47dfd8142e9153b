package background

import (
	"runtime"
	"testing"
)

func TestProcessorsAreLimitedOnlyIfNothingNeedsThem(t *testing.T) {
	const all, many = 8, 32
	t.Setenv("GOMAXPROCS", "")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	defer func(earlier func()) { useMachine = earlier }(useMachine)
	useMachine = func() { runtime.GOMAXPROCS(all) }

	// Each change starts from a number that differs from both possible results.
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
