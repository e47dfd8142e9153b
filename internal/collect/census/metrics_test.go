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
