package ops

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// maxPrefixes bounds how many prefixes are examined.
	maxPrefixes = 200
	// prefixParts is how many path elements make a prefix, such as
	// /registry/pods/.
	prefixParts = 2
	// sampleKeys is how many keys of a prefix are read to estimate the size of
	// all.
	sampleKeys = 50
	// prefixTimeout bounds the whole search.
	prefixTimeout = 20 * time.Second
)

// Prefix summarizes the keys with a common prefix. The size is an estimate from a
// sample.
type Prefix struct {
	Prefix string `json:"prefix"`
	Keys   int64  `json:"keys"`
	Bytes  int64  `json:"bytes"` // of the current keys and values
	// Writes is how often the keys in the sample were written since they were
	// created, on average. A high number means much history, which a compaction
	// removes.
	Writes float64 `json:"writes_per_key"`
}

// Prefixes returns the largest key prefixes, largest first. It reads a limited
// number of keys from one member, whatever the size of the database.
func (c *Cluster) Prefixes(ctx context.Context) ([]Prefix, error) {
	ctx, cancel := context.WithTimeout(ctx, prefixTimeout)
	defer cancel()

	var list []Prefix
	for from := []byte{0}; len(list) < maxPrefixes; {
		next, err := c.read(ctx, &pb.RangeRequest{Key: from, RangeEnd: []byte{0}, Limit: 1, KeysOnly: true, Serializable: true})
		if err != nil || len(next.GetKvs()) == 0 {
			return largest(list), err
		}

		prefix := prefixOf(next.GetKvs()[0].GetKey())
		end := []byte(clientv3.GetPrefixRangeEnd(string(prefix)))
		p, err := c.measure(ctx, prefix, end)
		if err != nil {
			return largest(list), err
		}
		list = append(list, p)

		if bytes.Equal(end, []byte{0}) {
			break // there can be no keys after this prefix
		}
		from = end
	}
	return largest(list), nil
}

// measure counts the keys with a prefix, and estimates their size from a sample.
func (c *Cluster) measure(ctx context.Context, prefix, end []byte) (Prefix, error) {
	p := Prefix{Prefix: string(prefix)}
	count, err := c.read(ctx, &pb.RangeRequest{Key: prefix, RangeEnd: end, CountOnly: true, Serializable: true})
	if err != nil {
		return p, err
	}
	p.Keys = count.GetCount()

	sample, err := c.read(ctx, &pb.RangeRequest{Key: prefix, RangeEnd: end, Limit: sampleKeys, Serializable: true})
	if status.Code(err) == codes.ResourceExhausted { // fifty keys of more than 80 KiB each
		sample, err = c.read(ctx, &pb.RangeRequest{Key: prefix, RangeEnd: end, Limit: 2, Serializable: true})
	}
	if err != nil || len(sample.GetKvs()) == 0 {
		return p, err
	}

	size, writes := 0, int64(0)
	for _, kv := range sample.GetKvs() {
		size += len(kv.GetKey()) + len(kv.GetValue())
		writes += kv.GetVersion()
	}
	n := float64(len(sample.GetKvs()))
	p.Bytes, p.Writes = int64(float64(size)/n*float64(p.Keys)), float64(writes)/n
	return p, nil
}

// prefixOf returns the beginning of a key up to the end of its second path
// element. If the path is shorter, its last element is cut before the first
// digit: /jobs/run-0001 belongs to /jobs/run-.
func prefixOf(key []byte) []byte {
	parts, last := 0, 0
	for i, b := range key {
		if b != '/' || i == 0 {
			continue
		}
		parts++
		if parts == prefixParts {
			return key[:i+1]
		}
		last = i + 1
	}
	digit := bytes.IndexAny(key[last:], "0123456789")
	if digit < 0 {
		return key
	}
	return key[:last+max(digit, 1)]
}

func largest(list []Prefix) []Prefix {
	slices.SortStableFunc(list, func(a, b Prefix) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return list
}
