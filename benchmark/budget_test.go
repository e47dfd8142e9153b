package benchmark

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// sizes returns members with a quota of 100 MiB each, with their applied
// indexes and their sizes in MiB. A negative size means a member that does not
// respond.
func sizes(applied, index uint64, sizes ...int64) (cluster.Verdict, map[cluster.ID]cluster.Quota) {
	var v cluster.Verdict
	quotas := map[cluster.ID]cluster.Quota{}
	for i, size := range sizes {
		id := cluster.ID(i + 1)
		m := cluster.Member{ID: id, Label: "m" + string(rune('0'+i))}
		if size >= 0 {
			m.Status = &cluster.Status{
				DBSize: cluster.Known(size << 20), RaftIndex: cluster.Known(index), Applied: cluster.Known(applied),
			}
			quotas[id] = cluster.Quota{Bytes: 100 << 20}
		}
		v.Members = append(v.Members, m)
	}
	return v, quotas
}

func TestQuotaBudgetLimitsWrites(t *testing.T) {
	request := make([]byte, 1<<20)
	start := time.Now()
	// begin returns a room with 100 MiB, for writes that cost 1.5 MiB each,
	// apart from the holes.
	begin := func(share float64, members ...int64) *quotaBudget {
		c := Default()
		c.Type, c.ValueSize, c.Fuse.QuotaShare = Write, 1<<20, share
		r := newQuotaBudget(c)
		v, quotas := sizes(1, 1, members...)
		r.update(sizeCheck{at: start}, v, quotas)
		return r
	}
	// write makes writes until one is refused. answered says whether they
	// succeed.
	write := func(r *quotaBudget, most int, answered bool) int {
		for n := range most {
			if !r.reserve(rpc.Put, request) {
				return n
			}
			if answered {
				r.acknowledge(rpc.Put, request)
			}
		}
		return most
	}
	// after checks the sizes.
	after := func(r *quotaBudget, seconds int, applied, index uint64, members ...int64) {
		v, quotas := sizes(applied, index, members...)
		l := r.beginCheck()
		l.at = start.Add(time.Duration(seconds) * time.Second)
		r.update(l, v, quotas)
	}

	if n := write(begin(0, 99), 1000, true); n != 1000 {
		t.Errorf("without a limit: %d writes", n)
	}
	if n := write(begin(0.8, 10, 40, 20), 1000, true); n < 15 || n > 26 {
		t.Errorf("%d writes fit into 40 MiB", n)
	}

	r := begin(0.8, 0)
	if !r.reserve(rpc.Range, request) || write(r, 20, true) != 20 {
		t.Error("20 writes do not fit into 80 MiB")
	}
	after(r, 1, 50, 50, 20) // too early for the size to include them
	if n := r.includedBytes(start.Add(time.Second), 50); n != 0 {
		t.Errorf("%d bytes count as included immediately", n)
	}
	after(r, 2, 50, 50, 20)
	if n := write(r, 1000, true); n < 25 || n > 40 {
		t.Errorf("%d more writes fit into 60 MiB", n)
	}

	silent := begin(0.8, 0)
	write(silent, 20, true)
	for s := range 10 {
		after(silent, 1+s, 50, 50, -1)
	}
	if n := write(silent, 1000, true); n > 30 {
		t.Errorf("%d more writes while the size is unknown", n)
	}
	if err := silent.exhaustedError(); !strings.Contains(err.Error(), "with further writes, the database of member m0 could reach 80 % of its quota of 100.0 MiB (its size was 0.0 MiB") {
		t.Error(err)
	}

	behind := begin(0.8, 0)
	write(behind, 20, true)
	for s := range 10 {
		after(behind, 1+s, 10, 50, 5)
	}
	if n := write(behind, 1000, true); n > 30 {
		t.Errorf("%d more writes before the member has applied the first ones", n)
	}

	failed := begin(0.8, 0)
	write(failed, 20, false)
	for s := range 10 {
		after(failed, 1+s, 50, 50, 0)
	}
	if n := write(failed, 1000, true); n > 30 {
		t.Errorf("%d more writes although etcd may still apply the failed ones", n)
	}
}
