package check_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/steptest"
)

func TestAutoTLSIsRenewedInDirectoryOfItsMember(t *testing.T) {
	here := &host.Host{}
	for _, name := range []string{"m1", "m2"} {
		here.Members = append(here.Members, &host.Member{
			Site:     platform.Site{Name: platform.Systemd, Unit: "etcd@" + name, DataDir: "/data/" + name},
			Settings: host.NewSettings([]host.Word{{Text: "--name=" + name}}, nil),
		})
	}

	for member, want := range map[string]string{"m2": "/data/m2", "m3": "DATA_DIR"} {
		view := ThreeHealthy().WithCertificates(cluster.Certificate{
			Kind: "peer", Endpoint: "http://" + member + ":2380", Subject: "O=etcd", SelfSigned: true, NotAfter: Now.Add(time.Hour),
		}).CheckedView()
		situation := check.Situation{Host: here, Config: config.Cluster{Site: here.Members[0].Site}}

		plan := fmt.Sprint(check.Plan(check.Advise(view.Health.Findings, situation)))
		steps := steptest.In(t, plan)
		isRenewed := len(steps) == 1 && steps[0].Site.DataDir == want && steps[0].File == "fixtures/peer/cert.pem"
		if !isRenewed || strings.Contains(plan, "/data/m1") || strings.Contains(plan, "etcd@m1") {
			t.Errorf("%s: got %s", member, plan)
		}
	}
}
