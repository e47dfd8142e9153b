package app

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDashboardPictures creates docs/dashboard-*.png from the stage, for make pictures. It tests
// nothing, and takes an hour, so that the charts are full.
func TestDashboardPictures(t *testing.T) {
	if !pictured(t) {
		t.Skip("make pictures runs it")
	}
	const name = "prod-eu"
	s := newStage(t, 10*time.Second, [3]string{name, "staging", "edge"}, "etcd-a", "etcd-b", "etcd-c", "etcd-d")
	letPass(t, 40*time.Minute)
	s.fault()
	letPass(t, 20*time.Minute)
	leader, err := s.prod.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	draw := suite.Command(t, "go", "run", "../../tools/pictures", "-prometheus", s.prometheus.url,
		"-scrape", s.scrape.String(), "-last", "1h", "-out", os.Getenv("ETCD_MONITOR_PICTURES"), "-var", "cluster:cluster="+name,
		"-var", "member:cluster="+name, "-var", "member:member="+s.prod.Member(leader).Name(), "-var", "native:cluster=kube-etcd")
	if text, err := draw.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
}

// pictured reports whether the tests run for make pictures. Then they wait for each other's hour.
func pictured(t *testing.T) bool {
	t.Helper()
	wanted := os.Getenv("ETCD_MONITOR_PICTURES") != ""
	if wanted {
		t.Parallel()
	}
	return wanted
}

// anHour lets an hour pass with a little load, if the page is to be pictured, and returns the time
// range for its charts.
func anHour(t *testing.T, e *etcdtest.Cluster, wanted bool) string {
	t.Helper()
	if !wanted {
		return "10m"
	}
	client := e.Client(t)
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for n := range 5 * 3500 {
		<-tick.C
		done, err := client.Put(t.Context(), fmt.Sprintf("app/%d", n%500), strings.Repeat("v", 1024))
		etcdtest.OK(t, err)
		if n%500 == 0 { // otherwise the page would say when the database will be full
			_, err = client.Compact(t.Context(), done.Header.Revision)
			etcdtest.OK(t, err)
		}
	}
	return "1h"
}

// letPass waits, so that the charts get more data.
func letPass(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
	}
}
