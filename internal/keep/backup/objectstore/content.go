package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const (
	firstBlockSize = backup.FirstReadSize // bytes; enough to read a record or identify a file
	nextBlockSize  = 8 << 20              // bytes; large, so that a database needs few requests

	// maxStalls is the number of stalls after which reading a block fails, even if data arrives between them.
	maxStalls = 2
)

// content reads an object in blocks, so that many small reads at different offsets, as in an archive, need
// few requests.
type content struct {
	objectReader
	io.Reader // reads through ReadAt

	block       []byte // the most recently read block
	blockOffset int64  // offset of block, in bytes
	readEnd     int64  // offset after the last byte that a caller has read
}

// Open implements [backup.Backend].
func (b *Backend) Open(ctx context.Context, name string) (backup.Content, error) {
	c := &content{objectReader: b.object(ctx, name)}
	c.Reader = io.NewSectionReader(c, 0, math.MaxInt64)
	if text := b.records.get(name); text != "" {
		c.block, c.size = []byte(text), int64(len(text))
		return c, nil
	}
	if err := c.load(0, firstBlockSize); err != nil {
		return nil, err
	}
	if len(c.block) < firstBlockSize {
		b.records.put(name, cachedRecord{c.etag, string(c.block)})
	}
	return c, nil
}

// Stat implements [backup.Backend]. It requests the first byte instead of sending HEAD, whose response has no
// body and so could not explain a wrong secret key, a missing bucket or an archived object.
func (b *Backend) Stat(ctx context.Context, name string) (backup.File, error) {
	o := b.object(ctx, name)
	defer o.closeBody()
	if err := o.request(0, 1); err != nil {
		return backup.File{}, b.explain("read", name, err)
	}

	if o.size == unknown {
		info, err := b.client.StatObject(ctx, b.bucket, b.root+name, minio.StatObjectOptions{})
		if err != nil {
			return backup.File{}, b.explain("read", name, err)
		}
		o.size = info.Size
		if o.size < 0 {
			return backup.File{}, b.explain("read", name, errors.New("the object store did not report the object's size"))
		}
	}
	return backup.File{Name: name, Size: o.size, Time: o.modified}, nil
}

// load reads the block at the given offset. The block is empty if the offset is past the end of the object.
// If the connection breaks, load resumes where it stopped.
func (c *content) load(at int64, size int) error {
	c.block, c.blockOffset = c.block[:0], at
	failures, stalls := 0, 0
	for {
		position, missing := at+int64(len(c.block)), int64(size-len(c.block))
		if c.size != unknown {
			missing = min(missing, c.size-position)
		}
		if missing <= 0 {
			return nil
		}

		if !c.bodyContains(position) {
			if err := c.request(position, missing); err != nil { // the client has already retried
				return c.backend.explain("read", c.name, err)
			}
			if c.body == nil {
				return nil
			}
		}

		n, err := c.receive(position, missing)
		if err == nil {
			continue
		}

		c.closeBody()
		failures++
		if n > 0 {
			failures = 1
		}
		if e, ok := errors.AsType[brokenResponseError](err); ok && e.stalled {
			stalls++
		}
		if failures == maxAttempts || stalls == maxStalls || !waitBeforeRetry(c.ctx, failures) {
			return c.backend.explain("read", c.name, err)
		}
	}
}

// receive appends at most limit bytes, starting at position, to the block and returns how many it appended.
func (c *content) receive(position, limit int64) (int, error) {
	if c.bodyEnd != unknown {
		limit = max(0, min(limit, c.bodyEnd-position))
	}
	had := len(c.block)
	c.block = slices.Grow(c.block, int(limit))
	n, err := c.read(c.block[had:had+int(limit)], position)
	c.block = c.block[:had+n]
	return n, err
}

func (c *content) ReadAt(p []byte, at int64) (int, error) {
	if at < 0 {
		return 0, fmt.Errorf("read %s: negative offset %d", c.backend.Path(c.name), at)
	}

	n := 0
	for n < len(p) {
		position := at + int64(n)
		if c.size != unknown && position >= c.size {
			return n, io.EOF
		}

		if end := c.blockOffset + int64(len(c.block)); position < c.blockOffset || position >= end {
			size := firstBlockSize
			if position == end && position == c.readEnd { // sequential read, so use a large block
				size = nextBlockSize
			}
			if err := c.load(position, size); err != nil {
				return n, err
			}
			if len(c.block) == 0 {
				return n, io.EOF
			}
		}
		n += copy(p[n:], c.block[position-c.blockOffset:])
		c.readEnd = at + int64(n)
	}
	return n, nil
}

func (c *content) Close() error {
	c.closeBody()
	return nil
}
