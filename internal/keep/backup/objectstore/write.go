package objectstore

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// partSize is the size of the parts of a large upload, of which one is in memory, in bytes. S3
// allows 10,000 parts, so this is enough for 78 GiB.
const partSize, maxParts = 8 << 20, 10_000

// Put implements [backup.Backend]. The store shows an object only when it is complete. The parts of
// an upload that fails are removed, even if ctx has ended.
func (b *Backend) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	b.records.invalidate(name)
	var unfinished, vanished bool // an upload in parts is still there; it was gone when we aborted it
	observed := observe(ctx, func(request *http.Request, answer *http.Response, _ []byte) error {
		done := answer.StatusCode < http.StatusMultipleChoices
		switch {
		case request.URL.Query().Has("uploads") && done:
			unfinished = true
		case request.Method == http.MethodDelete && (done || answer.StatusCode == http.StatusNotFound):
			unfinished, vanished = false, !done
		}
		return nil
	})

	// The store compares the MD5 of each part, which all of them can, unlike newer checksums.
	options := minio.PutObjectOptions{SendContentMd5: true, PartSize: uint64(max(partSize, size/maxParts+1))}
	_, err := b.client.PutObject(observed, b.bucket, b.root+name, r, size, options)
	switch {
	case err == nil:
		return nil
	case (vanished || minio.ToErrorResponse(err).Code == minio.NoSuchUpload) && b.has(ctx, name, r, size):
		return nil // the store has completed the upload, and only its answer was lost
	case unfinished:
		return fmt.Errorf("%w; the uploaded parts could not be removed and will take up space until a lifecycle rule for incomplete uploads deletes them",
			b.explain("write", name, err))
	}
	return b.explain("write", name, err)
}

// has reports whether an object has the size and the end of r. A snapshot ends with its hash.
func (b *Backend) has(ctx context.Context, name string, r io.Reader, size int64) bool {
	local, ok := r.(io.ReaderAt)
	if !ok {
		return false
	}
	want, err := backup.Tail(local, size)
	if err != nil {
		return false
	}

	stored := &content{object: b.object(ctx, name)}
	defer stored.closeBody()
	got, err := backup.Tail(stored, size)
	return err == nil && got == want && stored.size == size
}

// Remove implements [backup.Backend].
func (b *Backend) Remove(ctx context.Context, name string) error {
	b.records.invalidate(name)
	ctx = observe(ctx, func(_ *http.Request, answer *http.Response, _ []byte) error {
		if answer.Header.Get("X-Amz-Delete-Marker") == "true" {
			b.versioned.Store(true)
		}
		return nil
	})

	err := b.client.RemoveObject(ctx, b.bucket, b.root+name, minio.RemoveObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey { // S3 itself does not mind, but others do
		return nil
	}
	return b.explain("remove", name, err)
}

// KeepsVersions reports whether [Backend.Remove] has only hidden an object. It does in a bucket
// with versioning, which Object Lock requires too.
func (b *Backend) KeepsVersions() bool { return b.versioned.Load() }
