package app

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// TestScrapesHaveTheirPlaces tests that a scrape of a member that does not answer is
// completed, however many clients open pages and streams and read nothing.
func TestScrapesHaveTheirPlaces(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	defer func() { _ = silent.Close() }()
	s := start(t, []string{"http://" + silent.Addr().String()}, func(o *Options) { o.Web.MaxConnections = 20 })
	scraped := make(chan sample, 1)
	go func() { scraped <- s.scrape("2") }()
	for began := time.Now(); ; {
		for _, path := range []string{"/", "/live", "/api/v1/events/stream", "/api/v1/openapi.yaml"} {
			conn, err := net.Dial("tcp", strings.TrimPrefix(s.url, "http://"))
			etcdtest.OK(t, err)
			defer func() { _ = conn.Close() }()
			_, _ = fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", path)
		}
		select {
		case values := <-scraped:
			if up, ok := values["etcd_monitor_cluster_up"]; !ok || up != 0 {
				t.Errorf("cluster_up is %v", up)
			}
			return
		case <-time.After(10 * time.Millisecond):
		}
		if time.Since(began) > 10*time.Second {
			t.Fatal("no answer")
		}
	}
}
