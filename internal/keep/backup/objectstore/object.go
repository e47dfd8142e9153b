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

// unknown is a size or position that the store has not told.
const unknown = -1

var errChanged = errors.New("the object was replaced while it was being read: try again")

// object asks for ranges of one version of an object. It relies on what an answer says about
// itself, because a store may send another range than was asked for, or everything.
type object struct {
	ctx     context.Context
	backend *Backend
	name    string

	// From the first answer; another tag or size means other content.
	answered bool
	tag      string
	size     int64
	modified time.Time
	encoded  bool // it is stored with Content-Encoding: gzip

	body      io.ReadCloser // of the last answer; nil if it is used up
	from, end int64         // of what is left in body, as positions in the object
}

func (b *Backend) object(ctx context.Context, name string) object {
	return object{ctx: ctx, backend: b, name: name, size: unknown}
}

// reaches reports whether the last answer still has the byte at a position.
func (o *object) reaches(position int64) bool {
	return o.body != nil && o.from <= position && (o.end == unknown || position < o.end)
}

// request asks for count bytes from a position. There is no body if the object ends before it.
func (o *object) request(position, count int64) error {
	o.closeBody()
	info, err := o.get(position, count)
	if err == nil && !o.answered && info.Headers.Get("Content-Range") == "" && !strings.HasSuffix(o.name, backup.RecordSuffix) {
		info, err = o.asStored(position, count)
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

	if err := o.accept(info, position); err != nil {
		o.closeBody()
		return err
	}
	return nil
}

// asStored repeats a request whose range was ignored. Google Cloud Storage does that when it
// unpacks an object with Content-Encoding: gzip, unless the client accepts gzip
// (https://cloud.google.com/storage/docs/transcoding). We do not always accept it, because a
// proxy would then compress what is not stored that way.
func (o *object) asStored(position, count int64) (minio.ObjectInfo, error) {
	o.encoded = true
	info, err := o.get(position, count)
	if err != nil || info.ContentEncoding == "" || info.Size != unknown { // a proxy does not know the length beforehand
		return info, err
	}
	o.encoded = false
	return o.get(position, count)
}

func (o *object) get(position, count int64) (minio.ObjectInfo, error) {
	o.closeBody()
	var options minio.GetObjectOptions
	options.Set("Range", fmt.Sprintf("bytes=%d-%d", position, position+count-1))
	if o.tag != "" && !strings.HasPrefix(o.tag, "W/") { // a weak tag never matches
		options.Set("If-Match", `"`+o.tag+`"`)
	}
	if o.encoded {
		options.Set("Accept-Encoding", "gzip")
	}

	body, info, _, err := minio.Core{Client: o.backend.client}.GetObject(o.ctx, o.backend.bucket, o.backend.root+o.name, options)
	o.body = body
	return info, err
}

// accept notes which part of the object an answer has, if that can lead to the position.
func (o *object) accept(info minio.ObjectInfo, position int64) error {
	size := info.Size
	o.from, o.end = 0, size
	if text := info.Headers.Get("Content-Range"); text != "" {
		var last int64
		size = unknown // it may be *
		n, _ := fmt.Sscanf(text, "bytes %d-%d/%d", &o.from, &last, &size)
		o.end = last + 1
		if n < 2 || o.from < 0 || o.from > position || o.end <= position || size != unknown && size < o.end {
			return fmt.Errorf("requested data from offset %d, but the object store returned the range %q", position, text)
		}
	}

	if !o.answered {
		o.answered, o.tag, o.modified = true, info.ETag, info.LastModified.UTC()
	}
	if o.size == unknown {
		o.size = size
	}
	if info.ETag != o.tag || size != unknown && size != o.size {
		return errChanged
	}
	return nil
}

// read fills p from a position that the last answer reaches. Without an error, it is short only
// at the end of an object of unknown size.
func (o *object) read(p []byte, position int64) (int, error) {
	skipped, err := io.CopyN(io.Discard, o.body, position-o.from)
	o.from += skipped
	n := 0
	if err == nil {
		n, err = io.ReadFull(o.body, p)
		o.from += int64(n)
	}

	// The transport gives a broken connection another error than the end of an answer.
	ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	if ended && o.end == unknown && o.size == unknown {
		o.size, o.end, err = o.from, o.from, nil
	}
	if err == nil && o.from == o.end {
		o.closeBody()
	}
	return n, broken(err)
}

// closeBody drops the rest of the last answer.
func (o *object) closeBody() {
	if o.body != nil {
		_ = o.body.Close() // nothing is written
		o.body = nil
	}
}
