package check_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestLockoutIsReportedWhenNewConnectionsFail(t *testing.T) {
	const fails, wrongName = cluster.ReasonRefused, cluster.ReasonTLSNameMismatch
	server := cluster.Certificate{Kind: "server", Endpoint: "http://m1:2379", MissingName: "m1", Names: "other"}
	peer := cluster.Certificate{Kind: "peer", Endpoint: "http://m1:2380", MissingName: "m1", Names: "other"}

	for _, test := range []struct {
		name    string
		cluster Cluster
		cause   string // a part of the text of the page; empty if there must be none
	}{
		{name: "all refuse", cluster: ThreeHealthy().WithNewConnections(fails, fails, fails), cause: "connection refused"},
		{name: "one accepts", cluster: ThreeHealthy().WithNewConnections(fails, fails, "")},
		{name: "one is not checked", cluster: ThreeHealthy().WithNewConnections(fails, fails)},
		{name: "one was never reached", cluster: Of(Healthy, Healthy, WithoutEndpoint).WithNewConnections(fails, fails)},
		{name: "one is down", cluster: Of(Healthy, Healthy, Killed).WithNewConnections(fails, fails), cause: "connections_failing on m1 and m2"},
		{name: "one never started", cluster: Of(Healthy, Healthy, Unstarted).WithNewConnections(fails, fails), cause: "connection refused"},
		{name: "one was restarted", cluster: Of(Healthy, Healthy, FailsWith(wrongName)).WithNewConnections(wrongName, wrongName), cause: "another host name"},
		{name: "all are down", cluster: Of(Killed, Killed, Killed)},
		{name: "only a learner accepts", cluster: Of(Healthy, Learner).WithNewConnections(fails, ""), cause: "connection refused"},
		{name: "only a learner refuses", cluster: Of(Learner, Killed).WithNewConnections(fails)},
		{name: "its certificate is the cause", cluster: Of(Healthy).WithNewConnections(wrongName).WithCertificates(server), cause: "It is valid for other."},
		{name: "that for peers is not", cluster: Of(Healthy).WithNewConnections(wrongName).WithCertificates(peer), cause: "Cause (connections_failing"},
	} {
		view := test.cluster.CheckedView()
		all := view.Explanations()

		var got string
		if i := slices.IndexFunc(all, func(e check.Explanation) bool { return check.IDForAlertKind(e.Kind) == check.ClientsLockedOut }); i >= 0 {
			got = all[i].Text
		}
		if (got == "") != (test.cause == "") || !strings.Contains(got, test.cause) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.cause)
		}
	}
}
