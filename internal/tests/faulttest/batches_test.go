package faulttest

import (
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// sizeLog drives a real member, and notes its sizes after each step. In the replay, a step is a minute.
type sizeLog struct {
	t      *testing.T
	member *etcdtest.Member
	client *clientv3.Client

	file, data []run
}

func (l *sizeLog) now() time.Duration { return time.Duration(len(l.file)) * time.Minute }

func (l *sizeLog) idle(minutes int) {
	status, err := l.member.Status(l.t.Context())
	etcdtest.OK(l.t, err)

	for range minutes {
		l.file = append(l.file, run{Scrapes: 1, First: float64(status.DbSize)})
		l.data = append(l.data, run{Scrapes: 1, First: float64(status.DbSizeInUse)})
	}
}

// write adds revisions of one key, which take about 3 % of the quota each minute.
func (l *sizeLog) write(minutes int) {
	value := strings.Repeat("v", quota/1000)
	for range minutes {
		for range 30 {
			_, err := l.client.Put(l.t.Context(), "batch", value)
			etcdtest.OK(l.t, err)
		}
		l.idle(1)
	}
}

func (l *sizeLog) compact() {
	last, err := l.client.Put(l.t.Context(), "batch", "done")
	etcdtest.OK(l.t, err)
	_, err = l.client.Compact(l.t.Context(), last.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(l.t, err)

	// Freed pages count as in use until a later transaction, and an idle member commits none.
	etcdtest.Eventually(l.t, time.Minute, "the compacted revisions count as free", func() bool {
		_, err := l.client.Put(l.t.Context(), "batch", "done")
		etcdtest.OK(l.t, err)
		status, err := l.member.Status(l.t.Context())
		etcdtest.OK(l.t, err)

		return status.DbSizeInUse < status.DbSize/4
	})
}

// evaluation gives the sizes to both rule sets. An exporter's own forecast would be in real time, and is left out.
func (l *sizeLog) evaluation() evaluation {
	const exported, native = `{cluster="c1",job="etcd-monitor",instance="e",member="m0"}`, `{cluster="c1",job="etcd",instance="m0"}`
	limit := []run{{Scrapes: len(l.file), First: quota}}
	end := epoch.Add(l.now() - time.Minute)

	return evaluation{
		First: epoch, From: epoch, Until: end, Limit: end, Scrape: time.Minute, Evaluation: evaluateEvery,
		Series: map[string][]run{
			"etcd_monitor_member_db_size_bytes" + exported:     l.file,
			"etcd_monitor_member_db_in_use_bytes" + exported:   l.data,
			"etcd_monitor_member_db_quota_bytes" + exported:    limit,
			"etcd_mvcc_db_total_size_in_bytes" + native:        l.file,
			"etcd_mvcc_db_total_size_in_use_in_bytes" + native: l.data,
			"etcd_server_quota_backend_bytes" + native:         limit,
		},
	}
}

// An hourly batch and a flood look alike for as long as they fill free pages. Only the flood makes the file grow.
func TestBatchesInFreePagesDoNotPageButAFloodDoes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	// With this limit, etcd commits each write at once, and so its sizes are up to date.
	c := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: quota, ExtraFlags: []string{"--backend-batch-limit=1"}})
	l := &sizeLog{t: t, member: c.Member(0), client: c.Client(t)}

	// The history begins with a file of which most is free.
	etcdtest.OK(t, c.Put(t.Context(), 100, quota/1000))
	l.write(17)
	l.compact()
	l.file, l.data = nil, nil

	l.idle(20)
	for range 3 {
		l.write(15)
		l.idle(8)
		l.compact()
		l.idle(37)
	}

	flood := l.now()
	l.write(17)
	grows := l.now()
	l.write(8)

	fired := l.evaluation().firing(t, withoutAnnotations(t, *rulesDir))
	for _, name := range []string{"EtcdDatabaseFillingUp", "EtcdServerDatabaseFillingUp"} {
		warnings, pages := fired.of(name+"/warning"), fired.of(name+"/critical")

		if len(pages) != 1 || pages[0].From < flood || pages[0].From > grows+2*time.Minute {
			t.Errorf("%s pages %v, want once, when the file grows at %v", name, pages, grows)
		}
		if len(warnings) == 0 || warnings[len(warnings)-1].From > flood+12*time.Minute {
			t.Errorf("%s warns %v, want it within 12 minutes of the flood at %v", name, warnings, flood)
		}
	}
}
