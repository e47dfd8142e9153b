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

// compressors are reused, because each takes hundreds of kilobytes. They use the fastest
// level: the next one takes twice the time to save a tenth. Go's own gzip takes twice the time
// and half as much memory again.
var compressors = sync.Pool{New: func() any {
	z, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return z
}}

// spare is used first. With only the pool, every core that served a scrape would keep a compressor.
var spare atomic.Pointer[gzip.Writer]

// Coding says how the response to r may be compressed. It returns the value for the
// header Content-Encoding and a function that returns a compressing writer; "" and nil
// for no compression.
func Coding(r *http.Request) (name string, compress func(io.Writer) io.WriteCloser) {
	for part := range strings.SplitSeq(strings.Join(r.Header.Values("Accept-Encoding"), ","), ",") {
		coding, q, _ := strings.Cut(strings.TrimSpace(part), ";")
		weight, weighed := strings.CutPrefix(strings.ReplaceAll(strings.ToLower(q), " ", ""), "q=")
		refused := weighed && strings.Trim(weight, "0.") == ""
		if strings.EqualFold(coding, "gzip") && !refused {
			return "gzip", newCompressor
		}
	}
	return "", nil
}

// compressor is a gzip.Writer that returns to the pool when it is closed.
type compressor struct{ *gzip.Writer }

func newCompressor(w io.Writer) io.WriteCloser {
	z := spare.Swap(nil)
	if z == nil {
		z = compressors.Get().(*gzip.Writer)
	}
	z.Reset(w)
	return compressor{z}
}

// Close implements io.Closer.
func (c compressor) Close() error {
	err := c.Writer.Close()
	c.Reset(nil) // it must not keep the response
	if !spare.CompareAndSwap(nil, c.Writer) {
		compressors.Put(c.Writer)
	}
	return err
}
