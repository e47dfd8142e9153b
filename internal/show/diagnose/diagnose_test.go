package diagnose

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

func running(versions ...string) cluster.Verdict {
	v := cluster.Verdict{Start: time.Unix(1, 0)}
	for i, version := range versions {
		v.Members = append(v.Members, cluster.Member{Label: "m" + string(rune('0'+i)), ID: cluster.ID(i + 1), Status: &cluster.Status{Version: version}})
	}
	return v
}

func TestVersions(t *testing.T) {
	for _, c := range []struct {
		versions string
		says     []string // one for each finding
		upgrades string
	}{
		{"3.7.3 3.7.3", nil, ""},
		{"3.7.0", []string{"warning watch all"}, "3.7.1"},
		{"3.6.16", nil, "3.7.1"},
		{"3.5.36", nil, "3.6.14 3.7.1"},
		{"3.6.8", []string{"warning old data", "warning CVE-2026-33413", "warning CVE-2026-33343", "warning PrevKv", "warning revocation list", "warning watch all"}, "3.6.14 3.7.1"},
		{"3.5.32", []string{"warning watch all"}, "3.5.33 3.6.14 3.7.1"},
		{"3.5.2", []string{
			"critical lose transactions", "warning 250 streams", "warning single member", "warning different revisions", "warning recovers from a snapshot",
			"warning starve", "warning back in time", "warning CVE-2021-28235", "warning keys of a lease", "warning still renewed", "warning lose events",
			"warning revision can decrease", "warning hide that deletion", "warning partially", "warning miss a deletion", "warning future revision", "warning corrupted",
			"warning old data", "warning CVE-2026-33413", "warning CVE-2026-33343", "warning PrevKv", "warning revocation list", "warning watch all",
		}, "3.5.33 3.6.14 3.7.1"},
		{"3.4.44", []string{"info supported since"}, "3.5.33 3.6.14 3.7.1"},
		{"3.4.41 3.4.44", []string{"warning old data", "warning CVE-2026-33413", "warning CVE-2026-33343", "warning PrevKv", "info from 3.4.41 to 3.4.44", "info supported since"}, "3.4.44 3.5.33 3.6.14 3.7.1"},
		{"3.5.36 3.6.16", []string{"info from 3.5.36 to 3.6.16"}, "3.6.14 3.7.1"},
		{"3.6.16 3.4.44", []string{"critical skipped a minor version", "info supported since"}, "3.5.33 3.6.14 3.7.1"},
		{"3.8.0-alpha.0", nil, ""},
		{"rubbish 3.5 3.5.x -1.2.3", nil, ""},
	} {
		v := running(strings.Fields(c.versions)...)
		found, steps := Versions(&fleet.View{Verdict: v})
		if len(found) != len(c.says) {
			t.Errorf("%s: %+v", c.versions, found)
			continue
		}
		for i, f := range found {
			severity, says, _ := strings.Cut(c.says[i], " ")
			if string(f.Severity) != severity || !strings.Contains(f.Text, says) || f.Link == "" || len(f.Members) == 0 {
				t.Errorf("%s: %+v, want %q", c.versions, f, c.says[i])
			}
		}
		var upgrades []string
		for _, s := range steps {
			upgrades = append(upgrades, s.To)
		}
		if strings.Join(upgrades, " ") != c.upgrades {
			t.Errorf("%s: upgrades to %v, want %s", c.versions, upgrades, c.upgrades)
		}
	}
}

// A downgrade that is still enabled is reported with its members.
func TestDowngradeOpen(t *testing.T) {
	v := running("3.6.16", "3.6.16")
	v.Members[1].Status.DowngradeEnabled = cluster.Known(true)
	if found, steps := Versions(&fleet.View{Verdict: v}); len(steps) > 0 || len(found) != 1 || found[0].Severity != cluster.Warning || !slices.Equal(found[0].Members, []string{"m1"}) {
		t.Errorf("%+v", found)
	}
}

// Names of members are untrusted: they must not inject shell code into suggested
// commands, or control characters into a terminal.
func TestHostileNames(t *testing.T) {
	v := running("3.7.3\x1b[2J")
	v.HasQuorum = cluster.Known(true)
	v.Members[0].Status.Revision = cluster.Known[int64](7)
	v.List = []cluster.ListedMember{{ID: 1}}
	view := fleet.View{Verdict: v, Endpoints: map[cluster.ID]string{1: "http://a';reboot;'\x1b]0;"}, Health: cluster.Health{State: cluster.Unhealthy, Reasons: []cluster.HealthReason{
		{Code: "database_near_quota", Member: "m0", Severity: cluster.Critical, Text: "full \u202elluf"},
	}}}
	r := New(Input{View: view, Config: config.Cluster{Endpoints: []string{"http://a:1"}}, Now: time.Unix(2, 0)})
	for _, format := range Formats {
		var out bytes.Buffer
		if err := Write(&out, format, false, r); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(out.String(), "\x1b") {
			t.Errorf("%s: control characters in\n%s", format, out.String())
		}
		if raw := strings.Contains(out.String(), "\u202e"); raw != (format == "json") || !raw && !strings.Contains(out.String(), `full \u202elluf`) {
			t.Errorf("%s: the direction changes in\n%s", format, out.String())
		}
		if format == "text" && !strings.Contains(out.String(), `ETCDCTL_ENDPOINTS='http://a'\'';reboot;'\''`) {
			t.Errorf("a command that is not quoted in\n%s", out.String())
		}
	}
}

// The first steps depend on why no connection succeeds, and name no address that was
// never seen to work.
func TestUnreachable(t *testing.T) {
	failed := func(reasons ...cluster.Reason) []cluster.EndpointFailure {
		var all []cluster.EndpointFailure
		for _, r := range reasons {
			all = append(all, cluster.EndpointFailure{Endpoint: "https://a:2379", Failure: cluster.Failure{Reason: r}})
		}
		return all
	}
	for _, c := range []struct {
		code   string
		failed []cluster.EndpointFailure
		want   []string
	}{
		{"unreachable", failed(cluster.ReasonRefused), []string{"systemctl status etcd", "These commands are for"}},
		{"unreachable", failed(cluster.ReasonTLSExpired, cluster.ReasonTLSExpired), []string{"openssl s_client -connect a:2379"}},
		{"unreachable", failed(cluster.ReasonTLSNameMismatch), []string{"openssl s_client -connect a:2379 </dev/null 2>/dev/null | openssl x509 -noout -subject -issuer -dates -ext subjectAltName"}},
		{"unreachable", failed(cluster.ReasonTLSExpired, cluster.ReasonRefused), []string{"openssl s_client -connect a:2379", "systemctl status etcd", "These commands are for"}},
		{"quorum_unknown", failed(cluster.ReasonTLSClientCertRejected), []string{"openssl x509 -noout -subject -issuer -dates -ext extendedKeyUsage -in own.crt"}},
		{"unreachable", failed(cluster.ReasonInvalid), []string{"Check the port of the endpoint"}},
		{"unreachable", failed(cluster.ReasonInvalid, cluster.ReasonRefused), []string{"Check the port of the endpoint", "systemctl status etcd", "These commands are for"}},
		{"member_unknown", failed(cluster.ReasonTLSUnknownCA), []string{"The server's certificate is signed by a CA that we do not trust. Set --cacert"}},
		{"quorum_unknown", nil, []string{"etcdctl member list -w table"}},
	} {
		v := cluster.Verdict{Failed: c.failed}
		if c.failed == nil {
			v.List = []cluster.ListedMember{{ID: 1, ClientURLs: []string{"http://0.0.0.0:2379"}}, {ID: 2, ClientURLs: []string{"http://0.0.0.0:2379"}}}
		}
		view := fleet.View{Verdict: v, Health: cluster.Health{Reasons: []cluster.HealthReason{{Code: c.code}}}}
		cfg := config.Cluster{Endpoints: []string{"https://a:2379"}}
		cfg.TLS.CertFile = "own.crt"
		steps := next(Input{View: view, Config: cfg})
		if len(steps) != len(c.want) {
			t.Errorf("%s, %v: %+v", c.code, c.failed, steps)
			continue
		}
		for i, want := range c.want {
			if !strings.HasPrefix(strings.Join(append(steps[i].Commands, steps[i].Text), "\n"), want) {
				t.Errorf("%s, %v: step %d is %+v, want %s", c.code, c.failed, i, steps[i], want)
			}
		}
	}
}

// Nobody is told to grant the role root for a comparison that failed for another reason.
func TestAccessToHashes(t *testing.T) {
	for reason, want := range map[cluster.Reason]int{cluster.ReasonDenied: 1, cluster.ReasonAuth: 1, cluster.ReasonTimeout: 0, cluster.ReasonOther: 0} {
		view := fleet.View{Hash: &fleet.HashReport{}, BlindSpots: []cluster.BlindSpot{{Subject: cluster.SubjectHash, Reason: reason}}}
		if steps := access(Input{View: view, Compared: true, HashFailure: "it failed"}); len(steps) != want {
			t.Errorf("%s: %+v", reason, steps)
		}
	}
}

// The errors of several members are joined by line breaks, which a report must not show as invalid characters.
func TestFailuresOfSeveralHashes(t *testing.T) {
	r := New(Input{View: working(3, "3.7.3"), Compared: true, HashFailure: "endpoint a: denied\nendpoint b: denied"})
	if want := "endpoint a: denied; endpoint b: denied"; r.Data.Failure != want {
		t.Errorf("%q, want %q", r.Data.Failure, want)
	}
}

// If a permission is missing, the report has the command to grant it.
func TestAccess(t *testing.T) {
	v := running("3.5.29")
	v.Members[0].Permissions = []cluster.Permission{{RPC: "Status"}, {RPC: "Range", Allowed: true}}
	in := Input{View: fleet.View{Verdict: v}, Config: config.Cluster{Auth: config.Auth{Username: "watcher"}}}
	if steps := access(in); len(steps) != 1 || steps[0].Commands[0] != "ETCDCTL_USER=root etcdctl user grant-role watcher root" {
		t.Errorf("%+v", steps)
	}
	v = cluster.Verdict{Failed: []cluster.EndpointFailure{{Failure: cluster.Failure{Reason: cluster.ReasonAuth}}}}
	if steps := access(Input{View: fleet.View{Verdict: v}}); len(steps) != 1 || steps[0].Commands[0] != "ETCDCTL_USER=root etcdctl user add etcd-monitor" {
		t.Errorf("%+v", steps)
	}
}

// While CORRUPT is active, nobody is told to disarm, whichever member it names and whichever
// alarm is reported first.
func TestNoAdviceToDisarmCorrupt(t *testing.T) {
	for _, named := range []cluster.ID{cluster.NoMember, 0xdead} {
		v := running("3.5.35")
		v.HasQuorum = cluster.Known(true)
		v.Members[0].Alarms = map[string]bool{cluster.NoSpace: true}
		v.StrayAlarms = []cluster.Alarm{{Member: named, Type: cluster.Corrupt}}
		steps := alarm(Input{View: fleet.View{Verdict: v}}, cluster.HealthReason{Code: "alarm_active", Member: "m0"})
		if len(steps) != 1 || !strings.HasPrefix(steps[0].Text, "Do not disarm") {
			t.Errorf("CORRUPT names %s: %+v", named, steps)
		}
	}
}
