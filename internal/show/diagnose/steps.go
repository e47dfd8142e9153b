package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Step is a suggested action, with shell commands.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

func (s Step) needsSystemd() bool {
	return slices.ContainsFunc(s.Commands, func(command string) bool { return strings.HasPrefix(command, "systemctl ") })
}

// environment returns the variables with which etcdctl connects to the cluster as we do.
// Commands that need another value set the variable, not the flag: etcdctl refuses both.
func environment(c config.Cluster) []string {
	endpoints := make([]string, len(c.Endpoints))
	for i, e := range c.Endpoints {
		endpoints[i] = cluster.SafeEndpoint(e)
	}
	set := []string{"export ETCDCTL_ENDPOINTS=" + config.ShellQuote(strings.Join(endpoints, ","))}
	for _, v := range []struct{ name, value string }{
		{"CACERT", c.TLS.CAFile}, {"CERT", c.TLS.CertFile}, {"KEY", c.TLS.KeyFile}, {"USER", c.Auth.Username},
	} {
		if v.value != "" {
			set = append(set, "export ETCDCTL_"+v.name+"="+config.ShellQuote(v.value))
		}
	}
	if c.TLS.InsecureSkipVerify {
		set = append(set, "export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true")
	}
	return set
}

// next returns the first steps for each reason, beginning with the worst.
func next(in Input) []Step {
	steps := append([]Step{}, mismatchesIn(&in.View).steps()...)
	done := map[string]bool{}
	for _, r := range in.View.Health.Reasons {
		of := stepsOf[r.Code]
		if of == nil || done[r.Code] && r.Code != "member_down" { // other steps are about all members
			continue
		}
		done[r.Code] = true
		for _, s := range of(in, r) {
			if !slices.ContainsFunc(steps, func(t Step) bool { return t.Text == s.Text }) {
				steps = append(steps, s)
			}
		}
	}

	if slices.ContainsFunc(steps, Step.needsSystemd) {
		steps = append(steps, Step{"These commands are for an etcd that systemd starts. For kubeadm, k3s, RKE2, Talos, OpenShift, operators and containers, see " + docs.URL + "platforms.md", nil})
	}

	var runbooks []string
	for _, r := range in.View.Health.Reasons {
		if command := "etcd-monitor render runbook " + r.Alert; r.Alert != "" && !slices.Contains(runbooks, command) {
			runbooks = append(runbooks, command)
		}
	}
	if len(runbooks) > 0 {
		steps = append(steps, Step{"For the complete procedure, and what to avoid, read the runbook:", runbooks})
	}
	return steps
}

// stepsOf has the first steps of the runbooks, by reason code.
var stepsOf = map[string]func(Input, cluster.HealthReason) []Step{
	"unreachable":         unreachable,
	"quorum_lost":         quorumLost,
	"split_brain":         fixedStep("Stop all writes to both halves, then check which leader each member follows:", "etcdctl endpoint status -w table"),
	"cluster_id_mismatch": fixedStep("Check which endpoint belongs to which cluster:", "etcdctl endpoint status -w json"),
	"data_inconsistent":   inconsistent,
	"revision_went_back":  wentBack,
	"member_data_differs": otherData,
	"partition_suspected": fixedStep("Check which leader the member follows, then test the connections between the peers (port 2380) in both directions:", "etcdctl endpoint status -w table"),
	"member_unconfirmed":  fixedStep("Check which leader the member follows:", "etcdctl endpoint status -w table"),
	"member_unstarted":    unstarted,
	"member_unknown":      notReached,
	"quorum_unknown":      quorumUnknown,
	"endpoint_not_member": notAMember,
	"member_down": func(_ Input, r cluster.HealthReason) []Step {
		return []Step{{fmt.Sprintf("While %s is down and not removed, etcd may refuse new members. On its host, check whether the process has stopped, and why:", r.Member), []string{"systemctl status etcd", explainLastLines, "df -h"}}}
	},
	"alarm_active":        alarm,
	"database_near_quota": freeSpace,
	"database_filling_up": freeSpace,
	"database_too_large":  freeSpace,
	"release_loses_data":  fixedStep("Upgrade the members one at a time. Then check that all of them have the same data:", "etcdctl endpoint hashkv --cluster -w table"),
	"compaction_stopped": fixedStep("Find out whether the API servers still compact etcd: the flag must be missing or not 0, and the log without errors about it.",
		"kubectl -n kube-system get pods -l component=kube-apiserver -o yaml | grep etcd-compaction-interval", "kubectl -n kube-system logs -l component=kube-apiserver --tail=-1 | grep -i compact"),
	"wal_fsync_slow": fixedStep("Check what else uses that disk. On the member's host:", "iostat -x 1 5"),
	"member_stalled": stalled, "member_stalls_repeatedly": stalled,
	"reads_slow":          fixedStep("Check the disk and the CPU of that member, and then the network to it. On the member's host:", "iostat -x 1 5", "vmstat 1 5"),
	"backend_commit_slow": fixedStep("Check what else uses that disk. On the member's host:", "iostat -x 1 5"),
	"certificate_expired": certificate, "certificate_expiring": certificate,
}

var stalled = fixedStep("Find out what held the member up. On its host:", "iostat -x 1 5", "vmstat 1 5")

// unreachable suggests what to check if no endpoint answers.
func unreachable(in Input, _ cluster.HealthReason) []Step {
	steps := handshake(in)
	foreign := func(f cluster.EndpointFailure) bool {
		return f.Failure.Reason == cluster.ReasonInvalid || f.Failure.Reason == cluster.ReasonUnimplemented
	}
	if slices.ContainsFunc(in.View.Verdict.Failed, foreign) {
		steps = append(steps, Step{"Check the port of the endpoint, which does not speak the protocol of etcd's clients. They use port 2379; port 2380 is for other members, and 2381 often has only metrics.", nil})
	}
	if slices.ContainsFunc(in.View.Verdict.Failed, func(f cluster.EndpointFailure) bool { return !f.Failure.Reason.TLS() && !foreign(f) }) || len(in.View.Verdict.Failed) == 0 {
		steps = append(steps, Step{"Find out whether the network or etcd is down. On the members' hosts:", []string{"systemctl status etcd", explainLastLines, "crictl ps -a --name etcd"}})
	}
	return steps
}

// handshake suggests what to check if TLS handshakes fail, once for each reason.
func handshake(in Input) []Step {
	var steps []Step
	done := map[cluster.Reason]bool{}
	for _, f := range in.View.Verdict.Failed {
		r := f.Failure.Reason
		if !r.TLS() || done[r] {
			continue
		}
		done[r] = true

		own := in.Config.TLS.CertFile
		switch {
		case r == cluster.ReasonTLSUnknownCA && mismatchesIn(&in.View).authority:
			continue // The steps for the mismatch say more.
		case r == cluster.ReasonTLSUnknownCA && in.Config.TLS.CAFile == "":
			steps = append(steps, Step{r.Help() + " Set --cacert to the certificate of that CA.", nil})
		case r == cluster.ReasonTLS:
			steps = append(steps, Step{r.Help() + " Check whether the endpoint must begin with http or https, and the certificate that the member presents:", []string{showCertificateCommand(f.Endpoint)}})
		case r != cluster.ReasonTLSClientCertRejected:
			steps = append(steps, Step{r.Help() + " Check the certificate that the member presents:", []string{showCertificateCommand(f.Endpoint)}})
		case own == "":
			steps = append(steps, Step{"The members require a client certificate. Set --cert and --key.", nil})
		default:
			steps = append(steps, Step{
				"The members reject our client certificate. It must be valid, allow client authentication, and be signed by a CA in the file that etcd's --trusted-ca-file names. If other CAs are between the two, append their certificates to ours:",
				[]string{"openssl x509 -noout -subject -issuer -dates -ext extendedKeyUsage -in " + config.ShellQuote(own)},
			})
		}
	}
	return steps
}

// showCertificateCommand returns a command that prints the certificate of the server at that endpoint.
func showCertificateCommand(endpoint string) string {
	host := cluster.SafeEndpoint(endpoint)
	if _, after, ok := strings.Cut(host, "://"); ok {
		host = after
	}
	return "openssl s_client -connect " + config.ShellQuote(host) + " </dev/null 2>/dev/null | openssl x509 -noout -subject -issuer -dates -ext subjectAltName"
}

// notReached suggests to mend TLS, and to configure an endpoint for each member. A missing answer
// proves nothing at an address that is not configured, as it may be in another network.
func notReached(in Input, _ cluster.HealthReason) []Step {
	steps := handshake(in)
	if len(in.Config.Endpoints) >= len(in.View.Verdict.List) {
		return steps
	}
	return append(steps, Step{
		"A member that was never reached may be down, or advertise an address that does not work from here. Pass one endpoint for each of these members:",
		[]string{"etcdctl member list -w table"},
	})
}

// quorumUnknown passes on the members' own view, which is no proof, but all that is known.
func quorumUnknown(in Input, r cluster.HealthReason) []Step {
	var steps []Step
	for _, m := range in.View.Verdict.Members {
		if m.Learner && cluster.IsTrue(m.Up) {
			steps = append(steps, Step{fmt.Sprintf("Member %s is a learner, which serves almost no requests until it is promoted. Run diagnose with the endpoint of a voting member, too.", m.Label), nil})
		}
		if cluster.IsFalse(m.HasLeader) {
			steps = append(steps, Step{fmt.Sprintf("Member %s reports that it has no leader: either the quorum is lost, or it is cut off from the others.", m.Label), nil})
		}
	}
	return append(steps, notReached(in, r)...)
}

func notAMember(Input, cluster.HealthReason) []Step {
	return []Step{
		{"If a member should run at that endpoint, find out on its host why it does not:", []string{"systemctl status etcd", explainLastLines}},
		{"Then add it to the cluster, as the runbook describes. If none should run there, take the endpoint out of the configuration.", nil},
	}
}

// unstarted suggests to start or remove the members that were added and never started. What they
// cost until then depends on their role.
func unstarted(in Input, _ cluster.HealthReason) []Step {
	v := &in.View.Verdict
	var steps []Step
	for i := range v.Members {
		m := &v.Members[i]
		if m.Started {
			continue
		}

		remove := []string{"etcdctl member remove " + m.ID.String()}
		switch {
		case m.Learner:
			steps = append(steps, Step{fmt.Sprintf("Start the learner %s. It has no vote, but no other learner can be added beside it. If you do not need it, remove it:", m.Label), remove})
		case cluster.IsFalse(v.HasQuorum):
			steps = append(steps, Step{fmt.Sprintf("Start %s with the settings that `member add` printed: it counts towards the quorum, and cannot be removed without one. If that is impossible, follow the runbook EtcdQuorumLost.", m.Label), nil})
		default:
			steps = append(steps, Step{fmt.Sprintf("Start %s. Until then, it counts towards the quorum without contributing to it. If you do not need it, remove it:", m.Label), remove})
		}
	}
	return steps
}

func fixedStep(text string, commands ...string) func(Input, cluster.HealthReason) []Step {
	return func(Input, cluster.HealthReason) []Step { return []Step{{text, commands}} }
}

func quorumLost(in Input, _ cluster.HealthReason) []Step {
	steps := []Step{{
		"Check the view of each member. Those that run still answer serializable reads, with old data: their leases and keys do not expire.",
		[]string{"etcdctl endpoint status -w table"},
	}}
	var down []string
	for i := range in.View.Verdict.Members {
		if m := &in.View.Verdict.Members[i]; cluster.IsFalse(m.Up) && !m.Learner {
			down = append(down, m.Label)
		}
	}
	if len(down) > 0 {
		steps = append(steps, Step{
			fmt.Sprintf("Start the missing members (%s) with their existing data. A leader is elected as soon as enough of them are back. Do not remove members, and do not use --force-new-cluster.", strings.Join(down, ", ")),
			[]string{"systemctl start --no-block etcd", "journalctl -u etcd -n 100"},
		}, Step{
			"If their data is lost for good, this prints how to continue with the members that are left. It changes nothing:",
			[]string{in.ctl("repair quorum")},
		})
	}
	return steps
}

func certificate(in Input, _ cluster.HealthReason) []Step {
	soonest := slices.SortedStableFunc(slices.Values(in.View.Certificates), func(a, b cluster.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	if len(soonest) == 0 {
		return nil
	}
	c := soonest[0]
	if c.File != "" {
		return []Step{{"Renew the certificate. The new one is used from the next handshake on:", []string{"openssl x509 -noout -subject -issuer -dates -in " + config.ShellQuote(c.File)}}}
	}
	return []Step{{
		"Renew the certificate in the way in which it was issued. Peers may use another one, which is listed above if it was seen. This shows the one that expires first:",
		[]string{showCertificateCommand(c.Endpoint)},
	}}
}

// access lists the permissions that our user lacks, with the commands to grant them as root.
func access(in Input) []Step {
	v := &in.View.Verdict
	denied := map[string]bool{}
	for i := range v.Members {
		for _, p := range v.Members[i].Permissions {
			denied[p.RPC] = denied[p.RPC] || !p.Allowed
		}
	}

	login := slices.ContainsFunc(v.Failed, func(f cluster.EndpointFailure) bool { return f.Failure.Reason == cluster.ReasonAuth })
	user := config.ShellQuote(cmp.Or(in.Config.Auth.Username, "etcd-monitor"))
	steps := []Step{}
	if login && in.Config.Auth.Username == "" {
		steps = append(steps, Step{
			"etcd requires authentication. Create a user without any role, then use --username and --password-file, or a client certificate with the user as its common name:",
			[]string{"ETCDCTL_USER=root etcdctl user add " + user},
		})
	} else if login {
		steps = append(steps, Step{"etcd rejects the login. Check that the user exists and that the password is correct:", []string{
			"ETCDCTL_USER=root etcdctl user get " + user, "ETCDCTL_USER=root etcdctl user passwd " + user,
		}})
	}

	if denied["Status"] || denied["MemberList"] {
		steps = append(steps, Step{
			"In this release, only root can read the status or the member list. In 3.5.32, 3.6.12, 3.7.0 and later, any user can. If you cannot upgrade yet, grant the role root:",
			[]string{"ETCDCTL_USER=root etcdctl user grant-role " + user + " root"},
		})
	}

	hashRejected := slices.ContainsFunc(in.View.BlindSpots, func(b cluster.BlindSpot) bool {
		return b.Subject == cluster.SubjectHash && (b.Reason == cluster.ReasonDenied || b.Reason == cluster.ReasonAuth)
	})
	if hashRejected {
		steps = append(steps, Step{
			"The data could not be compared. That needs the role root in every release. Run this check as a user who has it, or grant it:",
			[]string{"ETCDCTL_USER=root etcdctl user grant-role " + user + " root"},
		})
	}
	return steps
}
