package sql

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

func TestOnlyNewestRevisionMarkIsStored(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		h, now := open(t, c), time.Now().UTC()
		keep := func(name string, at time.Time, m cluster.RevisionMark) {
			r, err := store.MarkRecord(name, at, m)
			ok(t, err)
			h.Keep(r)
		}

		const id = 0xfdf818194e3a8c33 // needs all 64 bits
		for revision := range int64(1000) {
			keep("east", now, cluster.RevisionMark{Cluster: id, Revision: revision})
		}
		keep("gone", now.Add(-2*markRetention), cluster.RevisionMark{Cluster: 1, Revision: 1})
		if len(h.marks.waiting) != 2 || h.Stats().Queue != 0 {
			t.Errorf("%d marks wait, and use %v of the queue", len(h.marks.waiting), h.Stats().Queue)
		}
		ok(t, h.write(t.Context()))

		want := cluster.RevisionMark{Cluster: id, Revision: 20, Findings: []cluster.RevisionFinding{{Revision: 20, Expected: 999, First: now, Last: now}}}
		keep("east", now.Add(time.Second), want)
		ok(t, h.write(t.Context()))
		ok(t, h.expire(t.Context(), now))
		records, err := h.Records(t.Context(), store.RecordFilter{Kind: store.MarkKind})
		ok(t, err)
		if got := store.DecodeRecords[cluster.RevisionMark](records); len(got) != 1 || !reflect.DeepEqual(got[0], want) || len(h.marks.waiting) > 0 {
			t.Errorf("%+v, want %+v", got, want)
		}

		var export bytes.Buffer
		ok(t, h.Export(t.Context(), &export, JSONLines))
		if bytes.Contains(export.Bytes(), []byte(store.MarkKind)) {
			t.Errorf("earlier versions cannot import %s", &export)
		}
	})
}
