package api

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// configured is a fleet of which only the configuration can be read.
type configured struct {
	Fleet

	clusters []config.Cluster
}

func (c configured) Configs() []config.Cluster { return c.clusters }

func TestFileShowsSharedLocationOnlyIfItIsNotTheClustersOwn(t *testing.T) {
	for _, c := range []struct {
		own, hidden, file string
		shared            bool
	}{
		{own: "prod", hidden: "prod-eu", file: "prod-eu-1.db", shared: true},
		{own: "prod", hidden: "prod-eu", file: "prod-1.db"},
		{own: "prod-eu", hidden: "prod", file: "prod-1.db", shared: true},
		{own: "prod-eu", hidden: "prod", file: "prod-eu-1.db"},
		{own: "shop", hidden: "payroll", file: "payroll/snap.db", shared: true},
		{own: "shop", hidden: "hr/payroll", file: "hr-payroll-1.db", shared: true},
		{own: "shop", hidden: "hr/payroll", file: "hr/payroll/snap.db", shared: true},
		{own: "shop", hidden: "hr/payroll", file: "daily/hr/payroll/snap.db", shared: true},
		{own: "shop", hidden: ".payroll", file: ".payroll/snap.db", shared: true},
		{own: "shop", hidden: "payroll", file: "payroll", shared: true},
		{own: "shop", hidden: "payroll", file: ".payroll-1.db", shared: true},
		{own: "shop", hidden: "payroll", file: "daily/payroll/snap.db", shared: true},
		{own: "shop", hidden: "payroll", file: "shop/shop-1.db"},
		{own: "prod-eu", hidden: "prod", file: "prod-eu/prod-eu-1.db"},
	} {
		for _, state := range []backup.State{
			{All: []backup.Found{{Name: c.file}}},
			{LeftOut: []backup.Note{{File: c.file, Reason: backup.OtherCluster}}},
			{LeftOut: []backup.Note{{File: c.file, Reason: backup.Incomplete}}},
			{Unread: []backup.Note{{File: c.file, Reason: backup.Denied}}},
		} {
			if shared := seemsShared(c.own, c.hidden, state); shared != c.shared {
				t.Errorf("%+v with %+v: shared is %t", c, state, shared)
			}
		}
	}
}

func TestRecordWithAnotherNameShowsSharedLocation(t *testing.T) {
	state := backup.State{LeftOut: []backup.Note{{File: "etcd-snapshot-1.db", Reason: backup.OtherName}}}
	if !seemsShared("etcd", "payroll", state) {
		t.Error("the note, which quotes the recorded name, is shown")
	}
}

// seemsShared judges a location that the hidden cluster reaches by another path.
func seemsShared(ownName, hiddenName string, state backup.State) bool {
	own := config.Cluster{Name: ownName, Backups: config.Backups{Place: "/backups"}}
	hidden := config.Cluster{Name: hiddenName, Backups: config.Backups{Place: "/link"}}
	f := scopedFleet{all: configured{clusters: []config.Cluster{own, hidden}}, visible: map[string]bool{ownName: true}}
	return f.sharesBackups(&fleet.View{Config: own, Backups: &fleet.Backups{State: state}})
}
