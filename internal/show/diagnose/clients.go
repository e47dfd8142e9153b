package diagnose

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Clients describes the client activity on one member, excluding etcd-monitor's own requests. Unknown values
// are null in JSON.
type Clients struct {
	Member        string    `json:"member"`
	Versions      []Request `json:"versions"` // request rates by etcd client version, highest first
	Methods       []Request `json:"methods"`  // request rates by gRPC method, highest first
	Watchers      *float64  `json:"watchers"`
	SlowWatchers  *float64  `json:"slow_watchers"`  // watchers that have fallen behind
	PendingEvents *float64  `json:"pending_events"` // events not yet sent to watchers
}

// Request is the request rate for one gRPC method or client version.
type Request struct {
	Name      string  `json:"name"`
	PerSecond float64 `json:"per_second"`
	Failed    float64 `json:"failed_per_second"` // counts only failures caused by etcd
}

// ClientsOf returns the client activity of each member whose own metrics have been read.
func ClientsOf(v *fleet.View) []Clients {
	all := []Clients{}
	for i := range v.Verdict.Members {
		m := &v.Verdict.Members[i]
		usage, ok := v.Usage[m.ID]
		at := slices.IndexFunc(v.Digests, func(d fleet.Digest) bool { return d.Member == m.Label && !d.At.IsZero() })
		if !ok || at < 0 || v.Verdict.IsShared(m.ID) {
			continue
		}
		d := v.Digests[at].Digest
		all = append(all, Clients{
			Member: m.Label, Versions: requestRatesOf(usage, usage.Versions), Methods: requestRatesOf(usage, usage.Methods),
			Watchers: rounded(d.Value(cluster.DigestWatchers)), SlowWatchers: rounded(d.Value(cluster.DigestSlowWatchers)),
			PendingEvents: rounded(d.Value(cluster.DigestPendingEvents)),
		})
	}
	slices.SortFunc(all, func(a, b Clients) int { return strings.Compare(a.Member, b.Member) })
	return all
}

// mayIncludeOwnProbes reports whether any rate is low enough to come from etcd-monitor's own probes. Subtracting the
// probes is imprecise, because some are always in flight when a member's counters are read.
func (c Clients) mayIncludeOwnProbes() bool {
	return slices.ContainsFunc(slices.Concat(c.Versions, c.Methods), func(r Request) bool {
		return (r.Name == "unknown" || r.Name == "KV/Range") && r.PerSecond <= 10
	})
}

// requestRatesOf converts rates to their JSON form. It returns nil until the member's metrics have been read twice.
func requestRatesOf(u fleet.Usage, rates []cluster.Rate) []Request {
	if !u.Requests.OK {
		return nil
	}
	return lists.MapNonNil(rates, func(r cluster.Rate) Request { return Request{r.Name, round(r.PerSecond), round(r.Failed)} })
}

func rounded(v cluster.Opt[float64]) *float64 {
	return cluster.Map(v, round).Ptr()
}

// round keeps two decimal places.
func round(v float64) float64 { return math.Round(100*v) / 100 }

func clientSection(r Report) display.Section {
	s := display.Section{Title: "Clients other than etcd-monitor"}
	s.Table = [][]string{{"member", "requests/s by client version", "requests/s by method", "watchers", "behind"}}
	for _, c := range r.Clients {
		s.Table = append(s.Table, []string{c.Member, FormatRates(c.Versions), FormatRates(c.Methods), formatInteger(c.Watchers), formatInteger(c.SlowWatchers)})
	}
	if slices.ContainsFunc(r.Clients, Clients.mayIncludeOwnProbes) {
		s.Add("Over such a short period, " +
			"up to 10 requests per second listed under version unknown or under KV/Range may be our own probes.")
	}
	s.Add(DescribeAPIServers(r.APIServers))
	return s
}

// maxListedRequests is the maximum number of methods or client versions that FormatRates lists.
const maxListedRequests = 4

// FormatRates formats the highest request rates, in requests per second, as a comma-separated list.
func FormatRates(all []Request) string {
	switch {
	case all == nil:
		return unknown
	case len(all) == 0:
		return "none"
	}
	var parts []string
	for _, r := range all[:min(len(all), maxListedRequests)] {
		part := r.Name + ": " + FormatRate(r.PerSecond)
		if r.Failed > 0 {
			part += " (" + FormatRate(r.Failed) + " failed)"
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", ")
}

// FormatRate formats a number of requests per second.
func FormatRate(perSecond float64) string {
	switch {
	case perSecond < 0.1:
		return "< 0.1"
	case perSecond < 10:
		return fmt.Sprintf("%.1f", perSecond)
	}
	return fmt.Sprintf("%.0f", perSecond)
}

func formatInteger(n *float64) string {
	return formatOrUnknown(n, func(n float64) string { return fmt.Sprintf("%.0f", n) })
}

// DescribeAPIServers returns a sentence that maps etcd client versions to the Kubernetes versions of the API
// servers, or "" if there are no API servers.
func DescribeAPIServers(servers []check.APIServers) string {
	parts := lists.Map(servers, func(s check.APIServers) string { return fmt.Sprintf("%s is Kubernetes %s", s.Client, s.Kubernetes) })
	if len(parts) == 0 {
		return ""
	}
	return "API server versions: " + strings.Join(parts, ", ") + "."
}
