package api

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// TestUnknownScrapeParametersAreLoggedOnce tests that unknown parameters do not change the response, and are
// logged once each, up to a maximum number.
func TestUnknownScrapeParametersAreLoggedOnce(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	h := serve(t, &stub{views: []fleet.View{named("live")}}, func(o *Options) { o.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	for _, path := range []string{
		"/metrics?collect[]=quorum&name[]=etcd_monitor_cluster_up", "/metrics?collect[]=raft", "/probe?target=live&module=etcd&name[]=x", "/probe?cluster=live&module=etcd",
	} {
		if code, body, _ := get(h, path); code != 200 || !strings.Contains(path, "name[]=x") && !strings.Contains(body, `etcd_monitor_cluster_up{cluster="live"} 0`) {
			t.Errorf("GET %s: %d %s", path, code, body)
		}
	}
	const message = `msg="unknown scrape parameter ignored" `
	if got := log.String(); strings.Count(got, message) != 2 ||
		!strings.Contains(got, message+"path=/metrics parameter=collect[]\n") || !strings.Contains(got, message+"path=/probe parameter=module\n") {
		t.Errorf("log:\n%s", got)
	}
	for i := range 2 * maxLoggedParameters {
		get(h, fmt.Sprintf("/metrics?%s%d=", strings.Repeat("x", i), i))
	}
	if n := strings.Count(log.String(), message); n != maxLoggedParameters {
		t.Errorf("%d parameters were logged, want %d", n, maxLoggedParameters)
	}
}
