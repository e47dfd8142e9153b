// Package diagnose turns the state of a cluster and the findings about it into a report.
// It makes no requests: the same View always gives the same Report.
package diagnose

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Input holds the observations and settings from which New builds a Report.
type Input struct {
	View   fleet.View
	Config config.Cluster // the cluster's settings and current endpoints, used in suggested commands
	// Connection is how suggested commands reach the cluster.
	Connection config.Connection
	Now        time.Time
	// Compared is true if a comparison of the members' data was requested. HashFailure explains why the
	// comparison is incomplete, and is "" if it is complete.
	Compared    bool
	HashFailure string

	Logs check.Logs // analysis of the logs named by the user or found on this host
	Host *host.Host // nil unless this machine was inspected

	UnlistedPeers []cluster.UnlistedPeer // peers in the local members' settings that are not in the member list
	// OtherPeers are the peers in those settings that were asked because no quorum was found.
	OtherPeers []cluster.UnlistedPeer

	FromExporter []ExporterFinding // the findings of the exporter on this host
}

// Report is the diagnosis of one cluster. Unknown values are null in JSON. Durations are in
// seconds, sizes in bytes.
type Report struct {
	Cluster     string              `json:"cluster"`
	Time        time.Time           `json:"time"`
	Health      cluster.HealthState `json:"health"`
	Summary     string              `json:"summary"`
	Caution     string              `json:"caution,omitempty"` // a risk that Health does not reflect
	NextFailure string              `json:"next_failure"`      // what one more failure would mean
	Tolerance   *int                `json:"failure_tolerance"` // how many more members may fail
	Findings    []check.Finding     `json:"findings"`          // the root cause of the worst fault comes first
	Reasons     []Reason            `json:"reasons"`           // worst first
	Causes      []Cause             `json:"probable_causes"`   // the most probable first
	BlindSpots  []BlindSpot         `json:"blind_spots"`
	Members     []Member            `json:"members"`
	Clients     []Clients           `json:"clients"`     // only for members whose own metrics are read
	APIServers  []check.APIServers  `json:"api_servers"` // Kubernetes API servers among the clients
	Unreachable []Unreachable       `json:"unreachable"`
	// Certificates lists the certificates of the endpoints and of etcd-monitor itself, ordered by expiry.
	Certificates []Certificate `json:"certificates"`
	// CertificateMismatches explains why peers or clients may reject the members' certificates.
	CertificateMismatches []string         `json:"certificate_mismatches,omitempty"`
	Backups               BackupLocation   `json:"backups"`
	Versions              []VersionFinding `json:"versions"`       // worst first
	Upgrades              []Upgrade        `json:"upgrades"`       // upgrade path to the newest version
	VersionsAsOf          string           `json:"versions_as_of"` // date of the release data for Versions and Upgrades
	Data                  *Data            `json:"data"`           // null if the data was not compared
	Access                []display.Step   `json:"access"`         // missing permissions, with the commands to grant them
	Environment           []string         `json:"environment"`    // variables to set before running the commands
	Next                  []display.Step   `json:"next"`
	Advice                []display.Step   `json:"advice"`              // advice on issues that do not affect the health
	LogNotes              []string         `json:"log_notes,omitempty"` // notes on which logs were read
	Host                  *Host            `json:"host,omitempty"`

	RequestLatency []RequestLatency `json:"request_latency"` // only for members that measure it

	etcdctlFunction string    // see [config.Connection.EtcdctlFunction]
	Exporter        *Exporter `json:"exporter,omitempty"`

	starts map[string]time.Time // when each member's process started, by label
	site   platform.Site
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
	v, e := &in.View, in.View.Evidence(in.Now)
	e.SetConnection(in.Connection)
	etcdctl := in.Connection.With(in.Config)

	r := Report{
		Cluster: v.Verdict.Cluster, Time: in.Now.UTC().Truncate(time.Second),
		BlindSpots: BlindSpotsOf(v), Members: []Member{}, Clients: ClientsOf(v), APIServers: e.APIServers(), RequestLatency: RequestLatenciesOf(v),
		Unreachable: unreachableOf(&v.Verdict), Certificates: certificatesOf(v), Backups: BackupLocationOf(v),
		Upgrades: UpgradesOf(e), VersionsAsOf: check.ReleasesAsOf, Data: dataComparisonOf(in), Environment: etcdctl.EtcdctlExports(),
		etcdctlFunction: etcdctl.EtcdctlFunction(), Host: hostOf(in),
	}

	asked := check.Inquiry{UnlistedPeers: in.UnlistedPeers, OtherPeers: in.OtherPeers, FromExporter: lists.Map(in.FromExporter, ExporterFinding.asFinding)}
	if r.Data != nil {
		asked.HashFailure = r.Data.Failure
	}
	d := check.Diagnose(v.Health, check.Situation{
		Evidence: *e, Config: in.Config, Logs: in.Logs, Host: in.Host, InDiagnose: !v.Verdict.Start.IsZero(),
	}, asked)

	r.Health, r.Summary, r.Reasons = d.Health.State, d.Health.Summary(), reasonsOf(d.Health)
	r.Caution, r.NextFailure, r.Tolerance = d.Caution, d.NextFailure, d.Tolerance.Ptr()
	r.Findings, r.LogNotes = d.Findings, d.LogNotes
	r.Causes, r.Versions = CausesOf(v, r.Findings), VersionsOf(r.Findings)
	r.fillDerivedLists()
	r.starts, r.site = startTimes(e), d.Site

	for i := range v.Verdict.Members {
		m := &v.Verdict.Members[i]
		r.Members = append(r.Members, memberOf(e, m, d.Health.Members[m.Label]))
	}
	return r
}

func unreachableOf(v *cluster.Verdict) []Unreachable {
	all := []Unreachable{}
	for _, f := range v.Failed {
		// The same URL may be both configured and advertised.
		all = lists.AppendNew(all, Unreachable{
			Member: f.Member, Endpoint: cluster.SafeEndpoint(f.Endpoint), Reason: f.Failure.Reason,
			Help: f.Failure.Help(), Text: cluster.SafeEndpoint(f.Failure.Text),
		})
	}
	return all
}

func certificatesOf(v *fleet.View) []Certificate {
	all := []Certificate{}
	for _, c := range v.Certificates {
		all = append(all, Certificate{Where: check.PlaceOf(c), Kind: c.Kind, Subject: cluster.SafeEndpoint(c.Subject), NotAfter: c.NotAfter.UTC()})
	}

	slices.SortStableFunc(all, func(a, b Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	return all
}

// dataComparisonOf returns nil if no comparison was requested.
func dataComparisonOf(in Input) *Data {
	if !in.Compared {
		return nil
	}

	d := &Data{Failure: cluster.SafeEndpoint(strings.ReplaceAll(in.HashFailure, "\n", "; "))}
	if hash := in.View.Hash; hash != nil && hash.Mismatch.OK {
		d.Same = new(cluster.IsFalse(hash.Mismatch))
	}
	return d
}
