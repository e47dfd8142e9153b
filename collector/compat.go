package collector

import (
	"io"
	"net/http"

	"github.com/etcd-monitor/etcd-monitor/internal/base/compress"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// View is a snapshot of everything known about one cluster. This alias makes the internal type
// available to other modules.
type View = fleet.View

// These aliases expose the types used in a View. See internal/fleet, internal/keep/store and
// internal/cluster.
type (
	// Advertised is a client URL that a member advertises.
	Advertised = fleet.Advertised
	// Certificate describes a TLS certificate and its expiry.
	Certificate = cluster.Certificate
	// Digest is a selection of one member's own metrics.
	Digest = fleet.Digest
	// Discovery is the result of the most recent endpoint discovery.
	Discovery = fleet.Discovery
	// HashReport is the result of the most recent comparison of the members' data hashes.
	HashReport = fleet.HashReport
	// Latency summarises the probe latencies for one operation on one member.
	Latency = fleet.Latency
	// Quota is the size limit of a member's database.
	Quota = cluster.Quota
	// Rejected counts the invalid values that were ignored in a member's responses.
	Rejected = store.Rejected
)

// Compressed is an http.ResponseWriter that compresses the response if the client supports compression.
type Compressed struct {
	http.ResponseWriter
	request *http.Request
	// body is the compressor. It is nil until the header is written, and stays nil for an uncompressed
	// response.
	body        io.WriteCloser
	wroteHeader bool
}

// Compress wraps w to compress the response to r. Call Close only after writing the complete
// response; otherwise the client would mistake a truncated response for a complete one.
func Compress(w http.ResponseWriter, r *http.Request) *Compressed {
	w.Header().Add("Vary", "Accept-Encoding")
	return &Compressed{ResponseWriter: w, request: r}
}

// WriteHeader implements http.ResponseWriter. Only responses with status 200 are
// compressed.
func (c *Compressed) WriteHeader(status int) {
	if coding, writer := compress.Coding(c.request); !c.wroteHeader && coding != "" && status == http.StatusOK {
		c.Header().Set("Content-Encoding", coding)
		c.body = writer(c.ResponseWriter)
	}
	c.wroteHeader = true
	c.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (c *Compressed) Write(b []byte) (int, error) {
	if !c.wroteHeader {
		c.WriteHeader(http.StatusOK)
	}
	if c.body == nil {
		return c.ResponseWriter.Write(b)
	}
	return c.body.Write(b)
}

// Close flushes and closes the compressor. It ignores write errors.
func (c *Compressed) Close() {
	if c.body != nil {
		_ = c.body.Close()
		c.body = nil
	}
}
