package datadir

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
)

// ErrDamaged means that the pages of a database do not form valid trees.
var ErrDamaged = errors.New("the database is damaged")

// CheckPages reads every page in use, without locking the file. Its error wraps [ErrDamaged] if the content is at fault.
//
// Call it before giving a file to bbolt, which trusts the pages. It follows a cycle until memory runs out,
// and panics in goroutines of its own, where no caller can recover.
func CheckPages(ctx context.Context, file string) error {
	err := checkPages(ctx, file)
	if err == nil || IsSystemError(err) || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

func checkPages(ctx context.Context, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()

	info, err := f.Stat()
	if err != nil {
		return err
	}
	p, err := openPages(f, info.Size())
	if err != nil {
		return err
	}

	all := func(string) bool { return true }
	if err := p.forEachPair(ctx, all, func(string, []byte, []byte) error { return nil }); err != nil {
		return err
	}
	return p.checkFreelist()
}

// checkFreelist checks the stored list of free pages, if there is one. All trees must have been read.
func (p *pageReader) checkFreelist() error {
	if p.freelist == noFreelist {
		return nil
	}
	list, err := p.readPage(p.freelist, 0)
	if err != nil {
		return err
	}

	count, start := uint64(nativeEndian.Uint16(list.head[10:])), uint64(pageHeaderSize)
	if count == math.MaxUint16 { // A count that does not fit into the header precedes the list.
		count, start = nativeEndian.Uint64(list.head[start:]), start+8
	}
	if nativeEndian.Uint16(list.head[8:]) != freelistPage || count > p.end {
		return fmt.Errorf("page %d is corrupt", p.freelist)
	}
	ids, err := list.slice(start, 8*count)
	if err != nil {
		return err
	}

	for i := range count {
		if err := p.claim(nativeEndian.Uint64(ids[8*i:])); err != nil {
			return err
		}
	}
	return nil
}
