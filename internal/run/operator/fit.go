package operator

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// maxCredentials limits the files of all Secrets. The chart's volume has 64 MiB, and holds
	// two versions while one replaces the other.
	maxCredentials = 28 << 20
	// page is the unit in which a file takes space there.
	page = 4 << 10
	// entryOverhead is more than the keys and the indentation of a cluster in the configuration.
	entryOverhead = 260
	// maxEndpoints limits those of all objects together. Each is a node of YAML, and with the other
	// nodes of 1,000 clusters, they must stay below the limit of the configuration.
	maxEndpoints = 15_000
)

var errSecretTooLarge = errors.New("adding this cluster's Secret would exceed the 28 MiB limit for all Secrets combined")

// size returns the space that the files take in the volume; 0 for nil.
func (s *secret) size() (size int) {
	if s == nil {
		return 0
	}
	for _, content := range s.files {
		size += (len(content) + page - 1) / page * page
	}
	return size + len(s.Username)
}

// usualSecret is the size up to which a Secret is kept in memory without asking.
const usualSecret = 8 * page

// secretFits reports whether the memory has room for the Secret of a target. The caller holds mu.
func (o *operator) secretFits(t *target) bool {
	total := t.secret.size()
	if total <= usualSecret {
		return true
	}

	for label, other := range o.loaded {
		if label != t.label() && other.secret.size() > usualSecret {
			total += other.secret.size()
		}
	}
	return total <= maxCredentials
}

// enforceLimits gives a fault to the targets for which there is no room, so that they cannot make the whole
// configuration fail. The largest ones give way, and of too many the newest. The base has that
// size, and own clusters.
func enforceLimits(targets []*target, base, own int) {
	// The number comes first, so that many new small objects cannot push out an established one.
	tooMany := fmt.Sprintf("too many clusters: an etcd-monitor instance supports at most %d clusters", config.MaxClusters)
	evict(targets, config.MaxClusters-own, tooMany, func(*target) int { return 1 })

	evict(targets, maxCredentials, errSecretTooLarge.Error(), func(t *target) int { return t.secret.size() })

	evict(targets, config.MaxFile-base,
		"the cluster's name or endpoints are too long: the configuration for all clusters is limited to 1 MiB", func(t *target) int {
			// Quotes and escapes can take several bytes for one.
			size := entryOverhead + 6*len(t.label()) + len(fmt.Sprintf("%q", strings.Join(endpoints(&t.EtcdCluster), "\n      - ")))
			if t.secret != nil {
				size += len(fmt.Sprintf("%q", t.secret.Username))
			}
			return size
		})

	evict(targets, maxEndpoints, "the cluster has too many endpoints", func(t *target) int { return len(endpoints(&t.EtcdCluster)) })
}

// evict gives a fault to targets until the sizes of the others add up to at most the limit.
func evict(targets []*target, limit int, why string, sizeOf func(*target) int) {
	sizes := map[*target]int{}
	var candidates []*target
	for _, t := range targets {
		if t.fault == nil {
			sizes[t], candidates = sizeOf(t), append(candidates, t)
		}
	}
	slices.SortStableFunc(candidates, func(a, b *target) int {
		return cmp.Or(cmp.Compare(sizes[a], sizes[b]), a.CreationTimestamp.Compare(b.CreationTimestamp.Time))
	})

	total := 0
	for _, t := range candidates {
		total += sizes[t]
		if total > limit {
			t.fault = errors.New(why)
		}
	}
}
