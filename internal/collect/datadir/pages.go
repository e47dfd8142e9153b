package datadir

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"math"
)

// bbolt locks a file even for reading, and etcd cannot start while that lock is held. This file therefore
// parses the pages directly, for databases that etcd may open at any moment. The layout follows bbolt's
// internal/common, and a test compares the two.
const (
	boltMagic, boltVersion = 0xED0CDAED, 2

	pageHeaderSize, pageElementSize    = 16, 16
	branchPage, leafPage, freelistPage = 1, 2, 16
	bucketFlag                         = 1 // marks an element that is a bucket
	noFreelist                         = math.MaxUint64
	metaLength                         = 64 // bytes in a meta page's payload, including its checksum
	bucketHeaderSize                   = 16

	// maxTreeDepth limits the number of buffers. No real tree is nearly this deep.
	maxTreeDepth = 32
	// maxHeadSize is how many bytes of a page are read at once. They hold the largest possible table of elements.
	maxHeadSize = pageHeaderSize + math.MaxUint16*pageElementSize
	// maxAllocSize is the size in bytes of the largest slice that bbolt can address.
	maxAllocSize = math.MaxInt32
)

var nativeEndian = binary.NativeEndian

// pageReader reads a database one page at a time, without locking it.
type pageReader struct {
	file      io.ReaderAt
	pageSize  uint64
	root, end uint64                   // IDs of the root bucket's page and of the first unallocated page
	freelist  uint64                   // ID of the page that lists the free pages, or noFreelist
	claimed   map[uint64]uint64        // one bit for each page that has been referred to
	buffers   [2 * maxTreeDepth][]byte // one per tree level, so that memory use does not grow with the file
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
			newest.freelist = nativeEndian.Uint64(meta[32:])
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
	p.claimed = map[uint64]uint64{}
	visitBucket := func(name, header []byte) error {
		bucket := string(name)
		if len(header) < bucketHeaderSize {
			return fmt.Errorf("the bucket %q has no header", bucket)
		}
		if !wanted(bucket) {
			return nil
		}

		t := &tree{bucket: bucket, visit: func(key, value []byte) error { return visit(bucket, key, value) }}
		if root := nativeEndian.Uint64(header); root != 0 {
			return p.walk(ctx, root, maxTreeDepth, t)
		}

		inline := header[bucketHeaderSize:] // A small bucket is stored in its parent's leaf.
		return t.visitLeaf(page{head: inline, size: uint64(len(inline))})
	}
	return p.walk(ctx, p.root, 0, &tree{flags: bucketFlag, visit: visitBucket})
}

// walk visits the pairs in and below a page, in order.
func (p *pageReader) walk(ctx context.Context, id uint64, depth int, t *tree) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	node, err := p.readPage(id, depth)
	if err != nil {
		return err
	}

	level := depth % maxTreeDepth
	leafCount, isLeaf := node.countElements(leafPage)
	if isLeaf && (leafCount > 0 || level == 0) { // Only the root of a tree can be empty.
		return t.visitLeaf(node)
	}
	count, isBranch := node.countElements(branchPage)
	if !isBranch || count == 0 || level == maxTreeDepth-1 {
		return fmt.Errorf("page %d is corrupt", id)
	}

	for i := range count {
		element, position := node.element(i)
		start := position + uint64(nativeEndian.Uint32(element))
		key, err := node.slice(start, uint64(nativeEndian.Uint32(element[4:])))
		if err != nil {
			return err
		}

		if err := t.advance(key, branchPage); err != nil {
			return err
		}
		if err := p.walk(ctx, nativeEndian.Uint64(element[8:]), depth+1, t); err != nil {
			return err
		}
	}
	return nil
}

// claim notes a reference to a page. No page is referred to twice, which also rules out cycles.
func (p *pageReader) claim(id uint64) error {
	bit := uint64(1) << (id % 64)
	if id < 2 || id >= p.end || p.claimed[id/64]&bit != 0 {
		return fmt.Errorf("invalid reference to page %d", id)
	}
	p.claimed[id/64] |= bit
	return nil
}

// readPage claims a page with its overflow pages, and reads their beginning.
func (p *pageReader) readPage(id uint64, depth int) (page, error) {
	if err := p.claim(id); err != nil {
		return page{}, err
	}
	first, err := p.read(id, 1, depth)
	if err != nil {
		return page{}, err
	}

	overflow := uint64(nativeEndian.Uint32(first.head[12:]))
	if nativeEndian.Uint64(first.head) != id || id+overflow >= p.end {
		return page{}, fmt.Errorf("page %d is corrupt", id)
	}
	if overflow == 0 {
		return first, nil
	}

	for i := range overflow {
		if err := p.claim(id + 1 + i); err != nil {
			return page{}, err
		}
	}
	return p.read(id, 1+overflow, depth)
}

func (p *pageReader) read(id, count uint64, depth int) (page, error) {
	offset, size := id*p.pageSize, count*p.pageSize
	length := min(size, maxHeadSize)
	if uint64(len(p.buffers[depth])) < length {
		p.buffers[depth] = make([]byte, length)
	}

	head := p.buffers[depth][:length]
	_, err := p.file.ReadAt(head, int64(offset))
	return page{head: head, size: size, file: p.file, offset: offset}, err
}

var errPageLayout = errors.New("a database page is corrupt")

// page is a page with its overflow pages. A leaf is as large as its values, and a damaged header can state any
// size, so only the head is kept in memory.
type page struct {
	head []byte
	size uint64 // in bytes

	file   io.ReaderAt // holds what follows the head
	offset uint64      // of the page in file
}

// slice returns length bytes of the page, beginning at start.
func (p page) slice(start, length uint64) ([]byte, error) {
	end := start + length
	if end > p.size || length > maxAllocSize {
		return nil, errPageLayout
	}
	if end <= uint64(len(p.head)) {
		return p.head[start:end], nil
	}

	content := make([]byte, length)
	_, err := p.file.ReadAt(content, int64(p.offset+start))
	return content, err
}

// countElements returns the number of elements in the page. ok is false unless it is a valid page of that kind.
func (p page) countElements(kind uint16) (count int, ok bool) {
	if len(p.head) < pageHeaderSize || nativeEndian.Uint16(p.head[8:]) != kind {
		return 0, false
	}
	count = int(nativeEndian.Uint16(p.head[10:]))
	return count, pageHeaderSize+count*pageElementSize <= len(p.head)
}

// element returns an element and its position in the page, to which its offsets are relative.
func (p page) element(i int) (element []byte, position uint64) {
	position = uint64(pageHeaderSize + i*pageElementSize)
	return p.head[position:], position
}

// tree is the state of a walk through one bucket.
type tree struct {
	bucket string
	flags  uint32 // what every element must have: etcd has only buckets at the top, and none below
	visit  func(key, value []byte) error

	lastKey  []byte
	lastKind uint16 // the kind of page that held lastKey
}

// advance checks that the keys ascend. Only the key of a branch may recur, as the first key below it.
func (t *tree) advance(key []byte, kind uint16) error {
	order := bytes.Compare(t.lastKey, key)
	if order > 0 || order == 0 && t.lastKind != branchPage {
		return fmt.Errorf("the keys in bucket %q are out of order", t.bucket)
	}
	t.lastKey, t.lastKind = append(t.lastKey[:0], key...), kind
	return nil
}

func (t *tree) visitLeaf(leaf page) error {
	count, ok := leaf.countElements(leafPage)
	if !ok {
		return errPageLayout
	}

	for i := range count {
		element, position := leaf.element(i)
		if nativeEndian.Uint32(element)&bucketFlag != t.flags {
			return errPageLayout
		}

		start := position + uint64(nativeEndian.Uint32(element[4:]))
		keySize, valueSize := uint64(nativeEndian.Uint32(element[8:])), uint64(nativeEndian.Uint32(element[12:]))
		pair, err := leaf.slice(start, keySize+valueSize)
		if err != nil {
			return err
		}

		if err := t.advance(pair[:keySize], leafPage); err != nil {
			return err
		}
		if err := t.visit(pair[:keySize], pair[keySize:]); err != nil {
			return err
		}
	}
	return nil
}
