// Package diagnose turns the state of a cluster into a report with advice on what to do next.
// It makes no requests: the same View always gives the same Report.
package diagnose

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// Input is the input of a Report.
type Input struct {
	View   fleet.View
	Config config.Cluster // with the current endpoints, for the suggested commands
	Ctl    string         // the start of a command line of ctl for the cluster; by default with Config as flags
	Now    time.Time
	// Compared: a comparison of the members' data was requested. HashFailure says why it is
	// incomplete; "" if it is complete.
	Compared    bool
	HashFailure string
}

// Report is the diagnosis of one cluster. Unknown values are null in JSON. Durations are in
// seconds, sizes in bytes.
type Report struct {
	Cluster     string              `json:"cluster"`
	Time        time.Time           `json:"time"`
	Health      cluster.HealthState `json:"health"`
	Summary     string              `json:"summary"`
	NextFailure string              `json:"next_failure"`    // what one more failure would mean
	Reasons     []Reason            `json:"reasons"`         // worst first
	Causes      []Cause             `json:"probable_causes"` // the most probable first
	BlindSpots  []BlindSpot         `json:"blind_spots"`
	Members     []Member            `json:"members"`
	Clients     []Clients           `json:"clients"`     // of the members whose own metrics are read
	APIServers  []APIServers        `json:"api_servers"` // among them
	Unreachable []Unreachable       `json:"unreachable"`
	// Certificates are those of the endpoints and our own, ordered by expiry.
	Certificates []Certificate `json:"certificates"`
	// CertificateMismatches say why others may reject the certificates of members.
	CertificateMismatches []string  `json:"certificate_mismatches,omitempty"`
	Backups               Location  `json:"backups"`
	Versions              []Finding `json:"versions"`       // worst first
	Upgrades              []Upgrade `json:"upgrades"`       // to the newest version, in this order
	VersionsAsOf          string    `json:"versions_as_of"` // date of the sources for both
	Data                  *Data     `json:"data"`           // null if the data was not compared
	Access                []Step    `json:"access"`         // missing permissions, with the commands to grant them
	Environment           []string  `json:"environment"`    // variables to set before running the commands
	Next                  []Step    `json:"next"`
	Advice                []Step    `json:"advice"` // on what does not change the health
}

// Reason is one thing that keeps the cluster from being healthy.
type Reason struct {
	Code     string           `json:"code"`
	Severity cluster.Severity `json:"severity"`
	Member   string           `json:"member,omitempty"`
	Text     string           `json:"text"`
	Runbook  string           `json:"runbook,omitempty"` // name for etcd-monitor render runbook
}

// Member is one member of the cluster.
type Member struct {
	Name    string              `json:"name"`
	ID      string              `json:"id"`
	Role    string              `json:"role"` // leader, follower or learner; voter if it does not answer
	Health  cluster.HealthState `json:"health"`
	Version string              `json:"version,omitempty"`

	DatabaseSize  *float64 `json:"database_size_bytes"`
	DatabaseInUse *float64 `json:"database_in_use_bytes"`
	Quota         *float64 `json:"quota_bytes"` // -1 for no limit

	Lag         *uint64  `json:"raft_lag_entries"`
	WALFsync    *Slow    `json:"wal_fsync_p99"`
	Commit      *Slow    `json:"backend_commit_p99"`
	ReadMedian  *float64 `json:"read_median_seconds"` // of linearizable reads
	ReadSlowest *float64 `json:"read_slowest_seconds"`
	Alarms      []string `json:"alarms,omitempty"`
}

// Slow is a 99th percentile.
type Slow struct {
	Seconds float64 `json:"seconds"`
	// SinceStart: there was too little activity to measure, so the value covers the whole time
	// since the member started.
	SinceStart bool `json:"since_start"`
}

// Unreachable is an endpoint that did not answer, with the reason.
type Unreachable struct {
	Member   string         `json:"member,omitempty"`
	Endpoint string         `json:"endpoint"`
	Reason   cluster.Reason `json:"reason"`
	Help     string         `json:"help"`
	Text     string         `json:"text"` // the error message
}

// Certificate is a certificate and its expiry.
type Certificate struct {
	Where    string    `json:"where"` // endpoint or file
	Kind     string    `json:"kind"`
	Subject  string    `json:"subject"`
	NotAfter time.Time `json:"not_after"`
}

// Data is the comparison of the members' data.
type Data struct {
	Same    *bool  `json:"same"` // null if nothing could be compared
	Failure string `json:"failure,omitempty"`
}

// New creates the report.
func New(in Input) Report {
	v := &in.View
	r := Report{
		Cluster: v.Verdict.Cluster, Time: in.Now.UTC().Truncate(time.Second), Health: v.Health.State, Summary: v.Health.Summary(),
		NextFailure: v.Verdict.NextFailure(), VersionsAsOf: cluster.ReleasesAsOf,
		Reasons: []Reason{}, Members: []Member{}, Clients: ClientsOf(v), APIServers: APIServersOf(v), Unreachable: []Unreachable{}, Certificates: []Certificate{},
	}
	r.Versions, r.Upgrades = Versions(v)

	for _, why := range v.Health.Reasons {
		r.Reasons = append(r.Reasons, Reason{
			Code: why.Code, Severity: why.Severity, Member: why.Member, Text: why.Text, Runbook: why.Alert,
		})
	}
	for i := range v.Verdict.Members {
		r.Members = append(r.Members, memberOf(v, &v.Verdict.Members[i]))
	}

	for _, f := range v.Verdict.Failed {
		u := Unreachable{
			Member: f.Member, Endpoint: cluster.SafeEndpoint(f.Endpoint), Reason: f.Failure.Reason,
			Help: f.Failure.Reason.Help(), Text: cluster.SafeEndpoint(f.Failure.Text),
		}
		if !slices.Contains(r.Unreachable, u) { // the same URL may be both configured and advertised
			r.Unreachable = append(r.Unreachable, u)
		}
	}

	r.CertificateMismatches = mismatchesIn(v).texts
	for _, c := range v.Certificates {
		r.Certificates = append(r.Certificates, Certificate{
			Where: cmp.Or(c.File, cluster.SafeEndpoint(c.Endpoint)), Kind: c.Kind, Subject: cluster.SafeEndpoint(c.Subject), NotAfter: c.NotAfter.UTC(),
		})
	}
	slices.SortStableFunc(r.Certificates, func(a, b Certificate) int { return a.NotAfter.Compare(b.NotAfter) })

	if in.Compared {
		r.Data = &Data{Failure: cluster.SafeEndpoint(strings.ReplaceAll(in.HashFailure, "\n", "; "))}
		if v.Hash != nil && v.Hash.Mismatch.OK {
			r.Data.Same = new(cluster.IsFalse(v.Hash.Mismatch))
		}
	}
	r.uncompared()

	r.Causes = CausesOf(v, func(string) string { return cmp.Or(in.Ctl, in.Config.Ctl()) })
	r.Backups, r.BlindSpots = LocationOf(v), BlindSpotsOf(v)
	r.Access, r.Environment, r.Next = access(in), environment(in.Config), append(next(in), backupSteps(in)...)
	r.Advice = advice(in, r)
	return r
}

func memberOf(v *fleet.View, m *cluster.Member) Member {
	out := Member{Name: m.Label, ID: m.ID.String(), Role: "voter", Health: v.Health.Members[m.Label]}
	for _, kind := range m.Raised() {
		out.Alarms = append(out.Alarms, cluster.SafeLabel(kind))
	}

	if st := m.Status; st != nil {
		out.Version, out.Role = cluster.SafeLabel(st.Version), "follower"
		out.DatabaseSize, out.DatabaseInUse = number(st.DBSize), number(st.DBInUse)
	}
	switch {
	case m.Learner:
		out.Role = "learner"
	case m.ID == v.Verdict.Leader.Leader:
		out.Role = "leader"
	}

	if q, ok := v.Quotas[m.ID]; ok {
		if math.IsInf(q.Bytes, 1) {
			q.Bytes = -1
		}
		out.Quota = &q.Bytes
	}

	out.Lag = m.Lag.Ptr()
	disk := v.Disks[m.ID]
	out.WALFsync = slow(v, m.Label, disk.WALFsync, cluster.DigestWALFsync)
	out.Commit = slow(v, m.Label, disk.BackendCommit, cluster.DigestBackendCommit)
	for _, l := range v.Latency {
		if l.Member == m.Label && l.Op == "read_linearizable" && l.Count > 0 {
			if median, ok := l.Quantiles[0.5]; ok {
				out.ReadMedian = &median
			}
			out.ReadSlowest = &l.Max
		}
	}
	return out
}

func number(v cluster.Opt[int64]) *float64 {
	return cluster.Map(v, func(n int64) float64 { return float64(n) }).Ptr()
}

// slow returns the measured disk latency or, if there was too little activity, the latency
// since the member started.
func slow(v *fleet.View, member string, measured cluster.Opt[float64], histogram string) *Slow {
	if seconds, known := measured.Get(); known {
		return &Slow{Seconds: seconds}
	}
	for _, d := range v.Digests {
		for _, h := range d.Histograms {
			if d.Member != member || h.Name != histogram {
				continue
			}
			start := cluster.DigestHistogram{Buckets: slices.Clone(h.Buckets)}
			for i := range start.Buckets {
				start.Buckets[i].Count = 0
			}
			if p99, known := cluster.QuantileBetween(0.99, start, h).Get(); known {
				return &Slow{Seconds: p99, SinceStart: true}
			}
		}
	}
	return nil
}
