package logs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

func ids(r Report) string {
	var all []string
	for _, f := range r.Findings {
		all = append(all, string(f.ID))
	}
	return strings.Join(all, " ")
}

func begins(name, version string) string {
	return line(0, "info", "starting an etcd server", fmt.Sprintf(`,"name":%q,"etcd-version":%q`, name, version))
}

var damaged = line(1, "panic", "failed to open database", `,"error":"invalid database"`)

func TestPlanDependsOnHowManyMembersFailed(t *testing.T) {
	voters := func(list string) string { return line(0, "info", "aa switched to configuration voters=("+list+")", "") }
	for name, c := range map[string]struct {
		dead             int
		voters           string
		replace, recover int
	}{
		"one of three":         {dead: 1, voters: voters("1 2 3"), replace: 1, recover: 1},
		"one of unknown many":  {dead: 1, replace: 1, recover: 1},
		"the only one":         {dead: 1, voters: voters("1"), recover: 1},
		"a replay has begun":   {dead: 1, voters: voters("1 2 3") + voters("1"), replace: 1, recover: 1},
		"two of three":         {dead: 2, voters: voters("1 2 3"), recover: 1},
		"three, however many":  {dead: 3, recover: 1},
		"a list that is short": {dead: 1, voters: line(0, "info", "aa switched to configuration voters=(1", ""), replace: 1, recover: 1},
	} {
		var logs []string
		for i := range c.dead {
			logs = append(logs, begins("m"+strconv.Itoa(i), "3.7.3")+c.voters+damaged)
		}

		l := explain(t, logs...).Evidence
		plan := fmt.Sprint(check.Plan(check.Advise(l.Findings, check.Situation{Logs: l, InDiagnose: true})))
		if strings.Count(plan, "member replace") != c.replace || strings.Count(plan, "repair quorum --data-dir") != c.recover {
			t.Errorf("%s: %s", name, plan)
		}
	}
}

func TestStepsMentionNewestBackup(t *testing.T) {
	l := explain(t, damaged).Evidence
	for want, newest := range map[string]time.Time{"There is no backup": {}, "backup taken 3 hours ago": start.Add(-3 * time.Hour)} {
		s := check.Situation{Logs: l, Now: start, Backups: cluster.Known(check.Backups{Newest: newest})}
		if step := check.Advise(l.Findings, s)[0].Steps[1]; !strings.Contains(step.Text, want) {
			t.Errorf("got %s, want %q", step, want)
		}
	}
}

func TestCrashIsExplainedByPrecedingErrors(t *testing.T) {
	crash := line(9, "panic", "surprise", "")
	for _, c := range []struct{ log, ids, text string }{
		{log: line(8, "error", "odd state", "") + crash, ids: "crashed", text: "Just before, it logged: odd state"},
		{log: line(8, "error", "failed to commit tx", "") + crash, ids: "write_failed"},
		{log: line(8, "warn", "odd state", "") + begins("a", "3.7.3") + crash, ids: "crashed", text: "error: surprise. ["},
		{log: line(8, "warn", "alarm raised", `,"alarm":"NOSPACE"`) + crash, ids: "crashed alarm_active"},
		{log: line(8, "panic", "failed to open database", `,"error":"permission denied"`) + "panic: failed to open database", ids: "file_access_denied"},
		{log: begins("a", "3.6.4") + line(9, "panic", "Page expected to be: 5", ""), ids: "corrupt_database", text: "pull/20653"},
		{log: strings.TrimSuffix(line(8, "fatal", "failed to open WAL", `,"error":"open 0.wal: permission denied"`), "ion denied\"}\n"), ids: "crashed", text: "cut off"},
	} {
		r := explain(t, c.log)
		if ids(r) != c.ids || !strings.Contains(r.Summary+" "+fmt.Sprint(r.Findings[0].Figures), c.text) {
			t.Errorf("%s: got %+v", c.log, r.Findings)
		}
	}
}

// Real members have exited with these errors. They come from libraries, so they are not listed in testdata/exits.tsv.
func TestLibraryErrorsAreClassified(t *testing.T) {
	const missing = `,"error":"open /etc/a: no such file or directory"`
	const legacyEntry = "panic: unmarshal should never fail (proto: cannot parse invalid wire-format data) [recovered]"
	for log, want := range map[string]check.ID{
		line(0, "panic", "execute job failed", "") + legacyEntry:                                                                 check.VersionDoesNotFit,
		line(0, "fatal", "listener failed", missing):                                                                             check.CertificateFiles,
		line(0, "warn", "failed to verify flags", missing):                                                                       check.ConfigFileUnreadable,
		line(0, "fatal", "discovery failed", `,"error":"invalid key: no PEM"`):                                                   check.TokenSettingsInvalid,
		`panic: unrecognized level: "loud"`:                                                                                      check.LoggingInvalid,
		`invalid boolean value "maybe" for -enable-pprof: parse error`:                                                           check.SettingInvalid,
		"[WARNING] Deprecated '--logger=capnslog' flag is set\npanic: surprise":                                                  check.Crashed,
		line(0, "warn", "failed to find [SNAPSHOT-INDEX].snap.db", "") + line(0, "panic", "failed to open snapshot backend", ""): check.SnapshotNotApplied,
	} {
		if got := ids(explain(t, log)); got != string(want) {
			t.Errorf("%s: got %q, want %s", log, got, want)
		}
	}
}

// Each of these lines either resembles a more common problem or has several possible causes.
func TestAmbiguousErrorsGetTheRightFinding(t *testing.T) {
	fatal := func(err string) string { return line(0, "fatal", "discovery failed", fmt.Sprintf(`,"error":%q`, err)) }
	warned := func(message, err string) string {
		return strings.Repeat(line(0, "warn", message, fmt.Sprintf(`,"remote-peer-id":"ab","error":%q`, err)), 3)
	}
	const (
		prober, incoming = "prober detected unhealthy status", "rejected connection on peer endpoint"
		plain            = "tls: first record does not look like a TLS handshake"
		unresolved       = `failed to resolve "http://m1:2380" (lookup m1 on 192.0.2.53:53: no such host)`
		journal          = "Mar 04 11:12:13 h "
	)

	for _, c := range []struct {
		log        string
		id         check.ID
		text, step string
	}{
		{log: fatal("write 0.tmp: no space left on device"), id: check.DiskFull, step: "df -i"},
		{log: fatal("open /data/.touch: read-only file system"), id: check.DiskError, step: "ProtectSystem"},
		{log: fatal("cannot allocate memory"), id: check.OutOfMemory, text: "address space"},
		{log: journal + "kernel: Out of memory: Killed process 7 (etcd)", id: check.OutOfMemory, step: "the whole host"},
		{log: fatal("listen tcp :443: bind: permission denied"), id: check.FileAccessDenied, text: "its port", step: "below 1024"},
		{log: journal + "etcd[1]: health check for peer ab could not connect: dial tcp 192.0.2.2:2380: connect: permission denied", id: check.SlowNetwork},
		{log: fatal("listen tcp 127.0.0.1:2379: bind: address already in use"), id: check.AddressInUse, text: "its own URLs", step: "twice"},
		{log: fatal("cannot fetch cluster info from peer urls"), id: check.JoinPeersUnreachable, step: "only if no member has ever run"},
		{log: fatal("fileutil: file already locked"), id: check.DataDirLocked, text: "start: another process"},
		{
			log: line(0, "info", "db file is flocked by another process, or taking too long", ""), id: check.DataDirLocked,
			text: "slow to open", step: "liveness probe",
		},
		{log: fatal("cannot access data directory: /d exist without desired file permission"), id: check.DataDirUnusable, text: "0700"},
		{log: fatal("wal: max entry size limit exceeded, recBytes: 634"), id: check.CorruptWAL, text: "from 3.5.7"},
		{log: line(0, "panic", "unexpected fault address 0x7f00", ""), id: check.CorruptDatabase, text: "disk or memory is failing"},
		{log: line(0, "warn", "data-dir used by this member must be removed", ""), id: check.MemberRemoved, step: "403"},
		{log: journal + "systemd[1]: etcd.service: Main process exited, code=exited, status=217/USER", id: check.DefinitionInvalid, step: "the user"},
		{log: journal + "systemd[1]: etcd.service: Main process exited, code=exited, status=255/EXCEPTION", id: check.Crashed},

		{log: fatal(`'true' is not a valid flag`), id: check.FlagUnknown, text: "not written as a flag"},
		{log: fatal("failed to resolve http://m1:2380 to match --initial-cluster=m1=http://m1:2380 (" + unresolved + ")"), id: check.InitialClusterWrong, text: "not resolve"},
		{log: fatal(`failed to resolve http://a:1 to match --initial-cluster=m=http://b:1 (resolved urls: "a" != "b")`), id: check.InitialClusterWrong, text: "not match"},
		{log: fatal("error validating peerURLs {}: last resolver error (" + unresolved + ")"), id: check.JoinListDiffers, text: "not resolve"},
		{log: fatal(`error validating peerURLs {}: last resolver error (resolved urls: "a" != "b")`), id: check.JoinListDiffers, text: "member list."},
		{
			log: fatal("cannot listen on TLS for 192.0.2.1:2380: KeyFile and CertFile are not presented"), id: check.CertificateFiles,
			text: "is not set", step: "and peer-transport-security",
		},

		{log: warned(incoming, `tls: "192.0.2.9" does not match any of DNSNames ["a"]`), id: check.CertificateWrongName, text: "NAT", step: "NAT"},
		{log: warned(incoming, "x509: certificate signed by unknown authority"), id: check.CertificateOtherCA, text: "intermediate"},
		{
			log: warned(incoming, `x509: certificate signed by unknown authority (possibly because of "insecure algorithm SHA1-RSA")`),
			id:  check.CertificateRejected, text: "SHA-1",
		},
		{log: warned(incoming, plain), id: check.PeerSchemeDiffers, text: "another program"},
		{log: warned(incoming, plain) + warned(prober, plain), id: check.PeerSchemeDiffers, text: "only one of them uses TLS"},
		{log: warned(prober, "dial tcp 192.0.2.2:2380: i/o timeout"), id: check.SlowNetwork, text: "address has changed, or a firewall", step: "peer port"},
		{log: warned(prober, "dial tcp: lookup m2 on 192.0.2.53:53: read: connection refused"), id: check.SlowNetwork, text: "not resolve", step: "getent"},
		{log: warned(prober, "dial tcp: lookup m2: operation was canceled")},
		{log: warned(prober, "dial tcp 192.0.2.2:2380: connect: connection refused"), id: check.PeerDown, text: "firewall"},
		{log: line(0, "info", "aa is starting a new election at term 2", ""), id: check.CauseUnknown, text: "too few members"},

		{log: "x509: cannot validate certificate for 192.0.2.1 because it doesn't contain any IP SANs", id: check.ClientTLSRejected, text: "not cover the address"},
		{log: "Error: etcdserver: not leader", id: check.LeaderChanged, text: "move-leader"},
		{log: journal + "app[1]: etcd: failed to parse a JWT token: signature is invalid", id: check.TokenExpired, text: "differ in --auth-token"},
		{log: "E0304 11:12:13.000000 1 leaderelection.go:1] failed to renew lease a/b: timed out", id: check.ControllerLostLease},
		{log: line(0, "info", "x", "") + journal + "vault[1]: failed to renew lease: not found"},
		{log: journal + "kubelet[1]: Failed to get status for pod etcd-h: dial tcp 192.0.2.1:6443: connect: connection refused", id: check.OtherFailure},
		{log: "failed to pull image example.org/etcd:3.5.9: x509: certificate signed by unknown authority", id: check.OtherFailure},
		{log: journal + "k3s[1]: server at :6443: dial tcp 127.0.0.1:2379: connect: connection refused", id: check.ConnectionRefused},
	} {
		r := explain(t, c.log)
		if ids(r) != string(c.id) || !strings.Contains(r.Summary, c.text) || !strings.Contains(fmt.Sprint(r.Steps), c.step) {
			t.Errorf("%s\ngot %q: %s %v\nwant %q with %q and %q", c.log, ids(r), r.Summary, r.Steps, c.id, c.text, c.step)
		}
	}
}

func TestVersionNotesAreReportedApartFromFindings(t *testing.T) {
	r := explain(t, begins("a", "3.5.1"))
	if len(r.Findings) > 0 || len(r.Steps) > 0 || len(r.Versions) == 0 || !strings.HasPrefix(r.Summary, "No slow request") {
		t.Errorf("got %+v", r)
	}
}

func TestUnknownCauseIsNotBlamedOnOtherEpisode(t *testing.T) {
	r := explain(t, line(0, "warn", "slow fdatasync", `,"took":"1.1s"`)+slowRead(900, "/a", time.Minute, 9))
	if ids(r) != "cause_unknown slow_disk" || r.Findings[0].ExplainedBy != "" {
		t.Errorf("got %+v", r.Findings)
	}
}

// Whatever the width at which a terminal truncates or wraps the lines, the report names the true cause or none.
func TestTruncatedLinesNeverGiveWrongCause(t *testing.T) {
	var zap, text string
	for i := range 6 {
		at := float64(i)
		zap += slowRead(at, "/registry/configmaps/with/a/long/name/"+strings.Repeat("x", 90), 900*time.Millisecond, 30<<20) +
			line(at, "warn", "apply request took too long", `,"took":"800ms","request":"header:<> put:<key:\"/a\" >","response":"size:4"`)
		stamp := fmt.Sprintf("2026-03-04 11:12:0%d.000000 W | etcdserver: ", i)
		text += stamp + `read-only range request "key:\"/` + strings.Repeat("x", 90) + `\" " with result "size:31457280" took too long (900ms) to execute` + "\n" +
			stamp + `request "header:<> put:<key:\"/a\" >" with result "size:4" took too long (800ms) to execute` + "\n"
	}

	for _, log := range []string{zap, text} {
		if got := ids(explain(t, log)); got != "large_reads" {
			t.Fatalf("the whole log shows %q", got)
		}
		for width := 80; width < 360; width++ {
			var cut, wrapped strings.Builder
			for whole := range strings.Lines("raft2026/03/04 11:12:00 INFO: x\n" + log) {
				pieces := slices.Collect(slices.Chunk([]byte(strings.TrimSpace(whole)), width))
				fmt.Fprintf(&cut, "%s\n", pieces[0])
				for _, piece := range pieces {
					fmt.Fprintf(&wrapped, "%s\n", piece)
				}
			}

			for _, r := range []Report{explain(t, cut.String()), explain(t, wrapped.String())} {
				if got := ids(r); got != "large_reads" && got != "cause_unknown" && got != "" {
					t.Errorf("at %d columns: %s: %s", width, got, r.Summary)
				}
			}
		}
	}
}

func TestLogShipperFieldsIdentifyTheMember(t *testing.T) {
	lines := [][2]string{
		{"h1", line(0, "info", "x", `,"local-member-id":"aa"`)},
		{"h2", line(1, "info", "x", `,"local-member-id":"bb"`)},
		{"h1", line(2, "warn", "slow fdatasync", `,"took":"2s"`)},
	}
	for layout, want := range map[string]string{
		`{"message":LINE,"host":{"name":"HOST"}}`:                                             "h1",
		`{"host":"HOST","message":LINE,"file":"/var/log/etcd.log"}`:                           "h1",
		`{"_source":{"agent":{"hostname":"HOST"},"message":LINE}}`:                            "h1",
		`{"log":LINE,"kubernetes":{"host":"node","container_name":"etcd","pod_name":"HOST"}}`: "h1",
		`{"Body":LINE,"Resource":{"k8s.pod.name":"HOST"}}`:                                    "h1",
		`{"log":{"file":{"path":"HOST"}},"message":LINE}`:                                     "h1",
		`{"container_name":"HOST","log":LINE}`:                                                "h1",
		`{FIELDS,"host":{"name":"HOST"}}`:                                                     "h1",
		`{"hostname":"HOST",FIELDS}`:                                                          "h1",
		`{"message":LINE,"where":"HOST"}`:                                                     "",
		`{FIELDS}`:                                                                            "",
	} {
		var log strings.Builder
		for _, l := range lines {
			entry := strings.TrimSpace(l[1])
			fmt.Fprintln(&log, strings.NewReplacer("HOST", l[0], "LINE", strconv.Quote(entry), "FIELDS", entry[1:len(entry)-1]).Replace(layout))
		}

		r := explain(t, log.String())
		caveat := strings.Contains(r.Summary, ambiguousMemberLabel) && strings.Contains(fmt.Sprint(r.Notes), "mixed")
		if ids(r) != "slow_disk" || r.Findings[0].Member != want || caveat != (want == "") {
			t.Errorf("%s: %s %q", layout, r.Summary, r.Notes)
		}
	}
}
