package app

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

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
