package ops

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// maxPrefixes limits the number of prefixes that are examined.
	maxPrefixes = 200
	// prefixDepth is the number of path elements in a prefix such as /registry/pods/.
	prefixDepth = 2
	// prefixTimeout limits the whole search. Together with keyGroupsTimeout, it must stay below the time that
	// the API has for a response.
	prefixTimeout = 20 * time.Second
)

// Prefix summarises the keys that share a prefix. Its size is estimated from a sample.
type Prefix struct {
	Prefix string `json:"prefix"`
	Keys   int64  `json:"keys"`
	Bytes  int64  `json:"bytes"` // the size of the current keys and values
	// Writes is the average number of times that a sampled key has been written since it was created. A high
	// value indicates a long history, which a compaction can remove.
	Writes float64 `json:"writes_per_key"`
	// Resource is the keys' Kubernetes resource, if any, and Mixed is true if the keys may be of several
	// kinds. Both are set only for a prefix that is a key group.
	Resource string `json:"resource,omitempty"`
	Mixed    bool   `json:"mixed,omitempty"`
}

// rangeReader sends a range request to the cluster.
type rangeReader func(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error)

// narrowPrefixes returns the prefixes for a plan's JSON, largest first. Scripts delete all keys under these
// prefixes, so no prefix may be shorter than the one that [prefixOf] returns. A key group whose prefix is
// long enough is used as it is, and all other keys are measured under their own prefixes. If narrowPrefixes
// returns an error, the list is incomplete.
func narrowPrefixes(ctx context.Context, read rangeReader, groups []Prefix) ([]Prefix, error) {
	ctx, cancel := context.WithTimeout(ctx, prefixTimeout)
	defer cancel()

	deepGroups := slices.DeleteFunc(slices.Clone(groups), func(g Prefix) bool {
		return strings.Count(strings.TrimPrefix(g.Prefix, "/"), "/") < prefixDepth
	})
	others, err := measureOtherPrefixes(ctx, read, deepGroups)

	list := slices.Concat(deepGroups, others)
	slices.SortStableFunc(list, func(a, b Prefix) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return list, err
}

// measureOtherPrefixes visits the prefixes in key order, and measures those that contain none of the groups.
func measureOtherPrefixes(ctx context.Context, read rangeReader, groups []Prefix) ([]Prefix, error) {
	var list []Prefix
	unbounded := []byte{0}
	from := unbounded
	for range maxPrefixes {
		next, err := read(ctx, &pb.RangeRequest{Key: from, RangeEnd: unbounded, Limit: 1, KeysOnly: true, Serializable: true})
		if err != nil || len(next.GetKvs()) == 0 {
			return list, err
		}

		prefix := string(prefixOf(next.GetKvs()[0].GetKey()))
		containsGroup := slices.ContainsFunc(groups, func(g Prefix) bool { return strings.HasPrefix(g.Prefix, prefix) })
		if !containsGroup {
			p, err := measurePrefix(ctx, read, prefix)
			if err != nil {
				return list, err
			}
			list = append(list, p)
		}

		from = []byte(clientv3.GetPrefixRangeEnd(prefix))
		if bytes.Equal(from, unbounded) {
			break // No key can follow this prefix.
		}
	}
	return list, nil
}

// measurePrefix counts the keys under a prefix, and estimates their size from the first ones.
func measurePrefix(ctx context.Context, read rangeReader, prefix string) (Prefix, error) {
	p := Prefix{Prefix: prefix}
	from, end := []byte(prefix), []byte(clientv3.GetPrefixRangeEnd(prefix))
	count, err := read(ctx, &pb.RangeRequest{Key: from, RangeEnd: end, CountOnly: true, Serializable: true})
	if err != nil {
		return p, err
	}
	p.Keys = count.GetCount()

	sample, err := read(ctx, &pb.RangeRequest{Key: from, RangeEnd: end, Limit: keysPerSample, Serializable: true})
	if tooLarge := status.Code(err) == codes.ResourceExhausted; tooLarge {
		sample, err = read(ctx, &pb.RangeRequest{Key: from, RangeEnd: end, Limit: 2, Serializable: true})
	}
	if err != nil || len(sample.GetKvs()) == 0 {
		return p, err
	}

	size, writes := 0, int64(0)
	for _, kv := range sample.GetKvs() {
		size += len(kv.GetKey()) + len(kv.GetValue())
		writes += kv.GetVersion()
	}
	sampled := float64(len(sample.GetKvs()))
	p.Bytes = int64(float64(size) / sampled * float64(p.Keys))
	p.Writes = float64(writes) / sampled
	return p, nil
}

// prefixOf returns a key up to the end of its second path element. If the path is shorter, its last element
// is cut before the first digit, so that /jobs/run-0001 belongs to /jobs/run-.
func prefixOf(key []byte) []byte {
	depth, lastElement := 0, 0
	for i, b := range key {
		if b != '/' || i == 0 {
			continue
		}
		depth++
		if depth == prefixDepth {
			return key[:i+1]
		}
		lastElement = i + 1
	}

	digit := bytes.IndexAny(key[lastElement:], "0123456789")
	if digit < 0 {
		return key
	}
	return key[:lastElement+max(digit, 1)]
}
