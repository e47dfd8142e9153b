package filecheck

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
)

func TestCheckThatDoesNotEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := checker{file: "slow.yml"}
		got := fmt.Sprint(c.finish(func(context.Context) { <-t.Context().Done() }))
		if !strings.HasPrefix(got, c.file) || !strings.Contains(got, "timed out after "+maxDuration.String()) {
			t.Error(got)
		}
	})
}
