package datadir

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

// bbolt locks a file even for reading, and etcd cannot start while that lock is held. This file therefore
// parses the pages directly, for databases that etcd may open at any moment. The layout follows bbolt's
// internal/common.
const (
	boltMagic, boltVersion = 0xED0CDAED, 2

	pageHeaderSize, pageElementSize = 16, 16
	branchPage, leafPage            = 1, 2
	metaLength                      = 64 // bytes in a meta page's payload, including its checksum
	bucketHeaderSize                = 16

	// maxTreeDepth stops the traversal if pages form a cycle. No real tree is nearly this deep.
	maxTreeDepth = 32
	// maxPageSpanBytes limits the size in bytes of a page with its overflow pages. It is more than etcd's largest
	// possible request needs.
	maxPageSpanBytes = 256 << 20
)

var nativeEndian = binary.NativeEndian

// pageReader reads a database one page at a time, without locking it.
type pageReader struct {
	file         io.ReaderAt
	pageSize     uint64
	root, end    uint64 // IDs of the root bucket's page and of the first unallocated page
	visitedPages uint64
	buffers      [2 * maxTreeDepth][]byte // one per tree level, so that memory use does not grow with the file
}

// openPages opens a database using the newest valid meta page, as bbolt does.
func openPages(file io.ReaderAt, size int64) (*pageReader, error) {
	if size == 0 {
		return nil, errEmpty
	}

	var newest *pageReader
	var newestTransaction uint64
	for offset := int64(0); offset <= 1<<20; offset = max(1024, 2*offset) {
		meta := make([]byte, metaLength)
		if _, err := file.ReadAt(meta, offset+pageHeaderSize); IsSystemError(err) {
			return nil, err
		}

		sum := fnv.New64a()
		_, _ = sum.Write(meta[:56]) // A hash never fails.
		pageSize, transaction := uint64(nativeEndian.Uint32(meta[8:])), nativeEndian.Uint64(meta[48:])
		valid := nativeEndian.Uint32(meta) == boltMagic && nativeEndian.Uint32(meta[4:]) == boltVersion && nativeEndian.Uint64(meta[56:]) == sum.Sum64()
		if valid && pageSize >= 512 && (offset == 0 || uint64(offset) == pageSize) && (newest == nil || transaction > newestTransaction) {
			newest, newestTransaction = &pageReader{file: file, pageSize: pageSize, root: nativeEndian.Uint64(meta[16:]), end: nativeEndian.Uint64(meta[40:])}, transaction
		}
	}

	switch {
	case newest == nil:
		return nil, errors.New("no valid database header in the first two pages")
	case newest.end > uint64(size)/newest.pageSize:
		return nil, fmt.Errorf("the file is truncated: it has only %d of %d bytes", size, newest.end*newest.pageSize)
	}
	return newest, nil
}

// forEachPair calls visit for every key-value pair in the wanted buckets. The slices are valid only during the call.
func (p *pageReader) forEachPair(ctx context.Context, wanted func(bucket string) bool, visit func(bucket string, key, value []byte) error) error {
	p.visitedPages = 0
	return p.walk(ctx, p.root, 0, func(name, header []byte) error {
		bucket := string(name)
		if len(header) < bucketHeaderSize {
			return fmt.Errorf("the bucket %q has no header", bucket)
		}
		if !wanted(bucket) {
			return nil
		}

		var previous []byte
		inOrder := func(key, value []byte) error {
			if bytes.Compare(previous, key) >= 0 {
				return fmt.Errorf("the keys in bucket %q are out of order", bucket)
			}
			previous = append(previous[:0], key...)
			return visit(bucket, key, value)
		}

		if root := nativeEndian.Uint64(header); root != 0 {
			return p.walk(ctx, root, maxTreeDepth, inOrder)
		}
		return p.visitElements(ctx, header[bucketHeaderSize:], maxTreeDepth, inOrder) // A small bucket is stored inline.
	})
}

func (p *pageReader) walk(ctx context.Context, id uint64, depth int, visit func(key, value []byte) error) error {
	if p.visitedPages++; id < 2 || id >= p.end || p.visitedPages > p.end || depth%maxTreeDepth == maxTreeDepth-1 {
		return fmt.Errorf("invalid reference to page %d", id)
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	page, err := p.read(id, 1, depth)
	if err != nil {
		return err
	}
	overflow := uint64(nativeEndian.Uint32(page[12:]))
	if nativeEndian.Uint64(page) != id || id+overflow >= p.end || overflow*p.pageSize > maxPageSpanBytes {
		return fmt.Errorf("page %d is corrupt", id)
	}

	if overflow > 0 {
		if page, err = p.read(id, 1+overflow, depth); err != nil {
			return err
		}
	}
	return p.visitElements(ctx, page, depth, visit)
}

func (p *pageReader) read(id, count uint64, depth int) ([]byte, error) {
	length := count * p.pageSize
	if uint64(len(p.buffers[depth])) < length {
		p.buffers[depth] = make([]byte, length)
	}

	page := p.buffers[depth][:length]
	_, err := p.file.ReadAt(page, int64(id*p.pageSize))
	return page, err
}

var errPageLayout = errors.New("a database page is corrupt")

func (p *pageReader) visitElements(ctx context.Context, page []byte, depth int, visit func(key, value []byte) error) error {
	if len(page) < pageHeaderSize {
		return errPageLayout
	}
	kind, count := nativeEndian.Uint16(page[8:]), int(nativeEndian.Uint16(page[10:]))
	if kind != branchPage && kind != leafPage || pageHeaderSize+count*pageElementSize > len(page) {
		return errPageLayout
	}

	for i := range count {
		element := page[pageHeaderSize+i*pageElementSize:] // Offsets are relative to the element.
		if kind == branchPage {
			if err := p.walk(ctx, nativeEndian.Uint64(element[8:]), depth+1, visit); err != nil {
				return err
			}
			continue
		}

		key := uint64(nativeEndian.Uint32(element[4:]))
		value := key + uint64(nativeEndian.Uint32(element[8:]))
		end := value + uint64(nativeEndian.Uint32(element[12:]))
		if end > uint64(len(element)) {
			return errPageLayout
		}
		if err := visit(element[key:value], element[value:end]); err != nil {
			return err
		}
	}
	return nil
}
