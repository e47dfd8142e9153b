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
	} {
		own := config.Cluster{Name: c.own, Backups: config.Backups{Place: "/backups"}}
		hidden := config.Cluster{Name: c.hidden, Backups: config.Backups{Place: "/link"}}
		f := scopedFleet{all: configured{clusters: []config.Cluster{own, hidden}}, visible: map[string]bool{c.own: true}}

		for _, state := range []backup.State{{All: []backup.Found{{Name: c.file}}}, {LeftOut: []backup.Note{{File: c.file, Reason: backup.OtherCluster}}}} {
			if shared := f.sharesBackups(&fleet.View{Config: own, Backups: &fleet.Backups{State: state}}); shared != c.shared {
				t.Errorf("%+v with %+v: shared is %t", c, state, shared)
			}
		}
	}
}
