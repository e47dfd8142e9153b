package app

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestMonitoringBlindSpotsAreReported covers blind spots other than failed requests, which TestSweep covers.
func TestMonitoringBlindSpotsAreReported(t *testing.T) {
	t.Parallel()
	with := func(texts sweepTexts, face, text string) sweepTexts {
		texts[face] = text
		return texts
	}

	for name, c := range map[string]struct {
		realEtcd bool
		setUp    func(l *sweepLab)
		shows    sweepTexts
	}{
		"kine": {
			setUp: func(l *sweepLab) { l.script = fake.Kine },
			shows: with(sweepBlind("members", "not_etcd"), "diagnose", `(?s)default is unknown.*only emulates etcd.*it lists "kine"`),
		},
		"grpc-proxy": {
			realEtcd: true,
			setUp: func(l *sweepLab) {
				proxy, err := etcdtest.New(l.t, etcdtest.Options{Members: 1}).GRPCProxy(l.t.Context())
				etcdtest.OK(l.t, err)
				l.etcdKeys = "endpoints: [" + proxy + "]"
			},
			shows: with(sweepBlind("members", "proxy"), "diagnose", `(?s)default is unknown.*A proxy is responding.*--endpoints`),
		},
		"a login while authentication is off": {
			realEtcd: true,
			setUp: func(l *sweepLab) {
				l.etcdKeys = "endpoints: [" + etcdtest.New(l.t, etcdtest.Options{Members: 1}).Endpoints()[0] + "]"
				l.etcdKeys += ", auth: {username: monitor, password_file: " + l.file("password", "secret") + "}"
			},
			shows: sweepTexts{
				"diagnose": `(?s)default is healthy.*authentication is off`, "page": "authentication is off", "api": `"auth_disabled"`,
				"log": `level=WARN .*reason=auth_disabled`, "metrics": `subject="login",member="",reason="auth_disabled"\} 1`,
			},
		},
		"https for a metrics port without TLS": {
			setUp: func(l *sweepLab) {
				l.etcdKeys += ", metrics_urls: [" + strings.Replace(l.web.URL, "http", "https", 1) + "]"
			},
			shows: with(sweepBlind("member_metrics", "tls"), "diagnose",
				`(?s)default is healthy.*Not fully checked: disks.*--no-member-metrics`),
		},
		"the metrics URL of one member out of three": {
			setUp: func(l *sweepLab) { l.etcdKeys += ", metrics_urls: [" + l.etcd.Server(0).URL + "]" },
			shows: sweepTexts{"diagnose": `List one URL for each member.*\n +fake-1: not_configured\n +fake-2: not_configured\n`},
		},
	} {
		test := func(t *testing.T) {
			row := sweepRow{setUp: func(l *sweepLab) string {
				c.setUp(l)
				return ""
			}}
			l := newSweepLab(t, row, sweepFault{})
			l.await(c.shows)
			if api := l.face("api"); strings.Contains(api, "(--") {
				t.Errorf("the API advises its caller to set a flag: %s", api)
			}
		}

		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.realEtcd {
				suite.Integration(t)
				test(t)
			} else {
				simulated.Run(t, test)
			}
		})
	}
}

// TestDisabledMemberMetricsCauseNoWarning: nothing is reported for a login that is used, or for metrics that the user
// has declared unavailable.
func TestDisabledMemberMetricsCauseNoWarning(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		l := newSweepLab(t, sweepRow{setUp: func(l *sweepLab) string {
			l.script.Token = "token"
			l.etcdKeys += ", member_metrics: false, metrics_urls: [" + l.web.URL + "], auth: {username: monitor, password_file: " + l.file("password", "secret") + "}"
			return ""
		}}, sweepFault{})
		l.await(sweepTexts{"diagnose": allClear, "metrics": `etcd_monitor_probes_answered_total\{.*op="read_serializable"\} [3-9]`})

		if spots := l.report().BlindSpots; len(spots) > 0 || strings.Contains(strings.Join(l.recorded(), " "), "/metrics") {
			t.Errorf("blind spots %v after the requests %q", spots, l.recorded())
		}
	})
}
