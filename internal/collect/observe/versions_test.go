package observe

import (
	"errors"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const smallQuota = 16 << 20 // bytes; quickly full

// release is an etcd release that is still in use, with its peculiarities.
type release struct {
	name     string
	versions []string // one for each of the three members; "" is the linked version
	// quotaInStatus: Status includes the quota; otherwise only the member's
	// own metrics do.
	quotaInStatus bool
	// openStatus: Status can be called without a login.
	openStatus bool
}

// releases are the supported ones, oldest first, and a cluster in the middle of an upgrade.
var releases = []release{
	{name: "3.4", versions: []string{"3.4", "3.4", "3.4"}, openStatus: true},
	{name: "3.5", versions: []string{"3.5", "3.5", "3.5"}},
	{name: "3.6", versions: []string{"3.6", "3.6", "3.6"}, quotaInStatus: true},
	{name: "3.6 and 3.7", versions: []string{"3.6", "", "3.6"}, quotaInStatus: true},
	{name: "3.7", versions: []string{"", "", ""}, quotaInStatus: true},
}

// binaries returns the program of each member. It skips the test if one is missing, so call it in the
// subtest of the release: otherwise a machine without 3.4 would test no release at all.
func (r release) binaries(t *testing.T) []string {
	t.Helper()
	paths := make([]string, len(r.versions))
	for i, version := range r.versions {
		if version != "" {
			paths[i] = etcdtest.Binary(t, version)
		}
	}
	return paths
}

// The verdict is the same for every supported release, however its responses
// differ.
func TestReleasesAllGiveSameVerdict(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, r := range releases {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			e := etcdtest.New(t, etcdtest.Options{Binaries: r.binaries(t), QuotaBytes: smallQuota})
			c := newObserver(t, e.Endpoints())
			v := wantHealthy(t, c, 3)
			for i, m := range v.Members {
				if m.Status.Version == "" || len(m.Status.Rejected) != 0 || m.Lag.V > 5 {
					t.Errorf("member %d: status is %+v", i, m.Status)
				}
			}
			wantQuota(t, v, r)
			outOfSpace(t, e, c)
			loseQuorum(t, e, c)
		})
	}
}

// wantQuota: Status includes the correct quota since 3.6.6.
func wantQuota(t *testing.T, v cluster.Verdict, r release) {
	t.Helper()
	for _, m := range v.Members {
		if r.quotaInStatus {
			if m.Status.Quota != cluster.Known[float64](smallQuota) {
				t.Errorf("%s: quota in Status is %v", m.Label, m.Status.Quota)
			}
			continue
		}
		if m.Status.Quota.OK {
			t.Errorf("%s: Status of %s includes a quota: %v", m.Label, m.Status.Version, m.Status.Quota.V)
		}
	}
}

// outOfSpace: every member reports all alarms, in the format of its version.
func outOfSpace(t *testing.T, e *etcdtest.Cluster, c *Observer) {
	t.Helper()
	root := e.Client(t, e.Endpoints()[0])
	full := func() bool {
		_, err := root.Put(t.Context(), "fill", strings.Repeat("x", 1<<20))
		return errors.Is(err, rpctypes.ErrNoSpace)
	}
	etcdtest.Eventually(t, startsWithin, "no space", full)
	var raised, reported int
	etcdtest.Eventually(t, startsWithin, "all members report it", func() bool {
		raised, reported = 0, 0
		for _, m := range wantHealthy(t, c, 3).Members { // for reading
			if m.Alarms["NOSPACE"] {
				raised++
			}
			reported += len(m.Status.Alarms)
		}
		return raised > 0 && reported == 3*raised
	})
	etcdtest.OK(t, e.DisarmNoSpace(t.Context()))
	etcdtest.Eventually(t, startsWithin, "all members report that it is over", func() bool {
		alarm := cluster.Opt[bool]{}
		for _, m := range wantHealthy(t, c, 3).Members {
			is, known := m.Alarms["NOSPACE"]
			alarm = cluster.Opt[bool]{V: alarm.V || is, OK: known}
		}
		return alarm == cluster.Known(false)
	})
}

// loseQuorum kills a follower, then another member.
func loseQuorum(t *testing.T, e *etcdtest.Cluster, c *Observer) {
	t.Helper()
	leader, err := e.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	dead := map[cluster.ID]bool{}
	for i, want := range []struct {
		quorum    bool
		confirmed int
	}{{true, 2}, {false, 0}} {
		m := e.Member((leader + 1 + i) % 3)
		etcdtest.OK(t, m.Kill())
		dead[cluster.ID(m.ID())] = true
		v := judge(t, c)
		if v.HasQuorum != cluster.Known(want.quorum) || v.HasLeader != v.HasQuorum ||
			v.Voters != cluster.Known(3) || v.VotersUp != cluster.Known(3-len(dead)) ||
			v.VotersConfirmed != cluster.Known(want.confirmed) ||
			v.FailureTolerance != cluster.Known(want.confirmed-2) || v.MembershipStale != cluster.Known(!want.quorum) {
			t.Errorf("%d of three killed: %s", len(dead), summary(v))
		}
		for _, m := range v.Members {
			if m.Up != cluster.Known(!dead[m.ID]) {
				t.Errorf("%d of three killed: %s", len(dead), summary(v))
			}
		}
	}
}

// Without credentials the quorum is unknown with every release, even if some
// calls are answered.
func TestReleasesNeedLoginToConfirmQuorum(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, r := range releases {
		if r.versions[0] != r.versions[1] {
			continue // mixed
		}
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			e := etcdtest.New(t, etcdtest.Options{Members: 1, Binary: r.binaries(t)[0], Auth: users})
			v := judge(t, newObserver(t, e.Endpoints()))
			unknownQuorum(t, v, cluster.UnknownAuth)
			if !v.Up || v.HasLeader.OK || v.VotersConfirmed.OK {
				t.Error(summary(v))
			}
			if r.openStatus {
				if len(v.Members) != 1 || v.Members[0].Up != cluster.Known(true) ||
					!permitted(v.Members[0])["Status"] || permitted(v.Members[0])["Range"] {
					t.Errorf("Status is missing: %s", summary(v))
				}
			} else {
				allFailed(t, v, e.Endpoints(), cluster.ReasonAuth)
			}
			for name, c := range map[string]*Observer{
				"root":    newObserver(t, e.Endpoints(), as("root", password)),
				"watcher": newObserver(t, e.Endpoints(), as("watcher", password)),
			} {
				v := wantHealthy(t, c, 1)
				if p := permitted(v.Members[0]); !p["Status"] || p["Range"] != (name == "root") {
					t.Errorf("%s may %v", name, p)
				}
				if n := logins(c); n != 1 {
					t.Errorf("%s logged in %d times", name, n)
				}
			}
		})
	}
}

// A 3.4 member answers MemberList without a quorum, whatever the request says, so
// only the read is decisive. Its failure must be classified as a timeout.
func TestQuorumLossIsDetectedOnEtcd34WithAuth(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Binary: etcdtest.Binary(t, "3.4"), Auth: users})
	etcdtest.OK(t, e.Member(0).Kill())
	etcdtest.OK(t, e.Member(1).Kill())
	v := judge(t, newObserver(t, e.Endpoints(), as("root", password)))
	// Logging in fails, but 3.4 answers some calls without a login.
	if v.HasQuorum != cluster.Known(false) || v.VotersUp != cluster.Known(1) || v.Voters != cluster.Known(3) {
		t.Errorf("want a lost quorum and one of three members up: %s", summary(v))
	}
	for _, m := range v.Members {
		if m.Status != nil && (m.Read.Failure.Reason != cluster.ReasonTimeout || strings.Contains(m.Read.Failure.Text, password)) {
			t.Errorf("the read failed because of %+v", m.Read.Failure)
		}
	}
}
