package app

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// pictured reports whether the tests run for make pictures. If so, they run in parallel.
func pictured(t *testing.T) bool {
	t.Helper()
	wanted := os.Getenv("ETCD_MONITOR_PICTURES") != ""
	if wanted {
		t.Parallel()
	}
	return wanted
}

// fillCharts sends a light load for the ten minutes that the charts in the pictures show.
func fillCharts(t *testing.T, e *etcdtest.Cluster) {
	t.Helper()
	client := e.Client(t)
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for n := range 5 * 600 {
		<-tick.C
		done, err := client.Put(t.Context(), fmt.Sprintf("app/%d", n%50), strings.Repeat("v", 1024))
		etcdtest.OK(t, err)
		if n%100 == 0 { // otherwise the page would say when the database will be full
			_, err = client.Compact(t.Context(), done.Header.Revision)
			etcdtest.OK(t, err)
		}
	}
}

// letPass waits, so that the charts get more data.
func letPass(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
	}
}
