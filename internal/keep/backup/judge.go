package backup

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// A verdict says whether a file is a backup. The notes are zero if they do not apply.
type verdict struct {
	leftOut Note // why it is none
	unread  Note // why its content is unknown
}

func (v verdict) backup() bool { return v.leftOut.Reason == "" }

func leftOut(f File, reason Reason, text string) verdict {
	return verdict{leftOut: Note{File: f.Name, Reason: reason, Text: text}}
}

// judgeByName returns the verdict on a file that need not be opened.
func judgeByName(f File) (v verdict, obvious bool) {
	switch {
	case strings.HasSuffix(f.Name, RecordSuffix):
		return leftOut(f, NoBackup, "it is named like a backup record, but has no matching backup"), true
	case strings.Contains("/"+f.Name, "/."):
		return leftOut(f, NotSearched, "it is hidden"), true
	case f.Size == 0:
		return leftOut(f, Incomplete, "it is empty"), true
	}
	return verdict{}, false
}

// judgeContent says whether a file is a backup, as far as its beginning and its end show it.
// The error is one of reading, and says nothing about the file.
func judgeContent(ctx context.Context, backend Backend, f File) (verdict, error) {
	if temporary(f.Name) {
		return leftOut(f, Incomplete, "it has a temporary name, which marks a file that is still being written"), nil
	}
	c, err := backend.Open(ctx, f.Name)
	if err != nil {
		return verdict{}, err
	}
	defer func() { _ = c.Close() }()

	r := &errorTrackingReader{ReaderAt: c}
	d, err := FindDatabase(r, f.Size)
	if err != nil {
		return judgeWithoutDatabase(f, r, err), r.err
	}
	defer d.Close()

	if _, local := c.(*os.File); !d.complete(r, f.Size, local) {
		return leftOut(f, Incomplete, "it is truncated: either it is still being written or the disk was full"), r.err
	}
	return verdict{}, r.err
}

// judgeWithoutDatabase judges a file in which no database was found. One that needs a key or
// another program counts unless something shows that it is no backup.
func judgeWithoutDatabase(f File, content io.ReaderAt, why error) verdict {
	form := "encrypted, or packed in a format that etcd-monitor does not recognise"
	sealed, isSealed := errors.AsType[*SealedError](why)
	switch {
	case isSealed:
		form = sealed.Form
	case !errors.Is(why, ErrNoDatabase):
		return leftOut(f, Incomplete, "it is damaged or truncated: "+why.Error())
	case !sealedByName(f.Name) || recognisable(content):
		return leftOut(f, NoBackup, why.Error())
	}

	if against := notBackupReason(f); against != "" {
		return leftOut(f, NoBackup, "it is "+form+", and "+against)
	}
	return verdict{unread: Note{File: f.Name, Reason: Sealed, Text: "it is " + form + ", and counts as a backup although its content is unknown"}}
}

// recognisable reports whether a file begins with something that is not encrypted: a form that
// we can unpack, or words such as the error of the command that should have written it.
func recognisable(content io.ReaderAt) bool {
	head := make([]byte, sector)
	n, _ := content.ReadAt(head, 0) // it is shorter at the end of the file
	head = head[:n]

	text := !slices.ContainsFunc(head, func(c byte) bool { return c > '~' || c < '\t' })
	return formOf(head) != nil || text && slices.Contains(head, ' ')
}

// judgeUnread judges a file that could not be read by its name and size.
func judgeUnread(f File, err error) verdict {
	v := verdict{unread: unreadNote(f.Name, err)}
	switch against := notBackupReason(f); {
	case likeBackup(f) && v.unread.Reason != Failed:
	case against != "":
		v.leftOut = Note{File: f.Name, Reason: NoBackup, Text: "it cannot be read, and " + against}
	default:
		v.leftOut = Note{File: f.Name, Reason: Unreadable, Text: err.Error()}
	}
	return v
}

// errorTrackingReader remembers the first error of reading, which says nothing about the file.
type errorTrackingReader struct {
	io.ReaderAt

	err error
}

func (n *errorTrackingReader) ReadAt(p []byte, at int64) (int, error) {
	count, err := n.ReaderAt.ReadAt(p, at)
	if err != nil && !errors.Is(err, io.EOF) {
		n.err = cmp.Or(n.err, err)
	}
	return count, err
}

// complete reports whether the file does not end too early, because it is still being
// written or its disk was full. Archives were read to where the database begins.
func (d *Database) complete(c io.ReaderAt, size int64, local bool) bool {
	if len(d.Packing) == 0 {
		return size >= d.Size
	}
	switch d.Packing[0].Form {
	case "gzip":
		return len(d.Packing) > 1 || d.gzipComplete(c, size)
	case "zstd":
		return !local || zstdComplete(c, size) // an object store never has half a file, and charges for each read
	}
	return true
}

// gzipComplete reports whether a gzip file has its end, which is the size of its content,
// modulo 4 GiB (RFC 1952). In
// files of several parts, as bgzip writes them, that is only the last one; their parts
// have extra fields.
func (d *Database) gzipComplete(c io.ReaderAt, size int64) bool {
	end := make([]byte, 4)
	if _, err := c.ReadAt(end, size-4); err != nil {
		return false
	}
	z, err := gzip.NewReader(io.NewSectionReader(c, 0, size))
	return err == nil && (len(z.Extra) > 0 || binary.LittleEndian.Uint32(end)-uint32(d.Size) <= maxUnused)
}

// zstdComplete follows the sizes in a zstd file from block to block (RFC 8878, 3.1.1).
func zstdComplete(c io.ReaderAt, size int64) bool {
	at := int64(0)
	for at < size {
		head := make([]byte, min(zstd.HeaderMaxSize, size-at))
		var h zstd.Header
		if _, err := c.ReadAt(head, at); err != nil || h.Decode(head) != nil {
			return false
		}

		at += int64(h.HeaderSize)
		if h.Skippable {
			at += int64(h.SkippableSize)
			continue
		}

		for last := false; !last; {
			block := make([]byte, 4)
			if _, err := c.ReadAt(block[:3], at); err != nil {
				return false
			}

			b := binary.LittleEndian.Uint32(block)
			last = b&1 == 1
			at += 3 + int64(b>>3)
			if b>>1&3 == 1 { // one byte, repeated
				at += 1 - int64(b>>3)
			}
		}

		if h.HasCheckSum {
			at += 4
		}
	}
	return at == size
}
