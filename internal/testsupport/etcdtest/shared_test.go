package etcdtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// complaints is a test that keeps its errors in place of failing.
type complaints struct {
	testing.TB
	all []string
}

func (c *complaints) Error(args ...any) { c.all = append(c.all, fmt.Sprint(args...)) }

func TestSharedIsOneClusterThatNobodyMayWrite(t *testing.T) {
	suite.Integration(t)
	suite.Starts(t, "etcd")
	t.Parallel()

	var writer complaints
	t.Run("two users", func(t *testing.T) {
		writer.TB = t
		if one, other := Shared(&writer), Shared(&writer); len(one) != 3 || !slices.Equal(one, other) {
			t.Errorf("the endpoints are %v and %v", one, other)
		}
		_, err := shared.cluster.Client(t, shared.cluster.Member(0).Endpoint()).Put(t.Context(), "key", "value")
		OK(t, err)
	})

	if len(writer.all) != 2 || !strings.Contains(writer.all[0], "has written") {
		t.Errorf("a write has caused the errors %q", writer.all)
	}
	if shared.cluster.Member(0).Running() {
		t.Error("the cluster outlives its users")
	}
}
