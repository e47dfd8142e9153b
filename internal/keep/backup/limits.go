package backup

import (
	"errors"
	"fmt"
	"io"
)

const (
	// maxSearchBytes is how many bytes of an archive are searched for the start of the database. It is large
	// enough to get past the WAL in an archived data directory, which has up to six files of 64 MiB each.
	maxSearchBytes = 512 << 20
	// baseUnpackLimit is the number of bytes that may be unpacked from all layers of a file together. For
	// reading the database, the limit grows by maxUnpackRatio bytes for each byte of the file. The size that
	// a database declares cannot serve as a limit, because it is untrusted input.
	baseUnpackLimit = 2 << 30
	maxUnpackRatio  = 10_000
)

var (
	errTooLong     = errors.New("the file is damaged: its content is longer than expected")
	errSearchLimit = fmt.Errorf("%w in its first %d MiB (archives are not searched any further): unpack it first",
		ErrNoDatabase, maxSearchBytes>>20)
	errUnpackedLimit = fmt.Errorf("the unpacked data exceeds the size limit (%d GiB, "+
		"plus an allowance for the database of %d times the packed size): if you trust the file, unpack it first", baseUnpackLimit>>30, maxUnpackRatio)
)

// unpackLimits holds the unpacking limits for a whole file. They are shared by all its layers, because separate
// limits for each archive would multiply when archives are nested.
type unpackLimits struct {
	unpacked  byteBudget
	searchErr error // why the search of an archive was abandoned, or nil
}

func newLimits() *unpackLimits {
	return &unpackLimits{unpacked: byteBudget{left: baseUnpackLimit, exceededErr: errUnpackedLimit}}
}

// byteBudget is a budget of bytes that is shared by several readers.
type byteBudget struct {
	left        int64 // negative once it is exceeded
	exceededErr error
}

func (a *byteBudget) err() error {
	if a.left < 0 {
		return a.exceededErr
	}
	return nil
}

// limit returns a reader that fails when the budget is exceeded, unlike io.LimitedReader, which reports the
// end of the file.
func (a *byteBudget) limit(r io.Reader) io.Reader { return limitedReader{from: r, byteBudget: a} }

type limitedReader struct {
	*byteBudget

	from io.Reader
}

func (l limitedReader) Read(p []byte) (int, error) {
	if err := l.err(); err != nil {
		return 0, err
	}

	n, err := l.from.Read(p)
	l.left -= int64(n)
	if l.left < 0 {
		return 0, l.exceededErr
	}
	return n, err
}
