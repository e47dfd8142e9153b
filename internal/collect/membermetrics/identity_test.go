package membermetrics

import (
	"errors"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestMetricsURLRejectsOtherMemberUntilExpiry(t *testing.T) {
	const url = "http://127.0.0.1:1" // Nothing is dialled.
	r := New(Options{})
	defer r.Close()
	r.Follow([]Target{{URL: url}}, []cluster.ID{1, 2})
	serve := func(member cluster.ID, want error) {
		t.Helper()
		if err := r.accept(r.sources[targetKey{url: url}], exposition{member: member}, time.Now()); !errors.Is(err, want) {
			t.Errorf("member %s: got %v, want %v", member, err, want)
		}
	}

	serve(1, nil)
	serve(2, errOtherMember)
	r.Expire()
	serve(2, nil)
	serve(1, errOtherMember)
}
