package etcdlog

import (
	"bytes"
	"compress/bzip2"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// maxZstdWindowBytes limits the zstd decoder's memory, in bytes. Compression levels up to 19 need 8 MiB; --long and
// --ultra need more.
const maxZstdWindowBytes = 8 << 20

// unsupportedFormats lists formats that are detected only so that the error can explain how to convert them.
var unsupportedFormats = []struct {
	offset        int
	magic, advice string
}{
	{magic: "\xfd7zXZ\x00", advice: "xz is not supported: pipe the output of xz -dc into this command"},
	{magic: "\x04\x22\x4d\x18", advice: "lz4 is not supported: pipe the output of lz4 -dc into this command"},
	{magic: "PK\x03\x04", advice: "this is a zip archive: unpack it and pass the log files to this command"},
	{magic: "LPKSHHRH", advice: "this is a binary journal: pipe the output of journalctl --file into this command"},
	{offset: 257, magic: "ustar\x00", advice: "this is a tar archive: unpack it and pass the log files to this command"},
	{offset: 257, magic: "ustar  \x00", advice: "this is a tar archive: unpack it and pass the log files to this command"},
}

// decompress returns a reader for the decompressed contents of r. It detects the format from the magic bytes,
// because standard input has no file name. The caller must call release.
func decompress(r io.Reader) (text io.Reader, release func(), err error) {
	in, head, err := peek(r)
	release = func() {}

	switch {
	case err != nil:
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		r, err = gzip.NewReader(in)
	case bytes.HasPrefix(head, []byte("BZh")):
		r = bzip2.NewReader(in)
	case bytes.HasPrefix(head, []byte("\x28\xb5\x2f\xfd")), bytes.HasPrefix(head, []byte("\x50\x2a\x4d\x18")): // pzstd output starts with the second magic number.
		var z *zstd.Decoder
		z, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindowBytes))
		r, release = z, z.Close
	default:
		r = in
	}
	if err != nil {
		return nil, nil, err
	}

	in, head, err = peek(r)
	if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		err = errors.New("this file needs too much memory to decompress: pipe the output of zstd -dc --long=31 into this command")
	}
	for _, format := range unsupportedFormats {
		if bytes.HasPrefix(head[min(format.offset, len(head)):], []byte(format.magic)) {
			err = errors.New(format.advice)
		}
	}
	if err != nil {
		release()
		return nil, nil, err
	}
	return in, release, nil
}

// peek returns the first bytes of r, and a reader that still yields all of r. It fails only if nothing can be
// read. A later error is returned by that reader at the position where it occurred.
func peek(r io.Reader) (all io.Reader, head []byte, err error) {
	head = make([]byte, 512)
	n := 0
	for n < len(head) && err == nil {
		var more int
		more, err = r.Read(head[n:])
		n += more
	}
	head = head[:n]

	switch {
	case err == nil:
	case n == 0 && !errors.Is(err, io.EOF):
		return nil, nil, err
	default:
		r = errorReader{err}
	}
	return io.MultiReader(bytes.NewReader(head), r), head, nil
}

// errorReader is a reader that always returns err.
type errorReader struct{ err error }

// Read implements io.Reader.
func (f errorReader) Read([]byte) (int, error) { return 0, f.err }
