package filecheck

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
)

func TestHungCheckTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := checker{file: "slow.yml"}
		got := fmt.Sprint(c.runWithTimeout(func(context.Context) { <-t.Context().Done() }))
		if !strings.HasPrefix(got, c.file) || !strings.Contains(got, "timed out after "+checkTimeout.String()) {
			t.Error(got)
		}
	})
}
