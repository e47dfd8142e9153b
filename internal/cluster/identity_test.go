package cluster

import "testing"

func TestListFromAnotherConnectionDoesNotIdentifyFailedEndpoint(t *testing.T) {
	const url = "http://etcd-1:2379"
	answers := identifyAnswers(Observation{
		Answers: []Answer{{Endpoint: url, Wanted: 1, StatusFailure: &Failure{Reason: ReasonRefused}}},
		Lists:   []MemberList{{Endpoint: url, Cluster: 7, From: 2}},
	})

	if id := answers[0].Identity(); id.Member != 0 {
		t.Errorf("the refusal at the address of member 1 counts as a response of member %s", id.Member)
	}
}
