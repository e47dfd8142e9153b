package ops

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// downgrading enables a downgrade. Only the last member reports it, as if all others already
// ran etcd 3.5.
func downgrading(to string) change {
	return func(f *Facts) {
		st := f.Members[len(f.Members)-1].Status
		st.DowngradeEnabled, st.DowngradeTarget, st.StorageVersion = cluster.Known(true), to, to
	}
}

// only applies a change of all members to one of them.
func only(id cluster.ID, c change) change {
	return func(f *Facts) {
		one := Facts{Members: []cluster.Member{*f.Member(id)}}
		c(&one)
	}
}

func stored(version string) change {
	return func(f *Facts) { f.Members[0].Status.StorageVersion = version }
}

func TestDowngradePlanChecksTargetVersion(t *testing.T) {
	for _, c := range []struct {
		name, to string
		facts    Facts
		want     string // the plan, or a part of the refusal or of the advice
	}{
		{"one version lower", "3.6", healthy(3), "enable_downgrade"},
		{"a release", "3.6.16", healthy(3, stored("3.7.0")), "enable_downgrade"},
		{"to 3.5", "3.5", healthy(1, release("3.6.0")), "enable_downgrade"},
		{"two versions lower", "3.5", healthy(3), "can only be downgraded to 3.6"},
		{"the same version", "3.7", healthy(3), "can only be downgraded to 3.6"},
		{"a newer version", "3.8", healthy(3), "can only be downgraded to 3.6"},
		{"no version", "v3.6", healthy(3), `"v3.6" is not a version`},
		{"from 3.5", "3.4", healthy(3, release("3.5.35")), "fails to start"},
		{"from 3.4", "3.3", healthy(3, release("3.4.45")), "fails to start"},
		{"from an unknown version", "3.6", healthy(3, release("?")), "fails to start"},
		{"during an upgrade", "3.6", healthy(3, only(2, release("3.6.16"))), "restart the newer members with 3.6"},
		{"one member still has 3.5", "3.5", healthy(3, release("3.6.16"), only(2, release("3.5.35"))), "restart the newer members with 3.5"},
		{"during an update", "3.6", healthy(3, only(2, release("3.7.1"))), "enable_downgrade"},
		{"just after an upgrade", "3.6", healthy(3, stored("3.6.0")), "m1 still uses the storage format of etcd 3.6; try again"},
		{"a member is down", "3.6", healthy(3, down(3)), "m3: it is not responding"},
		{"a member has never started", "3.6", healthy(3, unstarted(3)), "it was added but has never started"},
		{"a learner", "3.6", healthy(4, learner(4)), "`etcd-monitor ctl member promote m4`"},
		{"without a quorum", "3.6", healthy(3, func(f *Facts) { f.HasQuorum = cluster.Known(false) }), "lost its quorum"},
		{"enabled", "3.6", healthy(3, release("3.6.16"), only(3, release("3.7.3")), downgrading("3.6.0")), ""},
		{"enabled, while a member restarts", "3.6", healthy(3, down(1), downgrading("3.6.0")), "do not restart another member now: m1 is not responding"},
		{"enabled a moment ago", "3.6", healthy(3, downgrading("3.6.0")), "do not restart another member now: m2 still uses"},
		{"enabled to another version", "3.5", healthy(3, downgrading("3.6.0")), "a downgrade to etcd 3.6 is enabled"},
	} {
		p := AllowDowngrade{c.to}.Plan(c.facts)
		got := in(p)
		if refused := len(p.Refusals) > 0; refused != (got != "" && len(p.Steps) == 0) || refused == (len(p.Advice) > 0) {
			t.Errorf("%s: %+v", c.name, p)
		}
		if text := got + strings.Join(p.Advice, " "); got != c.want && (c.want == "" || len(p.Steps) > 0 || !strings.Contains(text, c.want)) {
			t.Errorf("%s: %q, want %q", c.name, text, c.want)
		}
	}
}

// TestDowngradeLetsMembersRunOlderVersion: as soon as the operation is done, members start with the older version. When
// all of them run it, the operation is refused.
func TestDowngradeLetsMembersRunOlderVersion(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 2, Binary: etcdtest.Binary(t, "3.6")})
	older, ours := etcdtest.Binary(t, "3.5"), open(t, c, "alice")
	await := func(to string, good func(Plan) bool) (p Plan) {
		t.Helper()
		etcdtest.Eventually(t, 2*time.Minute, "the plan", func() bool { // the cluster has just started, or has no leader yet
			p = planned(t, ours, AllowDowngrade{to})
			return good(p)
		})
		return p
	}
	done(t, ours, AllowDowngrade{"3.5"}, await("3.5", func(p Plan) bool { return p.Allowed() }))
	for i, m := range c.Members() {
		etcdtest.OK(t, m.Stop(t.Context()))
		etcdtest.OK(t, m.SetBinary(older))
		etcdtest.OK(t, m.Restart(t.Context()))
		if i == 0 {
			await("3.5", func(p Plan) bool { return in(p) == "" })
		}
	}
	await("3.4", func(p Plan) bool { return strings.Contains(in(p), "fails to start") })
}
