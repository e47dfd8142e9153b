package census

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"math"
	"slices"
)

// The bbolt file format, which uses the machine's byte order. Pages 0 and 1 are meta pages, and the one with
// the higher transaction ID reflects the last commit. Each bucket is a tree of pages. Pages that no tree
// refers to are free, but keep their old contents.
//
// We parse the file directly because bbolt maps it into memory and reads one page at a time in revision
// order, which takes minutes for a large file that is not cached.
const (
	boltMagic      = 0xED0CDAED
	noFreelist     = math.MaxUint64
	pageHeaderSize = 16 // page ID (8 bytes), type (2), element count (2), overflow page count (4)
	elementSize    = 16
	branchPage     = 1
	leafPage       = 2
	bucketFlag     = 1 // marks an element that is a bucket
	// maxTreeDepth limits the depth of a tree. Real trees are much shallower, because each branch page has dozens
	// of children.
	maxTreeDepth = 32
	// readBufferSize is the size of each read in bytes, unless a single page is larger.
	readBufferSize = 4 << 20
)

var errDamaged = errors.New("the database is damaged")

// database is an open bbolt file.
type database struct {
	file      io.ReaderAt
	pageSize  int64
	pageCount int64 // total page count, including free pages
	usedPages int64 // pages used by the trees read so far
	root      uint64
	// window caches the most recent read, which started at windowOffset in the file.
	window       []byte
	windowOffset int64
}

// openDatabase opens a database in a file of size bytes.
func openDatabase(file io.ReaderAt, size int64) (*database, error) {
	d := &database{file: file, usedPages: 2}
	head := make([]byte, 80)
	if _, err := file.ReadAt(head, 0); err != nil {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	d.pageSize = int64(binary.NativeEndian.Uint32(head[24:]))
	if d.pageSize < 512 || d.pageSize > 1<<20 {
		return nil, errDamaged
	}

	latest, freelist := uint64(0), uint64(noFreelist)
	for _, at := range []int64{0, d.pageSize} {
		if _, err := file.ReadAt(head, at); err != nil {
			return nil, fmt.Errorf("%w: %w", errDamaged, err)
		}
		sum := fnv.New64a()
		_, _ = sum.Write(head[16:72])
		transaction := binary.NativeEndian.Uint64(head[64:])
		valid := binary.NativeEndian.Uint32(head[16:]) == boltMagic && sum.Sum64() == binary.NativeEndian.Uint64(head[72:])
		if !valid || (d.pageCount > 0 && transaction < latest) {
			continue
		}
		latest, d.root, freelist = transaction, binary.NativeEndian.Uint64(head[32:]), binary.NativeEndian.Uint64(head[48:])
		d.pageCount = int64(binary.NativeEndian.Uint64(head[56:]))
	}
	if d.pageCount < 2 || d.pageCount > size/d.pageSize {
		return nil, fmt.Errorf("%w: its header lists %d pages of %d bytes, but the file has only %d bytes", errDamaged, d.pageCount, d.pageSize, size)
	}

	if freelist != noFreelist { // etcd members do not persist a freelist
		page, err := d.page(freelist)
		if err != nil {
			return nil, err
		}
		d.usedPages += int64(len(page)) / d.pageSize
	}
	return d, nil
}

// page returns a page together with its overflow pages. The result is valid only until the next call.
func (d *database) page(number uint64) ([]byte, error) {
	if number < 2 || number >= uint64(d.pageCount) {
		return nil, fmt.Errorf("%w: it refers to page %d, which is not a valid data page (the database has %d pages)", errDamaged, number, d.pageCount)
	}
	page, err := d.read(int64(number)*d.pageSize, d.pageSize)
	if err != nil {
		return nil, err
	}
	spans := 1 + int64(binary.NativeEndian.Uint32(page[12:]))
	if binary.NativeEndian.Uint64(page) != number || spans > d.pageCount-int64(number) {
		return nil, fmt.Errorf("%w at page %d", errDamaged, number)
	}
	if spans == 1 {
		return page, nil
	}
	return d.read(int64(number)*d.pageSize, spans*d.pageSize)
}

func (d *database) read(at, size int64) ([]byte, error) {
	if at < d.windowOffset || at+size > d.windowOffset+int64(len(d.window)) {
		if int64(cap(d.window)) < size {
			d.window = make([]byte, max(size, readBufferSize))
		}
		n, err := d.file.ReadAt(d.window[:cap(d.window)], at)
		d.windowOffset, d.window = at, d.window[:n]
		if int64(n) < size {
			return nil, fmt.Errorf("%w: %w", errDamaged, err)
		}
	}
	return d.window[at-d.windowOffset:][:size], nil
}

// buckets returns the buckets by name.
func (d *database) buckets() (map[string]bucket, error) {
	found := map[string]bucket{}
	err := d.forEachElement(bucket{root: d.root}, func(flags uint32, name, value []byte) error {
		if flags&bucketFlag == 0 || len(value) < pageHeaderSize {
			return errDamaged
		}
		b := bucket{root: binary.NativeEndian.Uint64(value)}
		if b.root == 0 {
			b.inline = slices.Clone(value[pageHeaderSize:]) // skip the root page ID and the sequence number
		}
		found[string(name)] = b
		return nil
	})
	return found, err
}

// bucket is a bbolt bucket: either the root of a tree of pages, or a small page stored inline in its parent.
type bucket struct {
	root   uint64
	inline []byte
}

// forEachElement calls visit for every element of a bucket, in file order. The slices are valid only during the call.
func (d *database) forEachElement(b bucket, visit func(flags uint32, key, value []byte) error) error {
	if b.inline != nil {
		return visitElements(b.inline, visit)
	}
	var leaves []uint64
	if err := d.collectLeaves(b.root, 0, &leaves); err != nil {
		return err
	}
	slices.Sort(leaves)
	for i, number := range leaves {
		if i > 0 && number == leaves[i-1] {
			return fmt.Errorf("%w: page %d is used twice", errDamaged, number)
		}
		page, err := d.page(number)
		if err != nil {
			return err
		}
		d.usedPages += int64(len(page)) / d.pageSize
		if err := visitElements(page, visit); err != nil {
			return fmt.Errorf("page %d: %w", number, err)
		}
	}
	return nil
}

// collectLeaves appends the IDs of a tree's leaf pages. All leaves are at the same depth, so only the first leaf
// under each branch page has to be read.
func (d *database) collectLeaves(number uint64, depth int, to *[]uint64) error {
	page, err := d.page(number)
	if err != nil {
		return err
	}
	if binary.NativeEndian.Uint16(page[8:]) != branchPage {
		*to = append(*to, number)
		return nil
	}

	d.usedPages += int64(len(page)) / d.pageSize
	count := int(binary.NativeEndian.Uint16(page[10:]))
	if depth > maxTreeDepth || count == 0 || pageHeaderSize+count*elementSize > len(page) || int64(len(*to)+count) > d.pageCount {
		return fmt.Errorf("%w at page %d", errDamaged, number)
	}
	children := make([]uint64, count)
	for i := range children {
		children[i] = binary.NativeEndian.Uint64(page[pageHeaderSize+i*elementSize+8:])
	}

	if err := d.collectLeaves(children[0], depth+1, to); err != nil {
		return err
	}
	if (*to)[len(*to)-1] == children[0] {
		*to = append(*to, children[1:]...)
		return nil
	}
	for _, child := range children[1:] {
		if err := d.collectLeaves(child, depth+1, to); err != nil {
			return err
		}
	}
	return nil
}

// visitElements calls visit with every element of a page.
func visitElements(page []byte, visit func(flags uint32, key, value []byte) error) error {
	if len(page) < pageHeaderSize || binary.NativeEndian.Uint16(page[8:]) != leafPage {
		return errDamaged
	}
	for i := range int(binary.NativeEndian.Uint16(page[10:])) {
		at := pageHeaderSize + i*elementSize
		if at+elementSize > len(page) {
			return errDamaged
		}
		number := func(field int) uint64 { return uint64(binary.NativeEndian.Uint32(page[at+4*field:])) }
		key := uint64(at) + number(1)
		value := key + number(2)
		end := value + number(3)
		if end > uint64(len(page)) {
			return errDamaged
		}
		if err := visit(uint32(number(0)), page[key:value], page[value:end]); err != nil {
			return err
		}
	}
	return nil
}
