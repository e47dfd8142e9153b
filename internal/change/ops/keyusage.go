package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
)

const (
	// keysPerSample is how many keys one request reads at most.
	keysPerSample = 50
	// maxSamples and walkTimeout limit the first pass over the keys.
	maxSamples  = 1000
	walkTimeout = 10 * time.Second
	// measureTimeout limits all that follows. Together with walkTimeout, it must stay below the time that the
	// API has for a response.
	measureTimeout = 20 * time.Second
)

// KeyUsage shows which keys fill a database. It is empty if the keys were not read.
type KeyUsage struct {
	// KeyGroups divides all keys into groups for people to read, beginning with what holds the most data.
	KeyGroups []UsageGroup `json:"key_groups,omitempty"`
	// Prefixes lists narrower prefixes for scripts to delete; see [keySurvey.narrowPrefixes].
	Prefixes []Prefix `json:"prefixes,omitempty"`
	// Omitted sums up the keys that have none of the Prefixes.
	Omitted *KeyAmount `json:"prefixes_omitted,omitempty"`
}

// KeyAmount is a number of current keys, and their estimated size with their values.
type KeyAmount struct {
	Keys  int64 `json:"keys"`
	Bytes int64 `json:"bytes"`
}

// AmountOf returns the sum of the groups.
func AmountOf(groups []UsageGroup) KeyAmount {
	var sum KeyAmount
	for _, g := range groups {
		sum.Keys += g.Keys
		sum.Bytes += g.Bytes
	}
	return sum
}

// rangeReader sends a range request to the cluster.
type rangeReader func(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error)

// keyUsage finds out which keys fill the database. If it returns an error, the lists may lack large prefixes.
func (c *Cluster) keyUsage(ctx context.Context) (KeyUsage, error) {
	usage, err := measureKeyUsage(ctx, c.read)

	// If Kubernetes uses a custom --etcd-prefix and has not compacted yet, its objects are the only evidence
	// that it uses this cluster.
	if slices.ContainsFunc(usage.KeyGroups, func(g UsageGroup) bool { return g.Resource != "" }) {
		c.mu.Lock()
		c.kubernetes = cluster.Known(true)
		c.mu.Unlock()
	}
	return usage, err
}

// measureKeyUsage reads a bounded number of keys, regardless of the database size.
func measureKeyUsage(ctx context.Context, read rangeReader) (KeyUsage, error) {
	survey, sample := &keySurvey{read: read}, census.NewSample()
	walkErr := survey.walk(ctx, sample)
	if len(survey.spans) == 0 {
		return KeyUsage{}, walkErr
	}
	kinds := sample.Result()

	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	survey.refine(ctx)

	usage := KeyUsage{KeyGroups: survey.keyGroups(ctx, kinds)}
	usage.Prefixes, usage.Omitted = survey.narrowPrefixes(ctx, kinds)
	return usage, cmp.Or(walkErr, survey.err)
}

// walk reads keys in order, and adds them to the survey and to sample, which tells their kinds apart. Once
// it has read enough keys from a range, it only counts the others. If it fails, the last span holds all
// the keys that it did not reach.
func (s *keySurvey) walk(ctx context.Context, sample *census.Sample) error {
	ctx, cancel := context.WithTimeout(ctx, walkTimeout)
	defer cancel()

	from, limit := "\x00", int64(keysPerSample)
	var previous *keySpan // the last span without the keys that the next page counts again
	for range maxSamples {
		page, fitted, err := s.readSample(ctx, from, endOfKeys, limit)
		if err != nil {
			return err
		}
		limit = min(2*fitted, keysPerSample)

		if previous != nil {
			s.spans[len(s.spans)-1] = previous
		}
		keys := sampleOf(page.GetKvs())
		if len(keys) == 0 {
			return nil
		}
		s.spans = append(s.spans, newKeySpan(keys, page.GetCount()-int64(len(keys)), endOfKeys))
		for _, kv := range page.GetKvs() {
			sample.Add(kv.GetKey(), kv.GetValue(), kv.GetVersion())
		}
		if !page.GetMore() {
			return nil
		}

		previous, err = s.skipSimilarKeys(ctx, keys, sample)
		if err != nil || previous.end == endOfKeys {
			return err
		}
		from = previous.end
	}
	return fmt.Errorf("%d samples did not reach the last key; ctl census counts all keys", maxSamples)
}

// skipSimilarKeys returns the span of the keys that were read last, and of those after them that sample can
// do without.
func (s *keySurvey) skipSimilarKeys(ctx context.Context, keys []sampledKey, sample *census.Sample) (*keySpan, error) {
	next := keys[len(keys)-1].name + "\x00"
	seen, before, enough := sample.SkippableRange()
	if !enough {
		return newKeySpan(keys, 0, next), nil
	}

	end := cmp.Or(before, clientv3.GetPrefixRangeEnd(seen.Prefix))
	unread, err := s.read(ctx, &pb.RangeRequest{Key: []byte(next), RangeEnd: []byte(end), CountOnly: true, Serializable: true})
	if err != nil {
		return nil, err
	}
	sample.Skip(seen, unread.GetCount())
	return newKeySpan(keys, unread.GetCount(), end), nil
}

// CountKeys returns the number of keys at a revision, or at the current one if that is 0, and the current revision.
// The count is unknown if that revision has been compacted.
func (c *Cluster) CountKeys(ctx context.Context, revision int64) (count cluster.Opt[int64], current int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	all := []byte{0}
	r, err := c.read(ctx, &pb.RangeRequest{Key: all, RangeEnd: all, CountOnly: true, Revision: revision})
	switch {
	case errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted):
		return count, 0, nil
	case err != nil:
		return count, 0, err
	}
	return cluster.Known(r.Count), r.GetHeader().GetRevision(), nil
}
