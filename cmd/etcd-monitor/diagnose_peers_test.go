package main

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A frozen member, like a machine without power, does not close its connections.
func TestDiagnoseFindsFrozenPeersThroughOneEndpoint(t *testing.T) {
	suite.Alone(t) // A member that is starved of CPU time is silent too.
	for _, release := range []string{"3.4", "3.5", "3.6", "linked"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			var options etcdtest.Options
			if release != "linked" {
				options.Binary = etcdtest.Binary(t, release)
			}

			c := etcdtest.New(t, options)
			leader, err := c.WaitLeader(t.Context())
			etcdtest.OK(t, err)
			local, follower := c.Member((leader+1)%3), c.Member((leader+2)%3)
			at := "--endpoints=" + strings.Replace(local.ClientURL(), "127.0.0.1", "localhost", 1)

			etcdtest.OK(t, follower.Freeze())
			diagnosis(t, exitDegraded, at, "Member "+follower.Name()+" is not responding")

			etcdtest.OK(t, c.Member(leader).Freeze())
			report := diagnosis(t, exitUnhealthy, at+" --format=json", "quorum is lost", "This host may be the one that is cut off.")
			for _, destructive := range []string{"repair quorum", "member remove", "--force-new-cluster"} {
				if strings.Contains(report, destructive) {
					t.Errorf("the report suggests %q", destructive)
				}
			}
		})
	}
}
