package app

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// sweepRows has a row for each kind of request. See also sweptElsewhere.
func sweepRows() []sweepRow {
	return slices.Concat(sweepEtcdRows(), sweepOtherRows())
}

func sweepEtcdRows() []sweepRow {
	return slices.Concat(sweepRoundRows(), sweepBackgroundRows(), sweepConnectionRows(), sweepNewConnectionRows())
}

func sweepOtherRows() []sweepRow {
	return slices.Concat(sweepDiscoveryRows(), sweepNeighbourRows(), sweepProviderRows())
}

// rpcFaults returns the faults of a call, each with the texts that name it, given its reason.
func rpcFaults(named func(reason string) sweepTexts) []sweepFault {
	var all []sweepFault
	for _, f := range fake.Faults {
		all = append(all, sweepFault{name: f.Name, named: named(f.Reason), apply: func(l *sweepLab) { l.rpcFault = &f }})
	}
	return all
}

func blindFor(subject string) func(string) sweepTexts {
	return func(reason string) sweepTexts { return sweepBlind(subject, reason) }
}

// wireFaults returns the faults of connections, likewise.
func wireFaults(named func(reason string) sweepTexts) []sweepFault {
	reasons := map[fake.ConnMode]string{fake.Refuse: "refused", fake.Reset: "unreachable", fake.Hang: "timeout", fake.Trickle: "timeout"}
	var all []sweepFault
	for name, w := range fake.ConnFaults {
		all = append(all, sweepFault{name: name, slow: reasons[w] == "timeout", named: named(reasons[w]), apply: func(l *sweepLab) {
			ports := l.etcd.Servers()
			if l.port != nil {
				ports = []*fake.Server{l.port}
			}
			for _, s := range ports {
				etcdtest.OK(l.t, s.SetConnMode(w))
			}
		}})
	}
	return all
}

func failingEndpoint(reason string) sweepTexts {
	return sweepTexts{
		"log":      `msg="endpoint status request failed" .*reason=` + reason,
		"metrics":  `etcd_monitor_member_unreachable\{.*reason="` + reason + `"\} 1`,
		"api":      `"endpoint": ?"http[^}]*"reason": ?"` + reason + `"`,
		"page":     `>Failing endpoints<`,
		"diagnose": `FAILING ENDPOINTS\n.*: ` + reason + `: `,
	}
}

func failingProbe(op string) func(string) sweepTexts {
	return func(reason string) sweepTexts {
		return sweepTexts{"metrics": `etcd_monitor_probe_errors_total\{.*op="` + op + `",reason="` + reason + `"\} [1-9]`}
	}
}

// allClear is the summary of a healthy cluster without anything that was not checked.
const allClear = `There is a quorum, and every member is responding\.\n`

// sweepRoundRows are the requests of each scrape.
func sweepRoundRows() []sweepRow {
	login := func(l *sweepLab) string {
		l.script.Token = "token"
		l.etcdKeys += ", auth: {username: monitor, password_file: " + l.file("password", "secret") + "}"
		return ""
	}
	read := rpcFaults(func(reason string) sweepTexts {
		if slices.Contains([]string{"timeout", "unreachable", "no_leader"}, reason) { // this is what a lost quorum looks like
			return sweepTexts{"diagnose": "The quorum is lost", "metrics": failingProbe("read_linearizable")(reason)["metrics"]}
		}
		return sweepBlind("read", reason)
	})

	return []sweepRow{{
		kind: "Maintenance/Status", sites: []string{"internal/collect/etcd/calls.go Maintenance.Status"},
		told:   sweepTexts{"metrics": `etcd_monitor_member_(db_size_bytes|alarm_active)\{`, "diagnose": allClear},
		faults: rpcFaults(failingEndpoint),
	}, {
		kind: "KV/Range linearizable health", sites: []string{"internal/collect/etcd/calls.go KV.Range"},
		told: sweepTexts{"metrics": `etcd_monitor_cluster_has_quorum\{.*\} 1`, "diagnose": "is healthy"},
		// etcd denies a read only after a quorum has confirmed it, so that is no failure.
		faults: slices.DeleteFunc(read, func(f sweepFault) bool { return f.name == "denied" }),
	}, {
		kind: "Cluster/MemberList", sites: []string{"internal/collect/etcd/calls.go Cluster.MemberList"},
		told:   sweepTexts{"metrics": `etcd_monitor_cluster_(voters|learners|failure_tolerance)\{`, "diagnose": "is healthy"},
		faults: rpcFaults(blindFor("members")),
	}, {
		kind: "Auth/Authenticate", sites: []string{"internal/collect/etcd/login.go Auth.Authenticate"}, setUp: login,
		told: sweepTexts{"metrics": `etcd_monitor_cluster_has_quorum\{`, "diagnose": "is healthy"},
		faults: rpcFaults(func(string) sweepTexts {
			return sweepTexts{"metrics": failingEndpoint("auth")["metrics"], "diagnose": `FAILING ENDPOINTS\n.*: auth: .*log in as monitor: `}
		}),
	}}
}

// sweepBackgroundRows are the requests to etcd that follow a schedule.
func sweepBackgroundRows() []sweepRow {
	writing := func(*sweepLab) string { return "monitoring: {probe: {write: true}}" }
	written := sweepTexts{"metrics": `etcd_monitor_probes_answered_total\{.*op="write"\} [1-9]`}
	kubernetes := func(key string) sweepRow {
		return sweepRow{
			kind: "KV/Range serializable " + key, sites: []string{"internal/collect/observe/kubernetes.go KV.Range"},
			act: func(l *sweepLab) string {
				_, known := l.app.fleet.Latest()[0].Kubernetes.Get()
				return fmt.Sprint("known: ", known)
			},
			told: sweepTexts{"answer": "known: true"}, faults: rpcFaults(blindFor("kubernetes")),
		}
	}

	return []sweepRow{kubernetes("compact_rev_key"), kubernetes("/registry/namespaces/kube-system"), {
		// The check that a login is still needed makes the same request, and expects it to fail.
		kind: "KV/Range serializable health", sites: []string{"internal/collect/observe/probes.go KV.Range", "internal/collect/etcd/login_check.go KV.Range"},
		told:   sweepTexts{"metrics": `etcd_monitor_probes_answered_total\{.*op="read_serializable"\} [1-9]`},
		faults: rpcFaults(failingProbe("read_serializable")),
	}, {
		kind: "Lease/LeaseLeases", sites: []string{"internal/collect/etcd/leases.go Lease_LeaseLeases_FullMethodName"},
		setUp: func(l *sweepLab) string {
			l.etcd.SetMetricsText(sweepMetrics("0") + "etcd_debugging_lease_granted_total 0\netcd_debugging_lease_revoked_total 0\n")
			return ""
		},
		told: sweepTexts{"metrics": `etcd_monitor_cluster_leases\{`}, faults: rpcFaults(blindFor("leases")),
	}, {
		kind: "KV/Put", sites: []string{"internal/collect/observe/probe_write.go KV.Put"},
		setUp: writing, told: written, faults: rpcFaults(blindFor("write_probe")),
	}, {
		kind: "Lease/LeaseGrant", sites: []string{"internal/collect/observe/probe_write.go Lease.LeaseGrant"},
		setUp: writing, told: written, faults: rpcFaults(blindFor("write_probe")),
	}, {
		kind: "Lease/LeaseRevoke", sites: []string{"internal/collect/observe/probe_write.go Lease.LeaseRevoke"},
		setUp: writing, act: stopAfterWrite, told: sweepTexts{"answer": "^the key is deleted"},
		faults: rpcFaults(func(reason string) sweepTexts {
			return sweepTexts{"answer": `level=WARN msg="failed to delete the write probe's key.* reason=` + reason}
		}),
	}, {
		kind: "Watch/Watch", sites: []string{"internal/collect/etcd/watch.go NewWatchClient"},
		setUp: func(*sweepLab) string { return "monitoring: {watch: {prefixes: [/app/]}}" },
		act:   watchState, told: sweepTexts{"answer": "watching"}, faults: rpcFaults(blindFor("watch")),
	}, {
		kind: "Maintenance/HashKV", sites: []string{"internal/collect/etcd/calls.go Maintenance.HashKV"}, act: compareOnce,
		told: sweepTexts{"answer": "is healthy|compared members have the same data", "metrics": `etcd_monitor_cluster_hash_mismatch\{`},
		faults: rpcFaults(func(reason string) sweepTexts {
			named := sweepBlind("hash", reason)
			named["answer"] = "default is unknown"
			return named
		}),
	}}
}

func stopAfterWrite(l *sweepLab) string {
	if !slices.Contains(l.recorded(), "KV/Put") {
		return "nothing was written yet"
	}
	l.stop()
	if log := l.face("log"); strings.Contains(log, "failed to delete the write probe's key") {
		return log
	}
	return "the key is deleted"
}

// compareOnce does what diagnose --hash does.
func compareOnce(l *sweepLab) string {
	if l.compared == nil {
		l.compared = new("")
		if err := l.app.fleet.CompareHashes(l.t.Context(), "default"); err != nil {
			*l.compared = err.Error()
		}
	}

	var text strings.Builder
	report := diagnose.New(diagnose.Input{View: l.app.fleet.Latest()[0], Compared: true, HashFailure: *l.compared})
	etcdtest.OK(l.t, diagnose.Write(&text, "text", false, report))
	return text.String()
}

// watchState is "watching" if silence about the keys would be taken for no changes.
func watchState(l *sweepLab) string {
	if !slices.Contains(l.recorded(), "Watch/Watch") || strings.Contains(l.face("diagnose"), "cannot be watched") {
		return "no watch"
	}
	return "watching"
}

// sweepConnectionRows are the connections to members, and their own metrics.
func sweepConnectionRows() []sweepRow {
	peer := func(l *sweepLab) string {
		ca, err := etcdtest.NewCA(l.dir, "ca")
		etcdtest.OK(l.t, err)
		pair, err := ca.Issue(etcdtest.Cert{Name: "peer"})
		etcdtest.OK(l.t, err)
		secure, err := ca.Config(pair)
		etcdtest.OK(l.t, err)
		l.port = fake.New(l.t, 1).Server(0)
		l.port.EnableTLS(secure)
		l.script.List = fake.PeersAt(l.port.URL)
		return ""
	}
	metricsAt := func(l *sweepLab, url string) {
		l.etcdKeys += ", metrics_urls: [" + url + ", " + strings.Join(l.etcd.Endpoints()[1:], ", ") + "]"
	}
	digest := sweepTexts{"metrics": `etcd_monitor_member_watchers\{.*member="fake-0"`, "diagnose": allClear}

	return []sweepRow{{
		kind: "(client port)", sites: []string{"internal/collect/etcd/address.go DialContext", "internal/collect/etcd/address.go net.DialTimeout"},
		told:   sweepTexts{"metrics": `etcd_monitor_cluster_(has_quorum|voters)\{`, "diagnose": "is healthy"},
		faults: wireFaults(failingEndpoint),
	}, {
		kind: "(peer port)", sites: []string{"internal/collect/etcd/certificates.go HandshakeContext"}, setUp: peer,
		told: sweepTexts{"metrics": `etcd_monitor_certificate_not_after_timestamp_seconds\{.*kind="peer"`},
		// A fake trickles only after the handshake.
		faults: slices.DeleteFunc(wireFaults(blindFor("peer_certificate")), func(f sweepFault) bool { return f.name == "trickle" }),
	}, {
		kind: "(metrics port)", sites: []string{"internal/collect/membermetrics/source.go DialContext"},
		setUp: func(l *sweepLab) string {
			other := fake.New(l.t, 1) // its member has the ID of our first one
			other.SetMetricsText(sweepMetrics("0"))
			l.port = other.Server(0)
			metricsAt(l, l.port.URL)
			return ""
		},
		told: digest, faults: wireFaults(blindFor("member_metrics")),
	}, {
		kind: "/metrics", sites: []string{"internal/collect/membermetrics/source.go http.NewRequestWithContext", "internal/collect/membermetrics/source.go http.Client"},
		setUp: func(l *sweepLab) string {
			l.routes["/metrics"] = answering(sweepMetrics("a000"))
			metricsAt(l, l.web.URL)
			return ""
		},
		told: digest, faults: webFaults(nil, func(f fake.WebFault) sweepTexts { return sweepBlind("member_metrics", metricsReason(f)) }),
	}}
}

// sweepNewConnectionRows has the connections that are opened beside the persistent ones.
func sweepNewConnectionRows() []sweepRow {
	wait := func(*sweepLab) string {
		time.Sleep(2 * time.Minute)
		return "two minutes have passed"
	}
	row := sweepRow{
		kind: "(new connection)", act: wait,
		told: sweepTexts{"metrics": `_accepts_connections\{.*\} 1`, "diagnose": "is healthy"},
	}

	const lockedOut = "No voting member is accepting new connections"
	for reason, wire := range map[string]fake.ConnMode{"refused": fake.Refuse, "unreachable": fake.Reset, "timeout": fake.Hang} {
		apply := func(l *sweepLab) {
			for _, s := range l.etcd.Servers() {
				time.AfterFunc(20*time.Second, func() { etcdtest.OK(l.t, s.SetNewConnMode(wire)) })
			}
		}
		metrics := `(?s)cluster_accepts_connections\S+ 0.*cluster_has_quorum\S+ 1.*member_connection_error\S+reason="` + reason
		named := sweepTexts{"answer": "passed", "metrics": metrics, "api": lockedOut, "page": lockedOut}
		row.faults = append(row.faults, sweepFault{name: reason, apply: apply, named: named})
	}
	return []sweepRow{row}
}

func metricsReason(f fake.WebFault) string {
	reason, ok := map[string]string{
		"silent": "timeout", "stalled body": "timeout", "cut body": "unreachable", "closed": "unreachable",
		"401": "auth", "403": "denied", "404": "unimplemented", "429": "overloaded", "503": "unreachable",
	}[f.Name]
	if !ok {
		return "invalid"
	}
	return reason
}

func answering(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(body))
	}
}
