package collector

import (
	"io"
	"net/http"

	"github.com/etcd-monitor/etcd-monitor/internal/base/compress"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// View is everything known about one cluster at one time. Programs outside this module
// cannot import the packages that define it and what it holds.
type View = fleet.View

// What a View holds. See internal/fleet, internal/keep/store and internal/cluster.
type (
	// Advertised is a client URL that a member advertises.
	Advertised = fleet.Advertised
	// Certificate is a certificate that was seen.
	Certificate = cluster.Certificate
	// Digest is a part of one member's own metrics.
	Digest = fleet.Digest
	// Discovery is the last lookup of the endpoints.
	Discovery = fleet.Discovery
	// HashReport is the last comparison of the members' data.
	HashReport = fleet.HashReport
	// Latency summarizes one member's probes of one kind.
	Latency = fleet.Latency
	// Quota is the limit of a member's database.
	Quota = cluster.Quota
	// Rejected counts impossible values that a member returned.
	Rejected = store.Rejected
)

// Compressed is a response that is compressed if the client accepts that.
type Compressed struct {
	http.ResponseWriter
	request *http.Request
	body    io.WriteCloser // nil before the header, and if nothing is compressed
	begun   bool
}

// Compress prepares a response to r. Close it when it is complete, and only then:
// otherwise the client takes a partial response for the whole.
func Compress(w http.ResponseWriter, r *http.Request) *Compressed {
	w.Header().Add("Vary", "Accept-Encoding")
	return &Compressed{ResponseWriter: w, request: r}
}

// WriteHeader implements http.ResponseWriter. Only responses with status 200 are
// compressed.
func (c *Compressed) WriteHeader(status int) {
	if coding, writer := compress.Coding(c.request); !c.begun && coding != "" && status == http.StatusOK {
		c.Header().Set("Content-Encoding", coding)
		c.body = writer(c.ResponseWriter)
	}
	c.begun = true
	c.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (c *Compressed) Write(b []byte) (int, error) {
	if !c.begun {
		c.WriteHeader(http.StatusOK)
	}
	if c.body == nil {
		return c.ResponseWriter.Write(b)
	}
	return c.body.Write(b)
}

// Close ends the response. Errors of the connection are ignored.
func (c *Compressed) Close() {
	if c.body != nil {
		_ = c.body.Close()
		c.body = nil
	}
}
