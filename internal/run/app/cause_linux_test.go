package app

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/incident"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The API and the page say why a cluster has lost its leader, also when that is over.
func TestAPIAndPageReportCauseOfLeaderChange(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := incident.NewCluster(t, "")
	p := run(t, build(t), "--metrics-interval=2s", "--endpoints="+strings.Join(c.Endpoints(), ","))
	exporter := &scraped{t: t, url: p.url}

	names := func(kind cause.Kind, member int) bool {
		var status struct {
			Causes []diagnose.Cause `json:"probable_causes"`
		}
		_, body, _ := exporter.get("/api/v1/cluster/status")
		etcdtest.OK(t, json.Unmarshal([]byte(body), &status))
		for _, found := range status.Causes {
			if found.Kind == kind && found.Member == c.Member(member).Name() && len(found.Figures) > 0 && len(found.Next.Commands) > 0 {
				return true
			}
		}
		return false
	}
	etcdtest.Eventually(t, time.Minute, "the members' metrics are read", func() bool {
		_, text, _ := exporter.get("/metrics")
		return strings.Count(text, "\netcd_monitor_member_digest_timestamp_seconds{") == len(c.Members())
	})

	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	etcdtest.OK(t, c.Member(leader).SlowDisk(3*time.Second))
	etcdtest.Eventually(t, time.Minute, "another leader", func() bool {
		now, err := c.Leader(t.Context())
		return err == nil && now != leader
	})
	etcdtest.OK(t, c.Member(leader).SlowDisk(0))

	etcdtest.Eventually(t, time.Minute, "the disk is named", func() bool { return names(cause.Disk, leader) })

	// The page merges the cause into the stall, if it reports both.
	blamesDisk := regexp.MustCompile(fmt.Sprintf(`The disk of member %s|Member %[1]s recently stalled.*\s.*Its disk stalled`, c.Member(leader).Name()))
	etcdtest.Eventually(t, time.Minute, "the page names it", func() bool {
		_, page, _ := exporter.get("/clusters/default")
		return blamesDisk.MatchString(page)
	})

	etcdtest.OK(t, c.Isolate(leader, etcdtest.Blackhole))
	etcdtest.Eventually(t, 2*time.Minute, "the network is named", func() bool { return names(cause.Network, leader) })
}
