package cluster

import (
	"slices"
	"testing"
)

func TestDisconnectedPeersNeedPositiveEvidence(t *testing.T) {
	type series = map[string]float64
	digest := func(leads float64, active, received series) Digest {
		d, total := Digest{}, 0.0
		for peer, value := range active {
			d.Values = append(d.Values, DigestValue{Name: DigestPeerActive, Labels: []string{peer}, Value: value})
		}
		for peer, value := range received {
			d.Values = append(d.Values, DigestValue{Name: DigestBytesFromPeer, Labels: []string{peer}, Value: value})
			total += value
		}
		d.Values = append(d.Values, DigestValue{Name: DigestIsLeader, Value: leads}, DigestValue{Name: DigestPeerReceivedBytes, Value: total})
		return d
	}

	both := series{"a": 1, "b": 1}
	follower := func(received series) Digest { return digest(0, both, received) }
	leader := func(received series) Digest { return digest(1, both, received) }
	start, onlyFromA := series{"0": 5, "a": 5, "b": 5}, series{"0": 9, "a": 9, "b": 5}

	for name, test := range map[string]struct {
		before, after Digest
		want          []ID
	}{
		"no metrics":                 {},
		"one reading":                {after: leader(start)},
		"closed connection":          {after: digest(0, series{"a": 1, "b": 0}, start), want: []ID{0xb}},
		"never connected":            {before: digest(0, nil, nil), after: digest(0, nil, nil)},
		"nothing arrives":            {before: follower(start), after: follower(start), want: []ID{0xa, 0xb}},
		"no reply to the leader":     {before: leader(start), after: leader(onlyFromA), want: []ID{0xb}},
		"leader without the series":  {before: leader(series{"a": 5}), after: leader(series{"a": 9})},
		"silence between followers":  {before: follower(start), after: follower(onlyFromA)},
		"newly elected leader":       {before: follower(start), after: leader(onlyFromA)},
		"leader with a stalled disk": {before: leader(start), after: leader(series{"0": 9, "a": 5, "b": 5})},
		"restart":                    {before: leader(start), after: leader(series{"a": 6, "b": 1})},
	} {
		if got := DisconnectedPeers(test.before, test.after); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
