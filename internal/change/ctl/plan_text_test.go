package ctl

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

func TestKeyTableSumsUpItsSmallestGroups(t *testing.T) {
	var p ops.Plan
	for day := range 12 {
		p.KeyGroups = append(p.KeyGroups, ops.UsageGroup{Name: fmt.Sprintf("/ci/logs/%d/", day), Keys: 5, Bytes: 1 << 20})
	}
	p.KeyGroups = append(p.KeyGroups, ops.UsageGroup{Name: "/shop/orders/", Keys: 7, Bytes: 9 << 20})

	text := formatPlan(&p)
	for _, want := range []string{"KEY\n  /ci/logs/0/", "/shop/orders/", "and 3 more with 15 keys and 3.0 MiB"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}
