package ops

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
)

const (
	// keysPerSample is how many keys one request reads.
	keysPerSample = 50
	// maxSamples and keyGroupsTimeout limit the number of requests and the time spent on finding the largest key groups.
	maxSamples       = 1000
	keyGroupsTimeout = 10 * time.Second
)

// keyGroups returns the largest groups of keys, largest first, grouped as in package census. The prefix * stands
// for all other keys. It reads a bounded number of keys, regardless of the database size. If it returns an error,
// the list is incomplete.
func (c *Cluster) keyGroups(ctx context.Context) ([]Prefix, error) {
	ctx, cancel := context.WithTimeout(ctx, keyGroupsTimeout)
	defer cancel()

	sample := census.NewSample()
	err := takeSample(ctx, c.read, sample)
	list := groupsOf(sample)

	// If Kubernetes uses a custom --etcd-prefix and has not compacted yet, its objects are the only evidence
	// that it uses this cluster.
	if slices.ContainsFunc(list, func(p Prefix) bool { return p.Resource != "" }) {
		c.mu.Lock()
		c.kubernetes = cluster.Known(true)
		c.mu.Unlock()
	}
	return list, err
}

func groupsOf(sample *census.Sample) []Prefix {
	var list []Prefix
	for _, e := range sample.Result() {
		list = append(list, Prefix{
			Prefix: e.Prefix, Keys: e.Keys, Bytes: e.Bytes, Writes: float64(e.Writes) / float64(e.Keys),
			Resource: e.Resource, Mixed: e.Mixed,
		})
	}
	return list
}

// takeSample reads keys in order and adds them to sample. Once it has sampled enough keys from a range, it
// only counts the remaining keys in that range.
func takeSample(ctx context.Context, read rangeReader, sample *census.Sample) error {
	unbounded := []byte{0}
	from, limit := unbounded, int64(keysPerSample)
	for range maxSamples {
		page, err := read(ctx, &pb.RangeRequest{Key: from, RangeEnd: unbounded, Limit: limit, Serializable: true})
		if tooLarge := status.Code(err) == codes.ResourceExhausted; tooLarge && limit > 1 {
			limit = max(limit/4, 1)
			continue
		}
		if err != nil {
			return err
		}
		limit = min(2*limit, keysPerSample)

		for _, kv := range page.GetKvs() {
			sample.Add(kv.GetKey(), kv.GetValue(), kv.GetVersion())
			from = append(bytes.Clone(kv.GetKey()), 0)
		}
		if !page.GetMore() {
			return nil
		}
		seen, before, enough := sample.SkippableRange()
		if !enough {
			continue
		}

		end := []byte(cmp.Or(before, clientv3.GetPrefixRangeEnd(seen.Prefix)))
		unread, err := read(ctx, &pb.RangeRequest{Key: from, RangeEnd: end, CountOnly: true, Serializable: true})
		if err != nil {
			return err
		}
		sample.Skip(seen, unread.GetCount())
		if bytes.Equal(end, unbounded) {
			return nil
		}
		from = end
	}
	return fmt.Errorf("%d samples did not reach the last key; ctl census counts all keys", maxSamples)
}
