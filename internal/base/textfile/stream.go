package textfile

import (
	"context"
	"errors"
	"fmt"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns a reader that strips a byte-order mark from r, and converts the UTF-16 that it announces to
// UTF-8. All other bytes pass through, because a secret or a key in etcd may contain any.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// Records is a reader for an unbounded stream of size-limited records. The input is decoded as by NewReader
// and must then be valid UTF-8.
type Records struct {
	in               io.Reader
	limit, remaining int
}

// NewRecordReader returns a reader for the records in r, each of which may be at most limit bytes long.
func NewRecordReader(r io.Reader, limit int) *Records {
	return &Records{in: transform.NewReader(NewReader(r), encoding.UTF8Validator), limit: limit, remaining: limit}
}

// Next resets the size limit for the next record. The caller may read ahead within that limit.
func (r *Records) Next() { r.remaining = r.limit }

// Read implements io.Reader. It returns an error in the middle of a record that is too
// long.
func (r *Records) Read(p []byte) (int, error) {
	if r.remaining <= 0 {
		return 0, fmt.Errorf("the record is larger than %s", formatSize(int64(r.limit)))
	}
	n, err := r.in.Read(p[:min(len(p), r.remaining)])
	r.remaining -= n
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		err = errors.New("invalid UTF-8: save the file as UTF-8")
	}
	return n, err
}

// Until returns a reader for r that fails with context.Cause(ctx) once ctx is done, even while r is blocked
// on a pipe. The caller must close the returned reader, but must not close r while it is blocked.
func Until(ctx context.Context, r io.Reader) io.ReadCloser {
	out, in := io.Pipe()
	stop := context.AfterFunc(ctx, func() { in.CloseWithError(context.Cause(ctx)) })
	go func() {
		defer stop()
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	return out
}
