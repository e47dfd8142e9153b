package sql

import (
	"bytes"
	"reflect"
	"strings"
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

func TestMemoryIsNeitherExportedNorImported(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		h, owner := open(t, c), store.MemoryOwner{Cluster: "east", Setting: "a", Host: "one"}
		want := cluster.Memory{Cluster: 0xfdf818194e3a8c33, Members: []cluster.RememberedMember{{ID: 1, DownSince: time.Now().UTC()}}}
		r, err := store.MemoryRecord(owner, time.Now(), want)
		ok(t, err)
		h.Keep(r)
		ok(t, h.write(t.Context()))

		_, err = h.Import(t.Context(), strings.NewReader(`{"kind":"cluster_memory","time":"2027-01-01T00:00:00Z","id":"east","body":{}}`))
		ok(t, err)
		records, err := h.Records(t.Context(), store.RecordFilter{Kind: store.MemoryKind})
		if err != nil || len(records) != 1 {
			t.Fatalf("got %v, %v", records, err)
		}
		if got, err := store.DecodeMemory(owner, records[0]); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v", got, err)
		}

		var export bytes.Buffer
		ok(t, h.Export(t.Context(), &export, JSONLines))
		if export.Len() > 0 {
			t.Errorf("the export has %s", &export)
		}
	})
}
