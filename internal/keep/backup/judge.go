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

// A verdict is the decision on whether a file is a backup. Both notes are zero for a readable backup.
type verdict struct {
	exclusionNote Note // why the file does not count as a backup
	readErrorNote Note // why its content is unknown

	identity
	canPeek bool // it has no record, and its revision can be read without downloading all of it
}

func (v verdict) backup() bool { return v.exclusionNote.Reason == "" }

func exclude(f File, reason Reason, text string) verdict {
	return verdict{exclusionNote: Note{File: f.Name, Reason: reason, Text: text}}
}

// classifyByName classifies a file without opening it. obvious is false if the file must be opened to decide.
func classifyByName(backend Backend, f File) (v verdict, obvious bool) {
	switch {
	case strings.HasSuffix(f.Name, RecordSuffix):
		return exclude(f, NoBackup, "it is named like a backup record, but has no matching backup"), true
	case strings.Contains("/"+f.Name, "/."):
		return exclude(f, NotSearched, "it is hidden"), true
	case isLiveSQLite(backend, f.Name):
		return exclude(f, NoBackup, "it belongs to an SQLite database"), true
	case f.Size == 0:
		return exclude(f, Incomplete, "it is empty"), true
	}
	return verdict{}, false
}

// classifyContent decides whether a file is a backup by reading its beginning and its end. An error means that
// reading failed, not that the file is invalid.
func classifyContent(ctx context.Context, backend Backend, f File) (verdict, error) {
	if hasTemporaryName(f.Name) {
		return exclude(f, Incomplete, "it has a temporary name, which marks a file that is still being written"), nil
	}
	c, err := backend.Open(ctx, f.Name)
	if err != nil {
		return verdict{}, err
	}
	defer func() { _ = c.Close() }()

	r := &errorTrackingReader{ReaderAt: c}
	d, err := FindDatabase(r, f.Size)
	if err != nil {
		v := classifyWithoutDatabase(f, r, err)
		if v.backup() {
			v.head, v.headRead = sealedHead(r, f.Size), true
		}
		return v, r.err
	}
	defer d.Close()

	_, local := c.(*os.File)
	if !d.isComplete(r, f.Size, local) {
		return exclude(f, Incomplete, "it is truncated: either it is still being written or the disk was full"), r.err
	}

	isPlainSnapshot := len(d.Packing) == 0 && f.Size%sectorSize == HashSize
	v := verdict{canPeek: isPlainSnapshot || (local && len(d.Packing) > 0)}
	v.head, v.headRead = hashOf(io.LimitReader(d, firstPagesSize)), true
	return v, r.err
}

// classifyWithoutDatabase classifies a file in which no database was found. A file that can only be read with a
// key or another program counts as a backup, unless there is evidence to the contrary.
func classifyWithoutDatabase(f File, content io.ReaderAt, why error) verdict {
	form := "encrypted, or packed in a format that etcd-monitor does not recognise"
	sealed, isSealed := errors.AsType[*SealedError](why)
	switch {
	case isSealed:
		form = sealed.Form
	case !errors.Is(why, ErrNoDatabase):
		return exclude(f, Incomplete, "it is damaged or truncated: "+why.Error())
	case !hasSealedExtension(f.Name) || looksUnencrypted(content):
		return exclude(f, NoBackup, why.Error())
	}

	if against := notBackupReason(f); against != "" {
		return exclude(f, NoBackup, "it is "+form+", and "+against)
	}
	return verdict{readErrorNote: Note{File: f.Name, Reason: Sealed, Text: "it is " + form + ", and counts as a backup although its content is unknown"}}
}

// looksUnencrypted reports whether a file is evidently not encrypted: it starts with a known format or with plain
// text, such as the error message of the command that should have written the backup.
func looksUnencrypted(content io.ReaderAt) bool {
	head := make([]byte, sectorSize)
	n, _ := content.ReadAt(head, 0) // a short file fills only part of head
	head = head[:n]

	text := !slices.ContainsFunc(head, func(c byte) bool { return c > '~' || c < '\t' })
	return detectFormat(head) != nil || text && slices.Contains(head, ' ')
}

// classifyUnreadable classifies an unreadable file by its name and size.
func classifyUnreadable(f File, err error) verdict {
	v := verdict{readErrorNote: unreadNote(f.Name, err)}
	switch against := notBackupReason(f); {
	case looksLikeBackup(f) && v.readErrorNote.Reason != Failed:
	case against != "":
		v.exclusionNote = Note{File: f.Name, Reason: NoBackup, Text: "it cannot be read, and " + against}
	default:
		v.exclusionNote = Note{File: f.Name, Reason: Unreadable, Text: err.Error()}
	}
	return v
}

// errorTrackingReader records the first read error, so that an I/O failure is not mistaken for a damaged file.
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

// isComplete reports whether the file is complete. A file is truncated if it is still being written or the disk
// was full. Archives are only checked up to the start of the database.
func (d *Database) isComplete(c io.ReaderAt, size int64, local bool) bool {
	if len(d.Packing) == 0 {
		return size >= d.Size
	}
	switch d.Packing[0].Form {
	case "gzip":
		return len(d.Packing) > 1 || d.gzipComplete(c, size)
	case "zstd":
		return !local || zstdComplete(c, size) // skipped in object stores: uploads are atomic, and each read is billed
	}
	return true
}

// gzipComplete reports whether a gzip file ends with a plausible trailer, which holds the uncompressed size
// modulo 4 GiB (RFC 1952). In a multi-member file, such as bgzip writes, the trailer covers only the last
// member. Such files are recognised by their extra fields and accepted.
func (d *Database) gzipComplete(c io.ReaderAt, size int64) bool {
	end := make([]byte, 4)
	if _, err := c.ReadAt(end, size-4); err != nil {
		return false
	}
	z, err := gzip.NewReader(io.NewSectionReader(c, 0, size))
	return err == nil && (len(z.Extra) > 0 || binary.LittleEndian.Uint32(end)-uint32(d.Size) <= maxUnusedBytes)
}

// zstdComplete reports whether a zstd file is complete, by following the sizes in the block headers to the
// end of the file (RFC 8878, 3.1.1).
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
			if b>>1&3 == 1 { // an RLE block stores a single byte
				at += 1 - int64(b>>3)
			}
		}

		if h.HasCheckSum {
			at += 4
		}
	}
	return at == size
}
