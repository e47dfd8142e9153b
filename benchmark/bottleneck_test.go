package benchmark

import (
	"testing"
)

func TestBottleneck(t *testing.T) {
	v := func(x float64) *float64 { return &x }
	member := MemberReport{Member: "m0", CPUCores: v(0.5), CPULimit: v(4), FsyncP99: v(0.004), FsyncBusy: v(0.2), PeerP99: v(0.001)}
	base := Report{Duration: 10, Server: ServerReport{
		Members: []MemberReport{member}, Client: ClientReport{CPUSeconds: v(5), Cores: 4},
	}}
	for _, c := range []struct {
		want   string
		change func(m *MemberReport, r *Report)
	}{
		{"none", func(*MemberReport, *Report) {}},
		{"disk", func(m *MemberReport, _ *Report) { m.FsyncP99 = v(0.016) }},
		{"disk", func(m *MemberReport, _ *Report) { m.FsyncBusy = v(0.9) }},
		{"network", func(m *MemberReport, _ *Report) { m.PeerP99 = v(0.05) }},
		{"cpu", func(m *MemberReport, _ *Report) { m.CPUCores = v(3.9) }},
		{"client", func(_ *MemberReport, r *Report) { r.Server.Client.CPUSeconds = v(39) }},
		{"client", func(m *MemberReport, r *Report) {
			r.Server.Client.SameHost, r.Server.Client.CPUSeconds, m.CPUCores = true, v(20), v(1.9)
		}},
		{"client", func(_ *MemberReport, r *Report) { r.Server.Client.HostBusy = v(0.97) }},
		{"unknown", func(m *MemberReport, _ *Report) { *m = MemberReport{Member: "m0"} }},
	} {
		m, r := member, base
		c.change(&m, &r)
		r.Server.Members = []MemberReport{m}
		if got := bottleneck(r); got.What != c.want || len(got.Evidence) == 0 {
			t.Errorf("%+v, want %s", got, c.want)
		}
	}
}

func TestRemote(t *testing.T) {
	for endpoint, want := range map[string]bool{
		"http://127.0.0.2:2379": false, "https://localhost:2379": false, "http://[::1]:2379": false,
		"http://127.etcd.example.com:2379": true, "http://10.0.0.1:2379": true,
	} {
		if got := (&recorder{endpoint: endpoint}).remote(); got != want {
			t.Errorf("%s: remote is %v", endpoint, got)
		}
	}
}
