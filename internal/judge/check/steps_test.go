package check_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func behind(entries uint64) Member {
	return func(a *cluster.Answer, l *cluster.ListedMember) {
		Learner(a, l)
		a.Status.RaftIndex, a.Status.Revision = cluster.Known(100+entries), cluster.Known[int64](1)
	}
}

func TestPlanListsStepsOnceAndInOrder(t *testing.T) {
	full := cluster.Alarm{Member: 1, Type: cluster.NoSpace}
	uneven := Of(WithDBSize(1<<20), WithDBSize(0.99*GiB), WithDBSize(0.99*GiB))
	otherRevision := func(v *View) { v.Mark.Findings = []cluster.RevisionFinding{{Member: 1, Last: Now}} }
	usedByKubernetes := func(v *View) { v.Kubernetes = cluster.Known(true) }
	lagUnknown := func(a *cluster.Answer, l *cluster.ListedMember) {
		Learner(a, l)
		a.Status.Applied = cluster.Opt[uint64]{}
	}

	for name, c := range map[string]struct {
		cluster Cluster
		once    []string // in this order
		never   string
	}{
		"two are killed": {
			Of(Leaderless, Killed, Killed),
			[]string{"On the hosts of m2 and m3", "Start the missing members (m2 and m3)", "the data is stale", "ctl repair quorum", "docs/platforms.md"},
			"",
		},
		"two are silent": {
			Of(Leaderless, FailsWith(cluster.ReasonTimeout), FailsWith(cluster.ReasonTimeout)), []string{"Bring back the missing members (m2 and m3)"}, "Start the missing",
		},
		"the port of a new one is open": {Of(Healthy, Healthy, Unstarted).WithPeerPorts("", "", ""), []string{"(MTU)", "member remove"}, "never started"},
		"one has never started":         {Of(Leaderless, Unstarted), []string{"Start 2 with the settings", "ctl repair quorum"}, "existing data"},
		"only a learner and a leaderless member answer": {
			Of(Leaderless, WithoutEndpoint, WithoutEndpoint, Learner), []string{"etcdctl member list -w table", "m1 reports that it has no leader", "m4 is a learner"}, "",
		},

		"nothing listens":           {Of(Killed, Killed), []string{"sudo etcd-monitor diagnose", "Pass --platform"}, "openssl"},
		"expired":                   {Of(FailsWith(cluster.ReasonTLSExpired)), []string{"openssl s_client -connect m1:2379"}, "sudo"},
		"expired and down":          {Of(FailsWith(cluster.ReasonTLSExpired), Killed), []string{"openssl s_client", "sudo etcd-monitor diagnose"}, ""},
		"our certificate":           {Of(FailsWith(cluster.ReasonTLSClientCertRejected)), []string{"extendedKeyUsage -in own.crt"}, "sudo"},
		"an unknown CA":             {Of(Healthy, Healthy, FailsWith(cluster.ReasonTLSUnknownCA)), []string{"Set --cacert"}, ""},
		"another name":              {Of(FailsWith(cluster.ReasonTLSNameMismatch)), []string{"--tls-server-name", "openssl s_client"}, "Issue"},
		"a name that is not known":  {Of(FailsWith(cluster.ReasonDNS)), []string{"Correct it in --endpoints"}, ""},
		"another scheme":            {Of(FailsWith(cluster.ReasonTLS)), []string{"Try https://m1:2379 in --endpoints"}, ""},
		"no login":                  {Of(FailsWith(cluster.ReasonAuth)), []string{"Set --username", "user add"}, ""},
		"another protocol":          {Of(FailsWith(cluster.ReasonInvalid)), []string{"Check the endpoint's port"}, "sudo"},
		"another protocol and down": {Of(FailsWith(cluster.ReasonInvalid), Killed), []string{"Check the endpoint's port", "sudo etcd-monitor diagnose"}, ""},
		"no permission":             {Of(FailsWith(cluster.ReasonDenied)), []string{"ETCDCTL_USER=root etcdctl user grant-role COMMON_NAME root"}, ""},

		"no permission for the name in our certificate": {
			Of(FailsWith(cluster.ReasonDenied)).WithCertificates(cluster.Certificate{Kind: "client", CommonName: "night watch"}),
			[]string{"grant-role 'night watch' root"},
			"",
		},
		"a certificate that etcd made expires before another": {
			ThreeHealthy().WithCertificates(
				cluster.Certificate{Kind: "peer", Endpoint: "http://m2:2380", Subject: "O=etcd", SelfSigned: true, NotAfter: Now.Add(time.Hour)},
				cluster.Certificate{Kind: "client", File: "own.crt", NotAfter: Now.Add(2 * time.Hour)}),
			[]string{"On the host of m2", `"data_dir":"/var/lib/etcd"`, `"file":"fixtures/peer/cert.pem"`, "-in own.crt"},
			"the same way it was issued",
		},
		"several members are slow": {
			SlowSyncs(cluster.DigestWALFsync).With(ReadsTake(30, 3, "m1")), []string{"hosts of m1 and m2", "iostat", "vmstat"}, "",
		},
		"a release that a defragmentation can damage": {
			Of(WithDBSize(0.9*GiB), WithVersion("3.5.5")), []string{"m2 runs etcd 3.5.5", "Defragment one member"}, "",
		},
		"the same with an alarm": {Of(WithAlarms(full), WithVersion("3.5.5")), []string{"m2 runs etcd 3.5.5", "ctl repair nospace"}, ""},

		"the only member is full": {Of(WithAlarms(full)), []string{"have to wait", "repair nospace --allow-outage"}, ""},
		"three members":           {Of(WithAlarms(full), Healthy, Healthy), []string{"repair nospace"}, "--allow-outage"},

		// Our own setting comes before a change to etcd.
		"a certificate for another name": {
			Of(FailsWith(cluster.ReasonTLSNameMismatch)).WithCertificates(cluster.Certificate{Kind: "server", Endpoint: "http://m1:2379", MissingName: "m1"}),
			[]string{"--tls-server-name", "Only if other clients are failing too: issue a new certificate"},
			"NAT",
		},
		"a certificate of another CA": {
			Of(FailsWith(cluster.ReasonTLSUnknownCA)).WithCertificates(cluster.Certificate{Kind: "server", Foreign: true}),
			[]string{"Set --cacert", "new certificates"},
			"",
		},
		"a name that we do not expect of it": {
			Of(Healthy, Healthy, Killed).WithCertificates(cluster.Certificate{Kind: "server", Endpoint: "http://m1:2379", MissingName: "m1"}), nil, "a new certificate",
		},
		"a peer's certificate for another name": {
			ThreeHealthy().WithCertificates(cluster.Certificate{Kind: "peer", MissingName: "m1"}), []string{"Issue a new certificate"}, "--tls-server-name",
		},
		"one certificate for clients and peers": {
			Of(FailsWith(cluster.ReasonTLSNameMismatch), Healthy, Healthy).WithCertificates(
				cluster.Certificate{Kind: "server", Endpoint: "http://m1:2379", MissingName: "m1"},
				cluster.Certificate{Kind: "peer", Endpoint: "http://m1:2380", MissingName: "m1"}),
			[]string{"--tls-server-name", "a new certificate"},
			"Only if",
		},
		"a CA expires": {
			ThreeHealthy().WithCertificates(cluster.Certificate{Kind: "ca", File: "ca.crt", NotAfter: Now.Add(time.Hour)}),
			[]string{"trust both the old and the new CA", "Only then renew"},
			"next handshake",
		},

		"localhost has cost the quorum": {
			Of(leaderlessOnLocalhost("http://m1:2379"), Unstarted), []string{"ctl repair quorum --initial-cluster=m1=URL"}, "member update",
		},

		"a peer URL that may be meant":  {Of(Healthy, Healthy, WithListedURLs("http://m3:2379", "http://other:2380")), []string{"If it has moved", "member update"}, ""},
		"slow syncs":                    {SlowSyncs(cluster.DigestWALFsync), []string{"iostat", "vmstat"}, ""},
		"slow syncs of a slow disk":     {SlowSyncs(cluster.DigestWALFsync).WithSlownessCause(0, cause.Disk, "m2", ""), []string{"iostat"}, "vmstat"},
		"an idle member of Kubernetes":  {WithWatchers(400, 380, 2).With(usedByKubernetes), []string{"server on the idle member"}, "restart"},
		"Kubernetes fills the database": {Of(WithDBSize(0.9 * GiB)).With(usedByKubernetes), []string{"defrag", "with kubectl"}, "current keys"},

		"a learner has caught up":         {Of(Healthy, behind(cluster.MaxCaughtUpLag)), []string{"ctl member promote 2"}, "behind"},
		"a learner is behind":             {Of(Healthy, behind(cluster.MaxCaughtUpLag+1)), []string{"5001 entries behind"}, "promote"},
		"a learner with an unknown lag":   {Of(Healthy, lagUnknown), []string{"not known how far"}, ""},
		"a learner of a cluster in fault": {Of(WithAlarms(full), Learner), []string{"ctl repair nospace", "Do not promote it"}, "member promote"},

		"NOSPACE, and CORRUPT without a member": {Of(WithAlarms(full, cluster.Alarm{Type: cluster.Corrupt})), []string{"Do not disarm"}, "nospace"},
		"NOSPACE, and CORRUPT of a removed one": {Of(WithAlarms(full, cluster.Alarm{Member: 9, Type: cluster.Corrupt})), []string{"Do not disarm"}, "nospace"},

		// A defragmentation alone frees nothing on members that have missed the compaction of another.
		"a missed compaction": {
			uneven.Metrics(1, values{cluster.DigestCompactRevision: 50}).Metrics(2, values{cluster.DigestCompactRevision: 0}),
			[]string{"ctl compaction --keep-revisions=0"},
			"",
		},
		"other revisions": {uneven.With(otherRevision), []string{"ctl compaction --keep-revisions=0"}, ""},
	} {
		view := c.cluster.CheckedView()
		plan := fmt.Sprint(check.Plan(view.Findings(config.Cluster{TLS: config.TLS{CertFile: "own.crt"}}, nil, Now)))

		rest := plan
		for _, want := range c.once {
			_, after, ok := strings.Cut(rest, want)
			if !ok || strings.Count(plan, want) != 1 {
				t.Errorf("%s: %q is missing, out of order or repeated in\n%s", name, want, plan)
			}
			rest = after
		}
		if c.never != "" && strings.Contains(plan, c.never) {
			t.Errorf("%s: %q in\n%s", name, c.never, plan)
		}
	}
}

// A log line can have several causes, and the step for one cause must not be harmful if another cause applies.
func TestLogFindingStepsAreSafeForAnyCause(t *testing.T) {
	for _, c := range []struct {
		id          check.ID
		want, never string
	}{
		{id: check.CertificateWrongName, want: "through NAT", never: "Issue a new"},
		{id: check.ShortOfCPU, want: "logins"},
		{id: check.ClockDrift, want: "overloaded"},
		{id: check.RevisionInFuture, want: "endpoint status", never: "Restart the client."},
		{id: check.MemberExists, want: "only if its data is lost"},
		{id: check.RootUserNeeded, want: "user passwd", never: "authentication off"},
		{id: check.AuthNotEnabled, want: "every client a user first"},
		{id: check.DefaultDataDir, want: "move that directory"},
		{id: check.DefaultName, want: "--data-dir"},
		{id: check.DataDirOpen, want: "If etcd's user owns the directory"},
		{id: check.ConfigFileUnreadable, want: "milliseconds for heartbeat-interval"},
		{id: check.CertificateFiles, want: "peer-transport-security"},
	} {
		plan := fmt.Sprint(check.Plan(check.Advise([]check.Finding{{ID: c.id, Source: check.Log}}, check.Situation{})))
		if !strings.Contains(plan, c.want) || (c.never != "" && strings.Contains(plan, c.never)) {
			t.Errorf("%s: want %q and not %q in\n%s", c.id, c.want, c.never, plan)
		}
	}
}

// Scripts chain the commands with &&, and a full disk must not keep them from freeing space.
func TestABackupPrecedesCompactionsAndDeletions(t *testing.T) {
	for name, c := range map[string]Cluster{
		"etcdctl":    Of(WithDBSize(0.9*GiB)).Metrics(1, values{cluster.DigestCompactRevision: 0}),
		"ctl":        Of(WithDBSize(0.9 * GiB)),
		"Kubernetes": Of(WithDBSize(0.9 * GiB)).With(func(v *View) { v.Kubernetes = cluster.Known(true) }),
	} {
		view, checked := c.CheckedView(), 0
		for _, step := range check.Plan(view.Findings(config.Cluster{}, nil, Now)) {
			commands := strings.Join(step.Commands, "\n")
			backup, _, compacts := strings.Cut(commands, " compact")
			deletes := strings.Contains(step.Text, "still large")
			if !compacts && !deletes {
				continue
			}

			checked++
			if !strings.Contains(backup, "snapshot save") || strings.Contains(backup, " || ") != compacts {
				t.Errorf("%s: want a backup whose failure stops only a deletion: %s", name, step)
			}
		}
		if checked == 0 {
			t.Errorf("%s: no step compacts or deletes", name)
		}
	}
}

// The exporter's steps come without exports of etcdctl's variables, so etcdctl would ask localhost without TLS.
func TestExportersCommandsCarryTheirConnection(t *testing.T) {
	ctl := func(endpoints ...string) string { return fmt.Sprint("CTL", endpoints) }
	var all []string
	for _, e := range Examples {
		view := e.Cluster.CheckedView()
		for _, step := range check.Plan(view.Findings(config.Cluster{}, ctl, Now)) {
			all = append(all, step.Commands...)
		}
	}

	for _, command := range all {
		needsCluster := !strings.Contains(command, "snapshot check /")
		if needsCluster && (strings.Contains(command, "etcdctl ") || strings.Contains(command, "etcd-monitor ctl")) {
			t.Errorf("this command does not say how to reach the cluster: %s", command)
		}
	}
	if !strings.Contains(fmt.Sprint(all), "CTL[] raw endpoint status") {
		t.Errorf("no command asks for the members' status: %q", all)
	}
}
