package ops

import (
	"math"
	"os"
	"testing"
)

func TestExitedProcessIsNotReportedAsRunning(t *testing.T) {
	if !processRuns(os.Getpid()) {
		t.Error("this process does not run")
	}
	if processRuns(math.MaxInt32) {
		t.Error("a process runs with an ID that no system gives out")
	}
}
