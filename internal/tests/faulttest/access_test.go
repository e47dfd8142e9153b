package faulttest

import (
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func encrypted() etcdtest.Options {
	return etcdtest.Options{Members: 3, TLS: etcdtest.TLS{Client: true, ClientAuth: true, ServerNotAfter: nextYear()}}
}

// credentials returns the exporter's flags for a cluster with TLS.
func credentials(r *rig, notAfter time.Time) []string {
	pair, err := r.CA().Issue(etcdtest.Cert{Name: "exporter", NotAfter: notAfter})
	etcdtest.OK(r, err)
	return []string{r.allEndpoints(), "--cacert=" + r.CA().File, "--cert=" + pair.CertFile, "--key=" + pair.KeyFile}
}

func nextYear() time.Time { return time.Now().AddDate(1, 0, 0) }

// access: the exporter cannot connect, or soon will not be able to.
func access() []*scenario {
	expiring := encrypted()
	expiring.TLS.ServerNotAfter = time.Now().Add(7 * 24 * time.Hour)
	expired := encrypted()
	expired.TLS.ServerNotAfter = time.Now().Add(-time.Hour)
	return []*scenario{
		{
			name: "certificate near its end", fault: "the members' certificate expires in a week, the exporter's in a day", cluster: expiring, noQuiet: true,
			repair: renewCertificates, lasts: 75 * time.Minute,
			exporters: func(r *rig) [][]string { return [][]string{credentials(r, time.Now().AddDate(0, 0, 1))} },
			inject:    func(*rig) {},
			must:      []string{"EtcdCertificateExpiring/warning", "EtcdCertificateExpiring/critical"},
		},
		{
			name: "certificate expired", fault: "the members' certificate has expired", cluster: expired, noQuiet: true,
			repair:    renewCertificates,
			exporters: func(r *rig) [][]string { return [][]string{credentials(r, nextYear())} },
			inject:    func(*rig) {},
			must:      []string{"EtcdClusterUnreachable/critical", "EtcdCertificateExpiring/critical"},
			may:       []string{"EtcdCertificateExpiring/warning", "EtcdMonitorScrapeErrors/warning"},
		},
		{
			name: "wrong CA", fault: "the exporter trusts another CA", cluster: encrypted(), noQuiet: true,
			repair: func(r *rig) { r.restartExporter(credentials(r, nextYear())...) },
			exporters: func(r *rig) [][]string {
				ca, err := etcdtest.NewCA(r.TempDir(), "other")
				etcdtest.OK(r, err)
				flags := credentials(r, nextYear())
				flags[1] = "--cacert=" + ca.File
				return [][]string{flags}
			},
			inject: func(*rig) {},
			must:   []string{"EtcdClusterUnreachable/critical"},
			may:    []string{"EtcdMonitorScrapeErrors/warning"},
		},
		{
			name: "no password", fault: "etcd requires a login, and the exporter has none", cluster: etcdtest.Options{Members: 3}, noQuiet: true,
			repair: givePassword,
			exporters: func(r *rig) [][]string {
				etcdtest.OK(r, r.EnableAuth(r.ctx, etcdtest.Auth{RootPassword: "root"}))
				return [][]string{{"--endpoints=" + strings.Join(r.Endpoints(), ",")}}
			},
			inject: func(*rig) {},
			must:   []string{"EtcdMonitorScrapeErrors/warning"},
		},
	}
}

// blind: monitoring itself fails.
func blind() []*scenario {
	return []*scenario{
		{
			name: "exporter killed", fault: "the exporter is killed", cluster: three(), quick: true,
			repair: watchAllMembers,
			inject: func(r *rig) { etcdtest.OK(r, r.exporters[0].kill()) },
			must:   []string{"EtcdMonitorDown/critical"},
			// The members were scraped through it.
			may: []string{"EtcdClusterNoLongerObserved/warning", "EtcdServerMemberDown/warning"},
		},
		{
			name: "targets lost", fault: "Prometheus loses all its targets", cluster: three(),
			repair: func(r *rig) { r.lost.Store(false) },
			inject: func(r *rig) { r.lost.Store(true) },
			must:   []string{"EtcdMonitorDown/critical", "EtcdClusterNoLongerObserved/warning"},
		},
		{
			name: "endpoint blackholed", fault: "client connections to one member are dropped", cluster: etcdtest.Options{Members: 3, ClientProxied: true},
			inject: func(r *rig) { etcdtest.OK(r, r.BlackholeClient(r.follower())) },
			heal: func(r *rig) {
				for i := range r.Members() {
					etcdtest.OK(r, r.HealClient(i))
				}
			},
			must: memberGone, may: []string{"EtcdMonitorScrapeSlow/info"},
		},
		{
			name: "name lost", fault: "one endpoint's name does not resolve, but its member is found anyway", cluster: three(),
			exporters: func(r *rig) [][]string {
				// Go fails to resolve this domain without asking a name server (RFC 7686).
				return [][]string{{"--endpoints=" + strings.Join(r.Endpoints()[:2], ",") + ",nowhere.onion:2379"}}
			},
			inject: func(*rig) {}, heal: func(*rig) {},
		},
	}
}

// nothing: situations that are not faults.
func nothing() []*scenario {
	return []*scenario{
		{
			name: "fresh start", fault: "nothing: the cluster is a minute old", cluster: three(),
			inject: func(*rig) {}, heal: func(*rig) {}, hold: time.Minute, young: true,
		},
	}
}
