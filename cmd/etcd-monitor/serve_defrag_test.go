package main

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDefragmentationByAnotherClientIsListedAsOne runs on each release, because they block different requests.
func TestDefragmentationByAnotherClientIsListedAsOne(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			var o etcdtest.Options
			if release != "3.7" {
				o.Binary = etcdtest.Binary(t, release)
			}
			c, member := clusterWithOrders(t, o)
			p := program(t, "--web.listen-address=127.0.0.1:0", "--metrics-interval=1s", "--endpoints="+strings.Join(c.Endpoints(), ","))

			var events string
			awaitText := func(path, text string) {
				etcdtest.Eventually(t, time.Minute, path+" has "+text, func() bool {
					status, body := get(t, p.url+path)
					events = body
					return status == http.StatusOK && strings.Contains(body, text)
				})
			}
			awaitText("/metrics", `etcd_monitor_member_defrag_inflight{cluster="default",member="`+member.Name())

			end := holdInDefragmentation(t, c, member)
			awaitText("/api/v1/events", member.Name()+" is being defragmented")
			awaitText("/metrics", `etcd_monitor_member_up{cluster="default",member="`+member.Name()+`"} 0`)
			end()
			awaitText("/api/v1/events", member.Name()+" was defragmented in")

			contains(t, events, nil, []string{member.Name() + " is down", member.ClientURL() + " did not return", member.Name() + " stalled"})
			p.end()
		})
	}
}
