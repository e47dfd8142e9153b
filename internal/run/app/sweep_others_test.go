package app

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"golang.org/x/net/dns/dnsmessage"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// webFaults returns the faults of a request over HTTP, each with the texts that name it. Those for
// which valid returns true are a proper response to this request; valid may be nil.
func webFaults(valid func(fake.WebFault) bool, named func(fake.WebFault) sweepTexts) []sweepFault {
	var all []sweepFault
	for _, f := range fake.WebFaults {
		if valid == nil || !valid(f) {
			slow := strings.Contains(f.Says, "timeout")
			all = append(all, sweepFault{name: f.Name, slow: slow, named: named(f), apply: func(l *sweepLab) { l.webFault = f.Serve }})
		}
	}
	return all
}

// loggedAs returns texts for a failure that a caller is told of, and whose cause is in the log.
func loggedAs(message, answer string) func(fake.WebFault) sweepTexts {
	return func(f fake.WebFault) sweepTexts {
		named := sweepTexts{"log": `level=(WARN|ERROR) msg="(` + message + `)" .*err=.*(` + f.Says + `)`}
		if answer != "" {
			named["answer"] = answer
		}
		return named
	}
}

func getting(path string) func(*sweepLab) string {
	return func(l *sweepLab) string { return l.get(path) }
}

// sweepNeighbourRows are the requests to Alertmanager, Prometheus, the Pushgateway and the database.
func sweepNeighbourRows() []sweepRow {
	const history = "/api/v1/metrics/history?source=storage"
	alertmanager := func(l *sweepLab) string {
		l.routes["/api/v2/alerts"], l.routes["/api/v2/silences"] = answering("[]"), answering("[]")
		return "alertmanager: {urls: [" + l.web.URL + "]}"
	}
	prometheus := sweepRow{
		kind: "/api/v1/query_range", sites: []string{"internal/keep/store/prometheus/reader.go webclient.New", "internal/keep/store/prometheus/compat.go http.NewRequestWithContext"},
		setUp: func(l *sweepLab) string {
			l.routes["/api/v1/query_range"] = answering(`{"status":"success","data":{"resultType":"matrix","result":[]}}`)
			return "storage: {prometheus: {url: " + l.web.URL + "}}"
		},
		act: getting(history), told: sweepTexts{"answer": "^200"},
		faults: webFaults(nil, loggedAs("cannot read the history from Prometheus", "^50[234]")),
	}

	return []sweepRow{prometheus, {
		kind: "/api/v2/alerts", sites: []string{"internal/show/alert/alertmanager.go webclient.New", "internal/show/alert/alertmanager.go client.Get"},
		setUp: alertmanager, act: func(l *sweepLab) string { return l.get("/api/v1/alerts") + l.get("/api/v1/clusters") },
		told:   sweepTexts{"answer": `"ok": ?true|"alerts": ?0`},
		faults: webFaults(nil, loggedAs("request to alertmanager failed", `"name": ?"alertmanager",\s*"ok": ?false`)),
	}, {
		kind: "/api/v2/silences", setUp: alertmanager, act: getting("/api/v1/silences"), told: sweepTexts{"answer": `"count": ?0`},
		faults: webFaults(nil, loggedAs("request to alertmanager failed", "^502")),
	}, {
		// The list of groups is requested only by the command benchmark, and after a run that could not be judged.
		kind: "/push/metrics", sites: []string{"internal/pushgateway/pushgateway.go push.New", "internal/pushgateway/pushgateway.go webclient.New", "internal/pushgateway/pushgateway.go http.NewRequestWithContext"},
		setUp: sweepBenchmark, act: pushState, told: sweepTexts{"answer": "pushed"},
		faults: webFaults(func(f fake.WebFault) bool { return f.Body }, loggedAs("cannot push benchmark results", "")),
	}, {
		// TestWritesResumeAfterDatabaseOutage and its neighbours in internal/keep/store/sql break real databases.
		kind: "(database)", sites: []string{"internal/keep/store/sql/postgres.go stdlib.OpenDB", "internal/keep/store/sql/sqlite.go sql.Open"},
		setUp: sweepDatabase, act: getting(history), told: sweepTexts{"answer": "^200", "metrics": "etcd_monitor_storage_up 1"},
		faults: wireFaults(func(string) sweepTexts {
			return sweepTexts{"answer": "^50[234]", "metrics": "etcd_monitor_storage_up 0", "log": `level=WARN msg="history cannot be written.*err=`}
		}),
	}}
}

// sweepBenchmark schedules the shortest benchmark. Its outcome is pushed whatever it is.
func sweepBenchmark(l *sweepLab) string {
	l.routes["/push/metrics"] = answering("")
	l.alter = func(o *Options) {
		o.Benchmark.Interval, o.Benchmark.Gateway.Timeout = 500*time.Millisecond, 5*time.Second
	}
	return "benchmark: {pushgateway: {url: " + l.web.URL + "/push}, default: {type: write, total_operations: 1, clients: 1, connections: 1}}"
}

func pushState(l *sweepLab) string {
	if !strings.Contains(strings.Join(l.recorded(), " "), "/push/") || strings.Contains(l.face("log"), "cannot push") {
		return "no push"
	}
	return "pushed"
}

// sweepDatabase configures a file, or with a fault a port where PostgreSQL would be.
func sweepDatabase(l *sweepLab) string {
	if !l.failing {
		return "storage: {path: " + filepath.Join(l.dir, "history.db") + ", batch: {flush_interval: 1s}}"
	}
	l.port = fake.New(l.t, 1).Server(0)
	dsn := "postgres://monitor@" + strings.TrimPrefix(l.port.URL, "http://") + "/history?sslmode=disable&connect_timeout=1"
	return "storage: {enabled: true, postgresql: {dsn_file: " + l.file("dsn", dsn) + "}, batch: {flush_interval: 1s}}"
}

// sweepProviderRows are the requests to the provider of logins.
func sweepProviderRows() []sweepRow {
	const outage = "request to the login provider failed"
	bearer := func(l *sweepLab) string {
		return l.get("/api/v1/version", "Authorization", "Bearer "+sweepToken(l, ""))
	}
	accepted := sweepTexts{"answer": "^(200|302)"}

	return []sweepRow{{
		kind: "/.well-known/openid-configuration", sites: []string{"internal/httpserver/issuer.go oidc.NewProvider", "internal/httpserver/issuer.go webclient.New"},
		setUp: sweepProvider, act: bearer, told: accepted, faults: webFaults(nil, loggedAs(outage, "^503")),
	}, {
		kind: "/keys", sites: []string{"internal/httpserver/remotekeys.go oidc.NewRemoteKeySet"},
		setUp: sweepProvider, act: bearer, told: accepted,
		// The library takes any JSON for a set without keys, and then the token is rejected.
		faults: webFaults(func(f fake.WebFault) bool { return f.ValidJSON }, loggedAs(outage, "^503")),
	}, {
		kind: "/token", sites: []string{"internal/httpserver/login.go Exchange"},
		setUp: sweepProvider, act: sweepLogin, told: accepted, faults: webFaults(nil, loggedAs(outage+"|request failed", "^[45]03")),
	}, {
		kind: "/introspect", sites: []string{"internal/httpserver/introspection.go http.NewRequestWithContext"},
		setUp: func(l *sweepLab) string {
			l.routes["/introspect"] = answering(`{"active": true, "aud": "monitor", "sub": "ada"}`)
			return fmt.Sprintf("api: {auth: {introspection: {url: %s/introspect, client_id: monitor, audience: monitor, client_secret_file: %s}}}",
				l.web.URL, l.file("secret", strings.Repeat("s", 40)))
		},
		act:  func(l *sweepLab) string { return l.get("/api/v1/version", "Authorization", "Bearer opaque") },
		told: accepted, faults: webFaults(nil, loggedAs(outage, "^503")),
	}}
}

func sweepProvider(l *sweepLab) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	etcdtest.OK(l.t, err)
	l.key = key
	provider := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "1", Algorithm: "ES256"}}}
	provider.SetIssuer(l.web.URL)
	l.routes["/.well-known/openid-configuration"], l.routes["/keys"] = provider.ServeHTTP, provider.ServeHTTP
	l.routes["/token"] = func(w http.ResponseWriter, r *http.Request) {
		answering(`{"access_token": "a", "id_token": "`+sweepToken(l, r.FormValue("code"))+`"}`)(w, r)
	}
	return "api: {external_url: 'http://127.0.0.1', auth: {oidc: {issuer_url: " + l.web.URL + ", client_id: monitor, algorithms: [ES256], login: true}}}"
}

func sweepToken(l *sweepLab, nonce string) string {
	claims := fmt.Sprintf(`{"iss": %q, "aud": "monitor", "sub": "ada", "exp": %d, "nonce": %q}`, l.web.URL, time.Now().Add(time.Hour).Unix(), nonce)
	return oidctest.SignIDToken(l.key, "1", "ES256", claims)
}

// sweepLogin logs in as a browser does. The code is the nonce, so that the provider needs no memory.
func sweepLogin(l *sweepLab) string {
	_, header := l.request(httpserver.LoginPath)
	to, err := url.Parse(header.Get("Location"))
	etcdtest.OK(l.t, err)
	cookie, _, _ := strings.Cut(header.Get("Set-Cookie"), ";")
	back := url.Values{"state": {to.Query().Get("state")}, "code": {to.Query().Get("nonce")}}
	return l.get(httpserver.CallbackPath+"?"+back.Encode(), "Cookie", cookie)
}

// sweepDiscoveryRows are the lookups of endpoints.
func sweepDiscoveryRows() []sweepRow {
	found := sweepTexts{"metrics": `etcd_monitor_cluster_discovery_success\{.*\} 1`, "diagnose": "is healthy"}
	dns := sweepRow{
		kind: "(DNS)", sites: []string{"internal/collect/discover/dns.go LookupSRV"}, told: found,
		setUp: func(l *sweepLab) string {
			l.etcdKeys = fmt.Sprintf("dns_srv: p%d.test.", netip.MustParseAddrPort(strings.TrimPrefix(l.etcd.Server(0).URL, "http://")).Port())
			return ""
		},
	}
	for _, name := range []string{"silent", "closed", "garbage", "failure", "refused", "unknown"} {
		dns.faults = append(dns.faults, sweepFault{name: name, slow: name == "silent", named: sweepBlind("endpoints", "dns"), apply: func(l *sweepLab) {
			l.alter = func(o *Options) { o.Clusters[0].DNSSRV = name + ".test." }
		}})
	}

	file := sweepRow{kind: "(file of endpoints)", told: found, setUp: func(l *sweepLab) string {
		l.etcdKeys = "file: " + l.file("targets.yml", "- targets: ["+strings.Join(l.etcd.Endpoints(), ", ")+"]")
		return ""
	}}
	for name, apply := range map[string]func(*sweepLab){
		"missing": func(l *sweepLab) { etcdtest.OK(l.t, os.Remove(filepath.Join(l.dir, "targets.yml"))) },
		"empty":   func(l *sweepLab) { l.file("targets.yml", "") },
		"garbage": func(l *sweepLab) { l.file("targets.yml", "- targets: [") },
	} {
		file.faults = append(file.faults, sweepFault{name: name, apply: apply, named: sweepBlind("endpoints", "invalid")})
	}
	return []sweepRow{dns, file}
}

// sweepDNS replaces the name server by one in memory until the test ends. The test must not be
// parallel.
func sweepDNS(t *testing.T) {
	before := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = before })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go serveSweepDNS(server)
		return client, nil
	}}
}

// serveSweepDNS answers one query. The domain is the name of a fault, or p and the port of a member.
func serveSweepDNS(c net.Conn) {
	defer func() { _ = c.Close() }()
	query := make([]byte, 1500)
	n, err := c.Read(query)
	var m dnsmessage.Message
	if err != nil || m.Unpack(query[2:n]) != nil {
		return
	}

	q := m.Questions[0]
	_, domain, _ := strings.Cut(strings.TrimSuffix(q.Name.String(), ".test."), "._tcp.")
	m.Response, m.RecursionAvailable, m.Additionals, m.RCode = true, true, nil, dnsmessage.RCodeNameError
	var port uint16
	_, notPort := fmt.Sscanf(domain, "p%d", &port)
	switch {
	case domain == "silent":
		_, _ = io.Copy(io.Discard, c)
		return
	case domain == "closed":
		return
	case domain == "garbage":
		_, _ = c.Write([]byte{0, 3, 1, 2, 3})
		return
	case domain == "failure":
		m.RCode = dnsmessage.RCodeServerFailure
	case domain == "refused":
		m.RCode = dnsmessage.RCodeRefused
	case notPort == nil && strings.HasPrefix(q.Name.String(), "_etcd-client."):
		m.RCode, m.Answers = dnsmessage.RCodeSuccess, []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
			Body:   &dnsmessage.SRVResource{Port: port, Target: dnsmessage.MustNewName("localhost.")},
		}}
	}

	if answer, err := m.Pack(); err == nil {
		_, _ = c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...))
	}
}
