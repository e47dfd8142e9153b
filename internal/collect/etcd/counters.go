package etcd

import (
	"maps"
	"strings"
	"sync"
)

// methods lists the etcd methods that are called here, so that each is counted
// from 0.
var methods = []string{
	"Maintenance/Status", "KV/Range", "Cluster/MemberList", "Auth/Authenticate",
	"Maintenance/HashKV", "KV/Put", "Lease/LeaseGrant", "Lease/LeaseRevoke", "Lease/LeaseLeases",
}

// counters count calls by service and method.
type counters struct {
	mu    sync.Mutex // guards the fields below
	calls map[string]uint64
}

func (n *counters) init() {
	n.calls = make(map[string]uint64, len(methods))
	for _, m := range methods {
		n.calls[m] = 0
	}
}

// add counts a call; method is gRPC's, as in /etcdserverpb.KV/Range.
func (n *counters) add(method string) {
	method = method[strings.LastIndexByte(method[:strings.LastIndexByte(method, '/')], '.')+1:]
	n.mu.Lock()
	n.calls[method]++
	n.mu.Unlock()
}

func (n *counters) all() map[string]uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.calls)
}
