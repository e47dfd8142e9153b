package objectstore

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// partSize is the part size of a multipart upload, in bytes. One part at a time is held in memory. S3 allows
// 10,000 parts, so this size is enough for 78 GiB.
const partSize, maxParts = 8 << 20, 10_000

// Put implements [backup.Backend]. The object only becomes visible once it is complete. The parts of a failed
// upload are removed even if ctx is cancelled.
func (b *Backend) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	b.records.invalidate(name)
	var unfinished, vanished bool // unfinished: a multipart upload is open; vanished: aborting it returned 404
	observed := withObserver(ctx, func(request *http.Request, answer *http.Response, _ []byte) error {
		done := answer.StatusCode < http.StatusMultipleChoices
		switch {
		case request.URL.Query().Has("uploads") && done:
			unfinished = true
		case request.Method == http.MethodDelete && (done || answer.StatusCode == http.StatusNotFound):
			unfinished, vanished = false, !done
		}
		return nil
	})

	// Have the store verify the MD5 of each part. Unlike newer checksums, all stores support it.
	options := minio.PutObjectOptions{SendContentMd5: true, PartSize: uint64(max(partSize, size/maxParts+1))}
	_, err := b.client.PutObject(observed, b.bucket, b.root+name, r, size, options)
	switch {
	case err == nil:
		return nil
	case (vanished || minio.ToErrorResponse(err).Code == minio.NoSuchUpload) && b.hasSameContent(ctx, name, r, size):
		return nil // the upload was completed and only the response was lost
	case unfinished:
		return fmt.Errorf("%w; the uploaded parts could not be removed and will take up space until a lifecycle rule for incomplete uploads deletes them",
			b.explain("write", name, err))
	}
	return b.explain("write", name, err)
}

// hasSameContent reports whether the stored object has the same size and tail as r. The tail identifies a snapshot,
// because it is the snapshot's hash.
func (b *Backend) hasSameContent(ctx context.Context, name string, r io.Reader, size int64) bool {
	local, ok := r.(io.ReaderAt)
	if !ok {
		return false
	}
	want, err := backup.Tail(local, size)
	if err != nil {
		return false
	}

	stored := &content{objectReader: b.object(ctx, name)}
	defer stored.closeBody()
	got, err := backup.Tail(stored, size)
	return err == nil && got == want && stored.size == size
}

// Remove implements [backup.Backend].
func (b *Backend) Remove(ctx context.Context, name string) error {
	b.records.invalidate(name)
	ctx = withObserver(ctx, func(_ *http.Request, answer *http.Response, _ []byte) error {
		if answer.Header.Get("X-Amz-Delete-Marker") == "true" {
			b.versioned.Store(true)
		}
		return nil
	})

	err := b.client.RemoveObject(ctx, b.bucket, b.root+name, minio.RemoveObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey { // Amazon S3 ignores a missing key, but other stores report it
		return nil
	}
	return b.explain("remove", name, err)
}

// KeepsVersions reports whether [Backend.Remove] has merely hidden an object behind a delete marker. That
// happens in buckets with versioning, which includes all buckets with Object Lock.
func (b *Backend) KeepsVersions() bool { return b.versioned.Load() }
