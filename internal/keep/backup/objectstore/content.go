package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const (
	firstBlock = 64 << 10 // bytes; enough for a record, or to see what a file is
	nextBlock  = 8 << 20  // so that a database takes few requests

	// maxStalls is how often the store may stall within one block, whatever it sends between.
	maxStalls = 2
)

// content reads an object in blocks, so that small reads at many positions, as of an
// archive, need few requests.
type content struct {
	object

	block []byte // the last one that was read
	start int64  // of block, in bytes
	next  int64  // position of Read
}

// Open implements [backup.Backend].
func (b *Backend) Open(ctx context.Context, name string) (backup.Content, error) {
	c := &content{object: b.object(ctx, name)}
	if text := b.records.get(name); text != "" {
		c.block, c.size = []byte(text), int64(len(text))
		return c, nil
	}
	if err := c.load(0, firstBlock); err != nil {
		return nil, err
	}
	if len(c.block) < firstBlock {
		b.records.put(name, cachedRecord{c.tag, string(c.block)})
	}
	return c, nil
}

// Stat implements [backup.Backend]. It asks for the first byte, because the answer to HEAD has no
// body: a wrong secret, a missing bucket and an archived object would have no reason.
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

// load reads the block at a position. It is empty after the end of the object. If the
// connection breaks, it continues where it was.
func (c *content) load(at int64, size int) error {
	c.block, c.start = c.block[:0], at
	failures, stalls := 0, 0
	for {
		position, missing := at+int64(len(c.block)), int64(size-len(c.block))
		if c.size != unknown {
			missing = min(missing, c.size-position)
		}
		if missing <= 0 {
			return nil
		}

		if !c.reaches(position) {
			if err := c.request(position, missing); err != nil { // the client has repeated it already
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
		if e, ok := errors.AsType[brokenError](err); ok && e.stalled {
			stalls++
		}
		if failures == attempts || stalls == maxStalls {
			return c.backend.explain("read", c.name, err)
		}
		if interrupted := pause(c.ctx, failures); interrupted != nil {
			return c.backend.explain("read", c.name, err)
		}
	}
}

// receive appends at most limit bytes from a position to the block, and returns their number.
func (c *content) receive(position, limit int64) (int, error) {
	if c.end != unknown {
		limit = max(0, min(limit, c.end-position))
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

		if end := c.start + int64(len(c.block)); position < c.start || position >= end {
			size := firstBlock
			if position == end { // it is read from the beginning to the end
				size = nextBlock
			}
			if err := c.load(position, size); err != nil {
				return n, err
			}
			if len(c.block) == 0 {
				return n, io.EOF
			}
		}
		n += copy(p[n:], c.block[position-c.start:])
	}
	return n, nil
}

func (c *content) Read(p []byte) (int, error) {
	n, err := c.ReadAt(p, c.next)
	c.next += int64(n)
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

func (c *content) Close() error {
	c.closeBody()
	return nil
}
