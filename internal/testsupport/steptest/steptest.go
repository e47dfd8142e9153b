// Package steptest reads the steps in what etcd-monitor prints.
package steptest

import (
	"regexp"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// call matches the call of a step, pasted or in a script. Its data contains no single quote.
var call = regexp.MustCompile(`ctl step (?:--\S+ )*'(\{[^']*\})'`)

// In returns the steps that a plan, a script or a command calls, in order.
func In(t testing.TB, text string) (steps []step.Step) {
	t.Helper()
	for _, match := range call.FindAllStringSubmatch(text, -1) {
		s, err := step.Parse(match[1])
		if err != nil {
			t.Fatalf("%s: %v", match[0], err)
		}
		steps = append(steps, s)
	}
	return steps
}
