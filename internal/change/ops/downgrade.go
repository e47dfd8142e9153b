package ops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// AllowDowngrade prepares the members for a restart with the previous minor version of etcd.
type AllowDowngrade struct {
	To string // the target minor version, such as 3.5, or a patch release of it
}

// Name implements Operation.
func (AllowDowngrade) Name() string { return "enable downgrade" }

// Plan implements Operation.
func (o AllowDowngrade) Plan(f Facts) Plan { return planWith(o, &f, o.fill) }

func (o AllowDowngrade) fill(p *Plan, f *Facts) error {
	to, ok := o.targetRelease()
	if !ok {
		return fmt.Errorf("%q is not a version such as 3.5", o.To)
	}
	if err := f.checkDowngrade(to); err != nil {
		return err
	}

	if f.downgradeTarget() != to {
		p.addStep(EnableDowngrade, nil, fmt.Sprintf("switch the cluster to etcd %s and convert the members' data, "+
			"so that they can be restarted with that version",
			formatMinorVersion(to))).release = to
		p.advise("Before you restart a member, take a backup with " + f.quotedCommand("snapshot save FILE") +
			", and remove the flags that the older version lacks: " + check.DowngradeGuide)
	} else if err := f.checkStorageVersion(to); err != nil {
		return fmt.Errorf("the downgrade is enabled, but do not restart another member now: %w", err)
	}

	p.advise(fmt.Sprintf("Restart one member at a time with the latest etcd %s, while all others are healthy. "+
		"The downgrade completes automatically after the last restart.",
		formatMinorVersion(to)))
	p.advise("Until then, no newer member can join. To cancel the downgrade: " + f.quotedCommand("downgrade cancel") + ".")
	return nil
}

// targetRelease returns the minor version to downgrade to, and false if To is not a version.
func (o AllowDowngrade) targetRelease() (cluster.Release, bool) {
	to, ok := cluster.ParseRelease(o.To)
	if !ok {
		to, ok = cluster.ParseRelease(o.To + ".0")
	}
	return to.Minor(), ok
}

// formatMinorVersion returns the minor version of a release, such as "3.5".
func formatMinorVersion(r cluster.Release) string { return fmt.Sprintf("%d.%d", r[0], r[1]) }

// downgradeTarget returns the target minor version of the enabled downgrade, or 0.0.0 if no downgrade is enabled.
// Members older than 3.6 do not report a downgrade.
func (f *Facts) downgradeTarget() (to cluster.Release) {
	for i := range f.Members {
		if st := f.Members[i].Status; st != nil && cluster.IsTrue(st.DowngradeEnabled) {
			to, _ = cluster.ParseRelease(st.DowngradeTarget)
		}
	}
	return to.Minor()
}

// checkDowngrade returns an error if the cluster must not be downgraded to that minor version.
// etcd itself checks only the version, and whether another downgrade is enabled.
func (f *Facts) checkDowngrade(to cluster.Release) error {
	if open := f.downgradeTarget(); open == to {
		return nil
	} else if open != (cluster.Release{}) {
		return fmt.Errorf("a downgrade to etcd %s is enabled: complete it, or cancel it with %s",
			formatMinorVersion(open), f.quotedCommand("downgrade cancel"))
	}

	if list := f.describeLearners(); len(list) > 0 {
		return errors.New("cannot downgrade while there is a learner: " + strings.Join(list, "; "))
	}
	if list := f.MemberProblems(); len(list) > 0 {
		return errors.New("not every member is healthy: " + strings.Join(list, "; "))
	}

	all := lists.Map(f.Members, releaseOf)
	oldest, newest := slices.MinFunc(all, cluster.Release.Compare), slices.MaxFunc(all, cluster.Release.Compare)
	switch previous := (cluster.Release{newest[0], newest[1] - 1}); {
	case oldest.Minor() != newest.Minor():
		return fmt.Errorf("the members run different versions (etcd %s to %s): complete the upgrade, "+
			"or restart the newer members with %s (no downgrade is needed for that)",
			oldest, newest, formatMinorVersion(oldest))
	case newest.Compare(cluster.Release{3, 6}) < 0:
		return fmt.Errorf("the members run etcd %s: before 3.6, a member that restarts while a downgrade is enabled fails to start. "+
			"Follow the manual procedure instead (%s)",
			newest, check.DowngradeGuide)
	case to != previous:
		return fmt.Errorf("the members run etcd %s, which can only be downgraded to %s", newest, formatMinorVersion(previous))
	}

	if err := f.checkStorageVersion(newest.Minor()); err != nil {
		return fmt.Errorf("the upgrade is not complete: %w; try again in a few seconds", err)
	}
	return nil
}

// releaseOf returns the release that a member runs, 0.0.0 if it is unknown.
func releaseOf(m cluster.Member) (r cluster.Release) {
	if m.Status != nil {
		r, _ = cluster.ParseRelease(m.Status.Version)
	}
	return r
}

// checkStorageVersion returns an error unless every member's data is in the storage format of the given minor
// version. Members convert their data a few seconds after the cluster version changes, and only while all of
// them are responding. An older etcd cannot start on data that has not been converted.
func (f *Facts) checkStorageVersion(to cluster.Release) (err error) {
	for _, m := range f.Members {
		if m.Status == nil {
			return fmt.Errorf("%s is not responding", m.Label)
		}
		has, ok := cluster.ParseRelease(m.Status.StorageVersion)
		if !ok {
			has = releaseOf(m) // 3.5 does not report the format
		}
		if has.Minor() != to {
			err = fmt.Errorf("%s still uses the storage format of etcd %s", m.Label, formatMinorVersion(has))
		}
	}
	return err
}

func (c *Cluster) enableDowngrade(ctx context.Context, to cluster.Release) error {
	err := c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Maintenance.Downgrade(ctx, &pb.DowngradeRequest{Action: pb.DowngradeRequest_ENABLE, Version: formatMinorVersion(to)})
		return err
	})
	if errors.Is(err, rpctypes.ErrDowngradeInProcess) { // enabled by an earlier attempt whose response was lost
		return nil
	}
	return err
}
