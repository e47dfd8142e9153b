package etcdtest

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Options describes a cluster. The zero value is three members with plain
// HTTP, without authentication and without proxies.
type Options struct {
	Members   int // running voting members; 3 by default
	Learners  int // running learners; more than one requires etcd 3.6
	Unstarted int // voting members in the member list without a process

	Names []string // voter names, then learner names; m0, m1, ... by default
	Token string   // initial cluster token; unique per cluster by default
	Dir   string   // parent of the cluster's directory, which Close removes

	// Binary is the path of an etcd binary to use instead of the etcd that is linked into the test binary.
	// Binaries overrides that path by member index, for clusters with mixed versions; an empty entry falls
	// back to Binary.
	Binary   string
	Binaries []string

	ClientPorts     []int // voter ports, then learner ports; free ports by default
	MetricsListener bool  // also serve /metrics on a dedicated port
	Proxied         bool  // proxy the peer links, as Isolate, Partition and Delay require
	ClientProxied   bool  // proxy the client links, as CutClient and DelayClient require
	TLS             TLS
	Auth            Auth

	QuotaBytes        int64         // backend quota; 0 means etcd's default of 2 GiB
	HeartbeatInterval time.Duration // 100 ms by default
	ElectionTimeout   time.Duration // election timeout, 1 s by default
	Fsync             bool          // whether members call fsync, as in production
	LogLevel          string        // etcd log level; warn by default

	ExtraFlags  []string   // etcd flags for every member; they override the defaults
	MemberFlags [][]string // etcd flags by member index; they override all others
}

// optionForMember returns the option for member i, or the zero value if the list is too short.
func optionForMember[T any](byMember []T, i int) (option T) {
	if i < len(byMember) {
		return byMember[i]
	}
	return option
}

func (o Options) withDefaults() (Options, error) {
	o.Members = cmp.Or(o.Members, 3)
	o.HeartbeatInterval = cmp.Or(o.HeartbeatInterval, 100*time.Millisecond)
	o.ElectionTimeout = cmp.Or(o.ElectionTimeout, time.Second)
	o.LogLevel = cmp.Or(o.LogLevel, "warn")
	return o, o.validate()
}

func (o Options) validate() error {
	if o.Members < 1 || o.Learners < 0 || o.Unstarted < 0 {
		return errors.New("a cluster needs at least one member and no negative numbers")
	}
	if n := len(o.ClientPorts); n > 0 && n != o.Members+o.Learners {
		return fmt.Errorf("%d client ports for %d members", n, o.Members+o.Learners)
	}
	if o.TLS.ClientAuth && !o.TLS.Client {
		return errors.New("client certificates need TLS")
	}
	if o.ElectionTimeout < 5*o.HeartbeatInterval {
		return errors.New("the election timeout must be at least five heartbeats")
	}
	return nil
}
