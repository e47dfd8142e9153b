package cluster

import (
	"slices"
	"strings"
)

// DescribeFailure returns the message of a command whose request failed at an endpoint or a member. It
// begins with the reason, in the words that diagnose uses.
func DescribeFailure(at string, f Failure) string {
	text := f.Short() + " at " + at
	if strings.HasSuffix(f.Text, f.Short()) {
		return text
	}
	return text + ": " + f.Text
}

// DescribeFailures describes the first few connections and logins that failed in a round.
func DescribeFailures(v *Verdict) []string {
	const shown = 5

	var texts []string
	add := func(at string, f Failure) {
		// The same URL may be both configured and advertised.
		if text := DescribeFailure(at, f); len(texts) < shown && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}

	for _, f := range v.Failed {
		add(f.Endpoint, f.Failure)
	}

	// Older releases of etcd return their status to anybody, so only the read shows a failed login.
	for _, m := range v.Members {
		if m.Status != nil && m.Read.Outcome == ReadFailed && m.Read.Failure.Reason == ReasonAuth {
			add("member "+m.Label, m.Read.Failure)
		}
	}
	return texts
}
