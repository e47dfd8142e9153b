// Package discover finds the endpoints of clusters that are configured by a DNS domain or a target
// file, and keeps them up to date.
package discover

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// filePollInterval is how often a file is checked for changes.
	filePollInterval = 2 * time.Second
	// dnsInterval is the time between DNS lookups, and dnsRetryInterval the time after a failed
	// one. Go does not give us the TTL of the records.
	dnsInterval      = 30 * time.Second
	dnsRetryInterval = 5 * time.Second
	dnsTimeout       = 5 * time.Second
	// maxEndpoints limits how many endpoints are accepted from a DNS response.
	maxEndpoints = 200
)

// The values that Source.Kind returns.
const (
	File = "file"
	DNS  = "dns_srv"
)

// Source finds the endpoints of one cluster. It is not safe for concurrent use.
type Source struct {
	cluster  config.Cluster
	resolver *net.Resolver

	fileInfo   os.FileInfo // the target file's metadata at the last read; nil if it was never read
	readAt     time.Time
	lastResult Result
}

// Result is the result of a lookup: endpoints or an error.
type Result struct {
	Endpoints []string // canonical URLs; nil with an error
	Err       error
}

// New returns the source of a cluster's endpoints, or nil if they are configured directly.
func New(c config.Cluster) *Source {
	if c.DNSSRV == "" && c.TargetsFile == "" {
		return nil
	}
	return &Source{cluster: c, resolver: net.DefaultResolver}
}

// Find returns the current endpoints of a cluster: the configured ones, or the result of a lookup.
// The error names the configuration key.
func Find(ctx context.Context, c config.Cluster) ([]string, error) {
	s := New(c)
	if s == nil {
		return c.Endpoints, nil
	}
	r := s.resolve(ctx)
	if r.Err != nil {
		return nil, fmt.Errorf("%s: %w", s.Kind(), r.Err)
	}
	return r.Endpoints, nil
}

// Kind returns the type of the source: File or DNS.
func (s *Source) Kind() string {
	if s.cluster.TargetsFile != "" {
		return File
	}
	return DNS
}

// Watch looks up the endpoints immediately and then periodically until ctx ends. It passes each
// result to handle.
func (s *Source) Watch(ctx context.Context, handle func(Result)) {
	for {
		r := s.resolve(ctx)
		if ctx.Err() != nil {
			return
		}
		handle(r)
		if !background.Sleep(ctx, s.interval(r)) {
			return
		}
	}
}

func (s *Source) interval(r Result) time.Duration {
	switch {
	case s.Kind() == File:
		return filePollInterval
	case r.Err != nil:
		return dnsRetryInterval
	}
	return dnsInterval
}

// resolve does a single lookup.
func (s *Source) resolve(ctx context.Context) Result {
	if s.Kind() == File {
		return s.resolveFile()
	}
	ctx, cancel := context.WithTimeout(ctx, dnsTimeout)
	defer cancel()
	endpoints, err := s.resolveDNS(ctx)
	return Result{endpoints, err}
}
