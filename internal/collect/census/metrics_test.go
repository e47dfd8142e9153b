package census

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
)

func TestTruncatedMetricLabelsStayDistinct(t *testing.T) {
	long := strings.Repeat("/长\xff", 100)

	values := topGroupValues([]Group{{Name: long + "a"}, {Name: long + "b"}}, maxResources, Size.Stored)

	if len(values) != 2 {
		t.Errorf("got %d series, want 2", len(values))
	}
	for label := range values {
		limits.Label.Check(t, label, label)
	}
}

func TestSmallPrefixesAreCountedAsOther(t *testing.T) {
	c := values{"/large/a": strings.Repeat("v", 1e5), "/small/a": "v", "/small/b": "v"}.count(t)

	keys := c.perResource(func(s Size) int64 { return s.Keys })

	if keys["/large/"] != 1 || keys["other"] != 2 {
		t.Error(keys)
	}
}
