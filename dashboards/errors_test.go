package dashboards

import (
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The rules count neither closed streams, whatever their code, nor the mistakes of clients.
func TestErrorPanelsShowOnlyWhatRulesCount(t *testing.T) {
	suite.Rules(t)
	t.Parallel()

	var rising []string
	for i := range int(span/step) + 1 {
		rising = append(rising, strconv.Itoa(100*i))
	}

	const target = "cluster=prod job=etcd instance=a:1 member=a"
	made := recording{End: madeEnd}
	for _, metric := range []string{"up", "process_start_time_seconds", "etcd_monitor_cluster_up", "etcd_monitor_member_up"} {
		made.add(metric, target, held("1"))
	}
	made.add("etcd_server_id", target+" server_id=1", held("1"))
	for _, call := range []string{
		"unary KV Put Unavailable", "unary KV Range OutOfRange", "bidi_stream Watch Watch Canceled",
		"bidi_stream Watch Watch Unavailable", "bidi_stream Lease LeaseKeepAlive Unavailable",
	} {
		part := strings.Fields(call)
		service, method, code := "service=etcdserverpb."+part[1], "method="+part[2], "code="+part[3]
		made.add("grpc_server_handled_total", target+" grpc_type="+part[0]+" grpc_"+service+" grpc_"+method+" grpc_"+code, strings.Join(rising, " "))
		made.add("etcd_monitor_member_grpc_requests_total", target+" "+service+" "+method+" "+code, strings.Join(rising, " "))
	}

	r := made.replay(t)
	for _, name := range []string{"native", "member"} {
		got := describe(r.see(t, only(bundled(t), name), nil).panel(t, name+"/Errors by method and code"))
		if !strings.Contains(got, "Put: Unavailable") || strings.Contains(got, "Watch") || strings.Contains(got, "Lease") || strings.Contains(got, "Range") {
			t.Errorf("%s: want only the failed Put:\n%s", name, got)
		}
	}
}
