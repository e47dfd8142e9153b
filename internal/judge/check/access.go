package check

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Access groups the checks on the credentials and permissions of etcd-monitor's own user.
const Access Subject = "Access"

// IDs of the access checks.
const (
	LoginRejected   ID = "login_rejected"
	LoginUnanswered ID = "login_unanswered"
	StatusDenied    ID = "status_denied"
	HashDenied      ID = "hash_denied"
)

// unknownStateEffects lists the findings that follow when members reject or do not answer our requests for their state.
var unknownStateEffects = []ID{QuorumUnknown, MembersUnknown, ToleranceUnknown, MemberUnknown}

var access = subject{name: Access, detectors: []func(*detectorRun){findMissingPermissions}, checks: []Check{
	{
		ID: LoginRejected, Meaning: "etcd requires a login, and our credentials are missing or wrong.", Needs: []Source{ClientAPI},
		Explains: unknownStateEffects, Steps: logIn,
		Traits: Advisory, Alert: CatchAll,
	},
	{
		ID: LoginUnanswered, Meaning: "etcd requires a login but has neither accepted nor rejected our credentials.", Needs: []Source{ClientAPI},
		Explains: unknownStateEffects, Steps: investigateSlowLogin,
		Traits: Advisory, Alert: CatchAll,
	},
	{
		ID: StatusDenied, Meaning: "Our user is not permitted to read the status or the member list.", Needs: []Source{ClientAPI},
		Explains: unknownStateEffects,
		Steps: grantRoot("In this release, only root can read the status or the member list. " +
			"In 3.5.32, 3.6.12, 3.7.0 and later, any user can. Log in as a user with the root role, upgrade etcd, or grant that role:"),
		Traits: Advisory, Alert: CatchAll,
	},
	{
		ID: HashDenied, Meaning: "Our user is not permitted to read the hashes of the members' data.",
		Needs: []Source{ClientAPI}, Explains: []ID{DataNotCompared},
		Steps:  grantRoot("Comparing data requires the root role in every release. Run this check as a user with that role, or grant the role:"),
		Traits: Advisory, Alert: CatchAll,
	},
}}

func findMissingPermissions(s *detectorRun) {
	v := &s.Verdict
	rejected := func(f cluster.EndpointFailure) bool {
		return f.Failure.Reason == cluster.ReasonAuth && f.Failure.Login == 0
	}
	unanswered := slices.DeleteFunc(slices.Clone(v.Failed), func(f cluster.EndpointFailure) bool { return f.Failure.Login != cluster.LoginUnanswered })
	// etcd 3.4 returns its status without a login, so only the linearizable read reveals bad credentials.
	readRejected := func(m cluster.Member) bool {
		return m.Read.Outcome == cluster.ReadFailed && rejected(cluster.EndpointFailure{Failure: m.Read.Failure})
	}

	switch {
	case slices.ContainsFunc(v.Failed, rejected), slices.ContainsFunc(v.Members, readRejected):
		s.add(LoginRejected, cluster.Warning, "", "etcd is rejecting our requests because the credentials are missing or wrong.")
	case len(unanswered) > 0:
		f := s.add(LoginUnanswered, cluster.Warning, "", "Our login is not completing, so etcd has neither accepted nor rejected it.")
		f.Figures = describeFailures(unanswered)
	}

	denied := func(p cluster.Permission) bool { return !p.Allowed && (p.RPC == "Status" || p.RPC == "MemberList") }
	if !s.has(LoginRejected) && slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return slices.ContainsFunc(m.Permissions, denied) }) {
		s.add(StatusDenied, cluster.Warning, "", "Our user is not permitted to read the status or the member list.")
	}

	if slices.ContainsFunc(s.BlindSpots, func(b cluster.BlindSpot) bool {
		return b.Subject == cluster.SubjectHash && (b.Reason == cluster.ReasonDenied || b.Reason == cluster.ReasonAuth)
	}) {
		s.add(HashDenied, cluster.Warning, "", "The data could not be compared because our user is not permitted to read the hashes.")
	}
}

// quotedUser returns the user that etcd takes us for, quoted for a shell. It defaults to the user that the
// manual suggests.
func (s *Situation) quotedUser() string {
	if !s.logsInByCertificate() {
		return display.ShellQuote(cmp.Or(s.Config.Auth.Username, "etcd-monitor"))
	}

	for _, c := range s.Certificates {
		if c.CommonName != "" {
			return display.ShellQuote(c.CommonName)
		}
	}
	return "COMMON_NAME"
}

func (s *Situation) logsInByCertificate() bool {
	return s.Config.Auth.Username == "" && s.Config.TLS.CertFile != ""
}

func logIn(s *Situation, _ Finding) []display.Step {
	if s.Config.Auth.Username == "" {
		return singleStep("etcd requires authentication. Set --username and --password-file, "+
			"or --cert and --key to a certificate whose common name is an etcd user. If there is no monitoring user yet, "+
			"create one without any role:", "ETCDCTL_USER=root etcdctl user add "+s.quotedUser())
	}
	return singleStep("etcd is rejecting the login. Check --username and the configured password. If both are correct, check that the user exists. "+
		"As a last resort, reset the password:",
		"ETCDCTL_USER=root etcdctl user get "+s.quotedUser(), "ETCDCTL_USER=root etcdctl user passwd "+s.quotedUser())
}

func investigateSlowLogin(s *Situation, _ Finding) []display.Step {
	return []display.Step{s.inspectMember("A login needs a quorum, a disk sync, and CPU time to check the password. "+
		"A client certificate needs none of these. On the members' hosts, check which is missing:", diskStatsCommand)}
}

func grantRoot(text string) stepsFunc {
	return func(s *Situation, _ Finding) []display.Step {
		steps := singleStep(text, "ETCDCTL_USER=root etcdctl user grant-role "+s.quotedUser()+" root")
		if s.logsInByCertificate() {
			steps[0].Text = "Our user is the common name of our certificate. If etcd has no such user, " +
				"`etcdctl user add --no-password " + s.quotedUser() + "` creates it. " + text
		}
		return steps
	}
}
