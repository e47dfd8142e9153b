package logs

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// every repeats a line from one second to another.
func every(step, from, to float64, level, message, fields string) (log string) {
	for second := from; second <= to; second += step {
		log += line(second, level, message, fields)
	}
	return log
}

// The process started at second 0. Our probes began at second 3595, and the log is read at second 3600.
func TestLiveLogSeparatesOngoingAndEndedProblems(t *testing.T) {
	const (
		ofClient, ofPeer = "rejected connection on client endpoint", "rejected connection on peer endpoint"
		otherCA, noCert  = "x509: certificate signed by unknown authority", "tls: client didn't provide a certificate"
		here, there      = "127.0.0.1", "192.0.2.7"
	)
	rejects := func(step, from, to float64, message, address, err string) string {
		return every(step, from, to, "warn", message, fmt.Sprintf(`,"remote-addr":"%s:4000","error":%q`, address, err))
	}
	probes := func(from, to float64, err string) string {
		return every(5, from, to, "warn", "prober detected unhealthy status", `,"remote-peer-id":"ab","error":"`+err+`"`)
	}
	const refused = "dial tcp 192.0.2.7:2380: connect: connection refused"
	crash := func(second float64) string {
		return line(second-1, "info", "starting an etcd server", "") + line(second, "fatal", "x", `,"error":"address already in use"`)
	}
	waits := func(p *Process) { p.Serves, p.Healthy = false, false }

	for name, c := range map[string]struct {
		log     string
		process func(*Process)
		want    string // the findings; with a ~ if they have ended
		says    string // in their texts, or among the repeated errors
	}{
		"a client keeps being rejected": {log: rejects(1, 3500, 3599, ofClient, there, otherCA), want: "certificate_other_ca", says: there},
		"one that backs off":            {log: rejects(100, 3100, 3500, ofClient, there, otherCA), want: "certificate_other_ca"},
		"one that has been mended":      {log: rejects(1, 3500, 3580, ofClient, there, otherCA), want: "~certificate_other_ca"},
		"one of long ago":               {log: rejects(1, 100, 200, ofClient, there, otherCA)},
		"an API server on this host":    {log: rejects(1, 3500, 3599, ofClient, here, otherCA), want: "certificate_other_ca"},
		"one without a certificate":     {log: rejects(1, 3500, 3599, ofClient, there, noCert), want: "no_client_certificate", says: there},

		"our certificate":    {log: rejects(1, 3596, 3599, ofClient, here, otherCA), process: func(p *Process) { p.RejectsUs = true }},
		"an earlier run":     {log: rejects(2, 3588, 3594, ofClient, here, otherCA)},
		"an exporter here":   {log: rejects(1, 3500, 3599, ofClient, here, "remote error: tls: bad certificate") + rejects(1, 3599, 3599, ofClient, here, noCert)},
		"one without TLS":    {log: rejects(1, 3500, 3599, ofClient, here, "tls: first record does not look like a TLS handshake")},
		"one on other hosts": {log: rejects(1, 3500, 3599, ofPeer, there, noCert) + rejects(1, 3599, 3599, ofPeer, there, "EOF")},
		"our logins":         {log: every(1, 3500, 3599, "warn", "failed to apply request", `,"error":"auth: authentication failed, invalid user ID or password"`)},
		"our reads": {
			log:     every(1, 3590, 3599, "warn", "apply request took too long", `,"took":"5s","request":"key:\"health\" ","error":"context canceled"`),
			process: waits,
		},

		"a peer is rejected":   {log: rejects(0.5, 3590, 3599, ofPeer, there, otherCA), want: "certificate_other_ca", says: there},
		"a peer without TLS":   {log: rejects(0.5, 3590, 3599, ofPeer, there, "first record does not look like a TLS handshake"), want: "peer_scheme_differs"},
		"a probe without TLS":  {log: rejects(5, 3500, 3599, ofPeer, there, "first record does not look like a TLS handshake")},
		"a peer is down":       {log: probes(3500, 3597, refused), process: waits, want: "peer_down", says: "192.0.2.7:2380"},
		"it is back":           {log: probes(3500, 3580, refused) + every(1, 3581, 3599, "info", "aa is starting a new election at term 2", ""), process: waits},
		"an unknown error":     {log: probes(3500, 3597, "a novelty"), process: waits, says: "20 lines like: prober detected unhealthy status: a novelty"},
		"another cluster":      {log: every(1, 3590, 3599, "warn", "request cluster ID mismatch", ""), want: "cluster_id_mismatch"},
		"a stall has passed":   {log: line(3400, "warn", "slow fdatasync", `,"took":"2s"`), want: "~slow_disk"},
		"a clock was set back": {log: rejects(1, 9000, 9100, ofPeer, there, otherCA)},

		"it has crashed before": {log: crash(3500), process: func(p *Process) { p.Started = start.Add(3501 * time.Second) }, want: "~address_in_use"},
		"it has come further":   {log: crash(3590), process: func(p *Process) { waits(p); p.Started = start.Add(3591 * time.Second) }, want: "~address_in_use"},
		"it keeps crashing":     {log: crash(3598), process: func(p *Process) { waits(p); p.Started = start.Add(3599 * time.Second) }, want: "address_in_use"},
	} {
		a := New(start.Add(time.Hour))
		a.Process = &Process{Name: "m1", Started: start, Watched: start.Add(3595 * time.Second), Serves: true, Healthy: true, OnHost: netip.Addr.IsLoopback}
		if c.process != nil {
			c.process(a.Process)
		}

		got, said := presentOf(t, a, c.log)
		if got != c.want || !strings.Contains(said, c.says) || (c.want+c.says == "" && said != "") {
			t.Errorf("%s: got %q: %s", name, got, said)
		}
	}
}

func presentOf(t *testing.T, a *Analysis, log string) (ids, said string) {
	t.Helper()
	if err := a.Read("f", strings.NewReader(log)); err != nil {
		t.Fatal(err)
	}
	r, err := a.Report()
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range r.Evidence.Findings {
		ids += " " + map[bool]string{false: "~"}[f.Ended.IsZero()] + string(f.ID)
		said += f.Text
	}
	return strings.TrimSpace(ids), said + strings.Join(r.Evidence.Repeated, "")
}

// A member that is told to stop logs dozens of errors while it closes its connections. They say nothing about why it is down.
func TestRepeatedErrorsExcludeShutdownErrors(t *testing.T) {
	noise := every(0.1, 11, 12, "error", "setting up serving from embedded etcd failed.", `,"error":"http: Server closed"`)
	for log, want := range map[string]bool{noise: true, line(10, "info", "received signal; shutting down", "") + noise: false} {
		if _, said := presentOf(t, New(start.Add(time.Minute)), log); strings.Contains(said, "Server closed") != want {
			t.Errorf("want repeated errors: %t, got %q", want, said)
		}
	}
}

// A healthy member logs little, so the last lines of a stopped one can be much older than its end.
func TestEndOfAStoppedMembersLogIsNotThePresent(t *testing.T) {
	rejections := every(1, 0, 30, "warn", "rejected connection on peer endpoint",
		`,"remote-addr":"192.0.2.7:4000","error":"x509: certificate signed by unknown authority"`)
	connected := line(31, "info", "established TCP streaming connection with remote peer", "")

	for name, c := range map[string]struct{ log, want, says string }{
		"unknown errors":       {log: every(5, 0, 30, "warn", "a novelty", ""), says: "until " + start.Add(30*time.Second).Format(time.DateTime)},
		"a peer was let in":    {log: rejections + connected, want: "~certificate_other_ca"},
		"another one was not":  {log: line(-1, "info", "established TCP streaming connection with remote peer", "") + rejections, want: "certificate_other_ca"},
		"it died of its error": {log: line(0, "fatal", "failed to commit tx", `,"error":"no space left on device"`), want: "disk_full"},
	} {
		got, said := presentOf(t, New(start.Add(72*time.Hour)), c.log)
		if got != c.want || !strings.Contains(said, c.says) {
			t.Errorf("%s: got %q: %s", name, got, said)
		}
	}
}

// etcd 3.4 logs local time without a zone.
func TestLiveLogTreatsZonelessTimestampsAsLocal(t *testing.T) {
	now := start.In(time.FixedZone("", 3600))
	for age, want := range map[time.Duration]check.ID{time.Hour: "", time.Second: check.ClusterIDMismatch} {
		a := New(now)
		a.Process = &Process{Name: "m1", Watched: now.Add(-5 * time.Second), Serves: true}
		log := now.Add(-age).Format(time.DateTime) + ".000000 E | rafthttp: request cluster ID mismatch (got 1 want 2)\n"
		if got, _ := presentOf(t, a, log); got != string(want) {
			t.Errorf("after %s: got %q", age, got)
		}
	}
}

func TestJoinFailureNamesUnreachablePeerAddress(t *testing.T) {
	for _, log := range []string{
		line(0, "warn", "failed to get cluster response", `,"error":"dial tcp 192.0.2.7:2380: i/o timeout"`) +
			line(0, "fatal", "discovery failed", `,"error":"cannot fetch cluster info from peer urls"`),
		"2026-03-04 11:12:13.000000 W | etcdserver: could not get cluster response from http://192.0.2.7:2380: i/o timeout\n" +
			"2026-03-04 11:12:13.000000 C | etcdmain: cannot fetch cluster info from peer urls\n",
	} {
		if r := explain(t, log); ids(r) != "join_peers_unreachable" || !strings.Contains(r.Summary, "192.0.2.7:2380: i/o timeout") || len(r.Versions) > 0 {
			t.Errorf("got %s: %s, and %v", ids(r), r.Summary, r.Versions)
		}
	}
}
