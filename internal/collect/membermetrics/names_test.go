package membermetrics

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Clients choose the text that they send as their version, but it cannot make more series.
func TestInvalidClientVersionsCountAsOther(t *testing.T) {
	e, err := parse(strings.NewReader(`etcd_server_client_requests_total{client_api_version="3.6",type="unary"} 8
etcd_server_client_requests_total{client_api_version="3.6",type="stream"} 4
etcd_server_client_requests_total{client_api_version="made up",type="unary"} 1
etcd_server_client_requests_total{client_api_version="3.10.4",type="unary"} 1
etcd_server_client_requests_total{client_api_version="unknown",type="unary"} 5
`))
	etcdtest.OK(t, err)
	got := map[string]float64{}
	for _, v := range e.digest.Values {
		got[strings.Join(append(v.Labels, v.Name), " ")] = v.Value
	}
	if len(got) != 3 || got["3.6 client_requests_total"] != 12 || got["other client_requests_total"] != 2 || got["unknown client_requests_total"] != 5 {
		t.Errorf("%v", got)
	}
}
