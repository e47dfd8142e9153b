package ops

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Request is an operation as it is requested through the API.
type Request struct {
	Operation string   `json:"operation"` // one of Requests
	Members   []string `json:"members"`   // names or IDs; for defragment, empty means all
	// MinGain is in bytes, and MinQuotaShare is a fraction from 0 to 1. If either is omitted, its configured
	// value applies.
	MinGain        *int64   `json:"min_gain_bytes"`
	MinQuotaShare  *float64 `json:"min_quota_share"`
	Keep           *int64   `json:"keep_revisions"`
	Outage         bool     `json:"allow_outage"`
	IgnoreWatchers bool     `json:"ignore_watchers"`
	Name           string   `json:"name"`      // the new member's name
	PeerURLs       []string `json:"peer_urls"` // the peer URLs of the new or updated member
}

// Requests lists the operations that can be requested.
var Requests = []string{"defragment", "compact", "repair_nospace", "add_member", "promote_member", "remove_member", "replace_member", "update_member"}

// Membership reports whether the operation changes the membership of the cluster.
func (r *Request) Membership() bool { return strings.HasSuffix(r.Operation, "_member") }

// Parse converts the request to an Operation.
func (r *Request) Parse(defaults config.Defragment) (Operation, error) {
	keep := int64(DefaultKeepRevisions)
	if r.Operation == "repair_nospace" {
		keep = 0 // Keep no history, because even a few large revisions can fill the quota.
	}
	if r.Keep != nil {
		keep = *r.Keep
	}

	if r.MinGain != nil {
		defaults.MinGain = *r.MinGain
	}
	if r.MinQuotaShare != nil {
		defaults.MinQuotaShare = *r.MinQuotaShare
	}

	if keep < 0 || defaults.MinGain < 0 || !(defaults.MinQuotaShare >= 0 && defaults.MinQuotaShare <= 1) {
		return nil, errors.New("keep_revisions and min_gain_bytes must not be negative, and min_quota_share must be between 0 and 1")
	}

	switch {
	case !slices.Contains(Requests, r.Operation):
		return nil, fmt.Errorf("operation: %q is not one of %s", r.Operation, strings.Join(Requests, ", "))
	case r.Membership() && r.Operation != "add_member" && len(r.Members) != 1:
		return nil, errors.New("members: specify exactly one member")
	}

	added := AddToCluster{Member: r.Name, PeerURLs: r.PeerURLs}
	switch r.Operation {
	case "defragment":
		return Defragment{Defragment: defaults, Members: r.Members, Outage: r.Outage}, nil
	case "compact":
		return CompactHistory{Keep: keep, IgnoreWatchers: r.IgnoreWatchers}, nil
	case "repair_nospace":
		return RepairNoSpace{Keep: keep, Outage: r.Outage, IgnoreWatchers: r.IgnoreWatchers}, nil
	case "add_member":
		return added, nil
	case "promote_member":
		return Promote{r.Members[0]}, nil
	case "remove_member":
		return RemoveFromCluster{r.Members[0]}, nil
	case "replace_member":
		return Replace{r.Members[0], added}, nil
	}
	return UpdatePeerURLs{r.Members[0], r.PeerURLs}, nil
}
