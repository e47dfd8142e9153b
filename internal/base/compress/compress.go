// Package compress compresses HTTP responses for clients that accept it.
package compress

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"
)

// compressors pools gzip writers, because each one uses hundreds of kilobytes. They use the fastest
// compression level, since level 2 takes twice as long for 10 % less output. They do not come from the
// standard library, whose gzip takes twice as long and uses 50 % more memory.
var compressors = sync.Pool{New: func() any {
	z, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return z
}}

// spareWriter caches one writer in front of the pool. With the pool alone, every CPU core that served a scrape
// would keep its own writer.
var spareWriter atomic.Pointer[gzip.Writer]

// Coding negotiates compression for the response to r. It returns the Content-Encoding value and a
// constructor for the compressing writer, or "" and nil if the client does not accept gzip.
func Coding(r *http.Request) (name string, compress func(io.Writer) io.WriteCloser) {
	for part := range strings.SplitSeq(strings.Join(r.Header.Values("Accept-Encoding"), ","), ",") {
		coding, q, _ := strings.Cut(strings.TrimSpace(part), ";")
		weight, weighed := strings.CutPrefix(strings.ReplaceAll(strings.ToLower(q), " ", ""), "q=")
		refused := weighed && strings.Trim(weight, "0.") == ""
		if strings.EqualFold(coding, "gzip") && !refused {
			return "gzip", NewWriter
		}
	}
	return "", nil
}

// compressor is a gzip.Writer that returns to the pool when it is closed.
type compressor struct{ *gzip.Writer }

// NewWriter returns a writer that compresses with gzip. It must be closed.
func NewWriter(w io.Writer) io.WriteCloser {
	z := spareWriter.Swap(nil)
	if z == nil {
		z = compressors.Get().(*gzip.Writer)
	}
	z.Reset(w)
	return compressor{z}
}

// Close implements io.Closer.
func (c compressor) Close() error {
	err := c.Writer.Close()
	c.Reset(nil) // drop the reference to the response
	if !spareWriter.CompareAndSwap(nil, c.Writer) {
		compressors.Put(c.Writer)
	}
	return err
}
