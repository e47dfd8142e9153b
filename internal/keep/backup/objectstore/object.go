package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// unknown stands for a size or offset that the store has not reported.
const unknown = -1

var errChanged = errors.New("the object was replaced while it was being read: try again")

// objectReader reads byte ranges from one version of an object. It relies on the headers of each response, because
// a store may send a different range than requested, or the whole object.
type objectReader struct {
	ctx     context.Context
	backend *Backend
	name    string

	// These fields come from the first response. A different ETag or size later means that the object has changed.
	gotResponse bool
	etag        string
	size        int64
	modified    time.Time
	gzipEncoded bool // it is stored with Content-Encoding: gzip

	body               io.ReadCloser // body of the last response; nil once consumed
	bodyStart, bodyEnd int64         // offsets in the object of the unread part of body
}

func (b *Backend) object(ctx context.Context, name string) objectReader {
	return objectReader{ctx: ctx, backend: b, name: name, size: unknown}
}

// bodyContains reports whether the unread part of the open response body contains the byte at position.
func (o *objectReader) bodyContains(position int64) bool {
	return o.body != nil && o.bodyStart <= position && (o.bodyEnd == unknown || position < o.bodyEnd)
}

// request requests count bytes starting at position. o.body stays nil if the object ends before position.
func (o *objectReader) request(position, count int64) error {
	o.closeBody()
	info, err := o.get(position, count)
	if err == nil && !o.gotResponse && info.Headers.Get("Content-Range") == "" && !strings.HasSuffix(o.name, backup.RecordSuffix) {
		info, err = o.retryAcceptingGzip(position, count)
	}

	switch response := minio.ToErrorResponse(err); {
	case response.StatusCode == http.StatusRequestedRangeNotSatisfiable && o.size == unknown:
		if position == 0 {
			o.size = 0
		}
		return nil
	case response.StatusCode == http.StatusRequestedRangeNotSatisfiable, response.StatusCode == http.StatusPreconditionFailed:
		return errChanged
	case err != nil:
		return err
	}

	if err := o.acceptResponse(info, position); err != nil {
		o.closeBody()
		return err
	}
	return nil
}

// retryAcceptingGzip retries a request whose range was ignored, this time accepting gzip. Google Cloud Storage ignores
// the range when it decompresses an object with Content-Encoding: gzip, which it does unless the client
// accepts gzip (https://cloud.google.com/storage/docs/transcoding). We do not accept gzip by default, because
// a proxy could then compress an object that is stored uncompressed.
func (o *objectReader) retryAcceptingGzip(position, count int64) (minio.ObjectInfo, error) {
	o.gzipEncoded = true
	info, err := o.get(position, count)
	if err != nil || info.ContentEncoding == "" || info.Size != unknown { // a known size rules out a proxy that compresses on the fly
		return info, err
	}
	o.gzipEncoded = false
	return o.get(position, count)
}

func (o *objectReader) get(position, count int64) (minio.ObjectInfo, error) {
	o.closeBody()
	var options minio.GetObjectOptions
	options.Set("Range", fmt.Sprintf("bytes=%d-%d", position, position+count-1))
	if o.etag != "" && !strings.HasPrefix(o.etag, "W/") { // a weak ETag never matches
		options.Set("If-Match", `"`+o.etag+`"`)
	}
	if o.gzipEncoded {
		options.Set("Accept-Encoding", "gzip")
	}

	body, info, _, err := minio.Core{Client: o.backend.client}.GetObject(o.ctx, o.backend.bucket, o.backend.root+o.name, options)
	o.body = body
	return info, err
}

// acceptResponse records which range of the object a response contains. It returns an error if the range does not
// include position or the object has changed.
func (o *objectReader) acceptResponse(info minio.ObjectInfo, position int64) error {
	size := info.Size
	o.bodyStart, o.bodyEnd = 0, size
	if text := info.Headers.Get("Content-Range"); text != "" {
		var last int64
		size = unknown // the total size may be "*"
		n, _ := fmt.Sscanf(text, "bytes %d-%d/%d", &o.bodyStart, &last, &size)
		o.bodyEnd = last + 1
		if n < 2 || o.bodyStart < 0 || o.bodyStart > position || o.bodyEnd <= position || size != unknown && size < o.bodyEnd {
			return fmt.Errorf("requested data from offset %d, but the object store returned the range %q", position, text)
		}
	}

	if !o.gotResponse {
		o.gotResponse, o.etag, o.modified = true, info.ETag, info.LastModified.UTC()
	}
	if o.size == unknown {
		o.size = size
	}
	if info.ETag != o.etag || size != unknown && size != o.size {
		return errChanged
	}
	return nil
}

// read fills p starting at position, which must lie within the open response body. It returns fewer bytes
// without an error only at the end of an object of unknown size.
func (o *objectReader) read(p []byte, position int64) (int, error) {
	skipped, err := io.CopyN(io.Discard, o.body, position-o.bodyStart)
	o.bodyStart += skipped
	n := 0
	if err == nil {
		n, err = io.ReadFull(o.body, p)
		o.bodyStart += int64(n)
	}

	// EOF means that the response has ended normally, because stallTransport reports a broken connection as a
	// brokenResponseError.
	ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	if ended && o.bodyEnd == unknown && o.size == unknown {
		o.size, o.bodyEnd, err = o.bodyStart, o.bodyStart, nil
	}
	if err == nil && o.bodyStart == o.bodyEnd {
		o.closeBody()
	}
	return n, mapEOF(err)
}

// closeBody closes the open response body and discards its unread part.
func (o *objectReader) closeBody() {
	if o.body != nil {
		_ = o.body.Close() // read-only, so the error is irrelevant
		o.body = nil
	}
}
