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
	// maxCredentialBytes is the maximum total size of all Secret files, in bytes. The Helm chart's volume is 64
	// MiB and must hold two versions during an update.
	maxCredentialBytes = 28 << 20
	// pageSize is the volume's allocation unit, in bytes.
	pageSize = 4 << 10
	// entryOverhead is an upper bound on the bytes that YAML keys and indentation add to one cluster's
	// configuration entry.
	entryOverhead = 260
	// maxEndpoints is the maximum number of endpoints across all objects. Each endpoint is a YAML node, and
	// together with the other nodes for 1,000 clusters they must stay below the configuration's node limit.
	maxEndpoints = 15_000
)

var errSecretTooLarge = errors.New("adding this cluster's Secret would exceed the 28 MiB limit for all Secrets combined")

// size returns how many bytes the Secret occupies in the volume, or 0 if s is nil.
func (s *secret) size() (size int) {
	if s == nil {
		return 0
	}
	for _, content := range s.files {
		size += (len(content) + pageSize - 1) / pageSize * pageSize
	}
	return size + len(s.Username)
}

// maxSmallSecretBytes is the size in bytes up to which a Secret is always kept in memory, regardless of the total.
const maxSmallSecretBytes = 8 * pageSize

// secretFits reports whether the target's Secret can be kept in memory without large Secrets exceeding
// maxCredentialBytes in total. The caller must hold o.mu.
func (o *operator) secretFits(t *target) bool {
	total := t.secret.size()
	if total <= maxSmallSecretBytes {
		return true
	}

	for label, other := range o.loaded {
		if label != t.clusterName() && other.secret.size() > maxSmallSecretBytes {
			total += other.secret.size()
		}
	}
	return total <= maxCredentialBytes
}

// enforceLimits marks the targets that exceed a global limit as invalid, so that they cannot invalidate the
// whole configuration. Size limits exclude the largest targets first, and the limit on the number of clusters
// excludes the newest. base is the size of the base configuration in bytes, and own is the number of clusters
// in it.
func enforceLimits(targets []*target, base, own int) {
	// Limit the number of clusters first, so that many small new objects cannot push out an established one.
	tooMany := fmt.Sprintf("too many clusters: an etcd-monitor instance supports at most %d clusters", config.MaxClusters)
	evictLargest(targets, config.MaxClusters-own, tooMany, func(*target) int { return 1 })

	evictLargest(targets, maxCredentialBytes, errSecretTooLarge.Error(), func(t *target) int { return t.secret.size() })

	evictLargest(targets, config.MaxFile-base,
		"the cluster's name or endpoints are too long: the configuration for all clusters is limited to 1 MiB", func(t *target) int {
			// Quoting and escaping can expand one byte into several.
			size := entryOverhead + 6*len(t.clusterName()) + len(fmt.Sprintf("%q", strings.Join(endpoints(&t.EtcdCluster), "\n      - ")))
			if t.secret != nil {
				size += len(fmt.Sprintf("%q", t.secret.Username))
			}
			return size
		})

	evictLargest(targets, maxEndpoints, "the cluster has too many endpoints", func(t *target) int { return len(endpoints(&t.EtcdCluster)) })
}

// evictLargest marks targets as invalid, largest first and then newest first, until the total size of the rest is
// within limit.
func evictLargest(targets []*target, limit int, why string, sizeOf func(*target) int) {
	sizes, candidates := map[*target]int{}, validTargets(targets)
	for _, t := range candidates {
		sizes[t] = sizeOf(t)
	}
	slices.SortStableFunc(candidates, func(a, b *target) int {
		return cmp.Or(cmp.Compare(sizes[a], sizes[b]), a.CreationTimestamp.Compare(b.CreationTimestamp.Time))
	})

	total := 0
	for _, t := range candidates {
		total += sizes[t]
		if total > limit {
			t.invalidErr = errors.New(why)
		}
	}
}
