package datadir

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The format of etcd's write-ahead log, which is in member/wal under the data directory. Each record is an
// 8-byte little-endian length, followed by a protobuf message with a type, a checksum and the data. The
// checksum covers the data of all records so far.
const (
	recordMetadata = 1        // member and cluster IDs
	recordEntry    = 2        // type, term and index of a raft entry
	recordState    = 3        // term and commit index
	recordChecksum = 4        // the checksum at the end of the previous file
	recordSnapshot = 5        // index and term of a snapshot
	segmentSize    = 64 << 20 // bytes in a file, rounded up; a file grows if a record needs more
	lengthBits     = 56       // low bits of the length field that hold the length; the rest encode padding
	sectorSize     = 512

	typeTag, checksumTag, dataTag = 1 << 3, 2 << 3, 3<<3 | 2 // protobuf tags of the fields of a record
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errChecksum = errors.New("crc mismatch")
	// errTornWrite indicates a torn write, which a crash can leave at the end of the log. etcd repairs it only in
	// that position.
	errTornWrite = errors.New("incomplete record")
)

// Log summarises a member's write-ahead log, up to the first damaged record.
type Log struct {
	Member, Cluster cluster.ID // 0 if the log is missing, or damaged at its beginning
	Term            uint64
	// Commit is the last raft entry that the log records as committed. etcd does not sync the log if
	// only this index changes, so after a crash, later entries may have been acknowledged, too.
	Commit      uint64
	First, Last uint64 // raft indexes of the start of the oldest file and of the last entry
	// Writes are the entries that request a change and have not been applied to the database.
	Writes []Write
	// Members is the member list built from the log's configuration changes, up to the first gap in the log.
	Members []cluster.ListedMember
	// Damage explains why the log cannot be read to its end. It is "" if the log is intact.
	Damage string
}

// wal is the state of a write-ahead log reader.
type wal struct {
	Log

	applied     uint64 // the database's applied index
	checksum    uint32
	snapshots   []raftSnapshot
	terms       []raftTerm
	replayFloor uint64 // highest raft index whose entry cannot be replayed from this log
	lastMissing uint64 // highest raft index that the log skips between two entries
	releases    releaseTraces

	fileNames []string
	fileIndex int   // index in fileNames of the file that was read last
	endOffset int64 // offset after the last intact record in that file

	visit func(kind uint64, request []byte) // called for each entry; may be nil
}

type raftSnapshot struct {
	term, index uint64
	record      []byte
}

func (s raftSnapshot) file() string { return fmt.Sprintf("%016x-%016x.snap", s.term, s.index) }

// intactIn reports whether dir contains the snapshot's .snap file with a valid checksum.
func (s raftSnapshot) intactIn(dir string) (bool, error) {
	text, err := os.ReadFile(filepath.Join(dir, s.file()))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	fields, data := decodeFields(text)
	return len(data) > 0 && uint32(fields[1]) == crc32.Checksum(data, castagnoli), nil
}

// logFiles returns the files of the log in a directory, oldest first.
func logFiles(dir string) (names []string, err error) {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}

	for _, file := range files {
		if _, isLog := firstIndexOf(file.Name()); isLog {
			names = append(names, filepath.Join(dir, file.Name()))
		}
	}
	return names, err
}

// firstIndexOf returns the raft index in the name of a log file. etcd ignores files with other names.
func firstIndexOf(name string) (index uint64, isLog bool) {
	var sequence uint64
	_, err := fmt.Sscanf(name, "%16x-%16x.wal", &sequence, &index)
	return index, err == nil && strings.HasSuffix(name, ".wal")
}

// readFiles reads the files of a log, oldest first, until it finds damage.
func (w *wal) readFiles(names []string) error {
	w.fileNames = names
	for i, name := range names {
		if i == 0 {
			w.First, _ = firstIndexOf(filepath.Base(name))
		}

		info, err := os.Stat(name)
		if err != nil {
			return err
		}
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		w.fileIndex, w.endOffset = i, 0
		err = w.read(bufio.NewReader(f), max(segmentSize, uint64(info.Size())))
		_ = f.Close()

		if _, unreadable := errors.AsType[*os.PathError](err); unreadable {
			return err
		}
		if err != nil && (i < len(names)-1 || !errors.Is(err, errTornWrite)) {
			w.Damage = fmt.Sprintf("member/wal/%s is damaged after raft entry %d (%v)", filepath.Base(name), w.Last, err)
			return nil
		}
	}
	return nil
}

// read parses one log file. The unused space at the end of a file is filled with zeros. Only the file's size
// limits that of a record (decodeRecord in server/storage/wal).
func (w *wal) read(r io.Reader, maxRecordSize uint64) error {
	var length [8]byte
	for offset := uint64(0); ; {
		_, err := io.ReadFull(r, length[:])
		n := binary.LittleEndian.Uint64(length[:])
		if errors.Is(err, io.EOF) || err == nil && n == 0 {
			return nil
		}
		if err != nil {
			return tornAtEOF(err)
		}
		offset += uint64(len(length))

		size, padding := n&(1<<lengthBits-1), uint64(0)
		if n>>63 == 1 {
			padding = n >> lengthBits & 7
		}
		if size > maxRecordSize {
			return w.classifyOverlong(r, size, maxRecordSize)
		}

		err = w.readRecord(r, offset, size, padding)
		if errors.Is(err, errTornWrite) && !w.releases.dropsTornRecord(size) {
			return tooLarge(size)
		}
		if err != nil {
			return err
		}
		offset += size + padding
		w.endOffset = int64(offset)
	}
}

func (w *wal) readRecord(r io.Reader, offset, size, padding uint64) error {
	record := make([]byte, size+padding)
	if _, err := io.ReadFull(r, record); err != nil {
		return tornAtEOF(err)
	}

	err := w.apply(record[:size])
	if err != nil && hasEmptySector(record, offset) {
		return errTornWrite
	}
	return err
}

func tooLarge(size uint64) error { return fmt.Errorf("record too large: %d bytes", size) }

// classifyOverlong returns the error for a length that no record can have. rest is the file after that length.
//
// etcd cuts the log off there. That is harmless for garbage after the last record, but not if records follow.
func (w *wal) classifyOverlong(rest io.Reader, size, maxRecordSize uint64) error {
	if !w.releases.dropsOverlongRecord() {
		return tooLarge(size)
	}

	// Records are aligned to words, and begin with a length, the type and the checksum.
	var word [8]byte
	for afterLength := true; ; {
		if _, err := io.ReadFull(rest, word[:]); err != nil {
			return tornAtEOF(err)
		}
		if afterLength && word[0] == typeTag && word[1] <= recordSnapshot && word[2] == checksumTag {
			return tooLarge(size)
		}
		afterLength = binary.LittleEndian.Uint64(word[:])&(1<<lengthBits-1) <= maxRecordSize
	}
}

func tornAtEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errTornWrite
	}
	return err
}

// hasEmptySector reports whether the record at offset contains only zeros within any one disk sector. etcd
// uses the same test to distinguish a torn write from corruption.
func hasEmptySector(record []byte, offset uint64) bool {
	for len(record) > 0 {
		n := min(sectorSize-offset%sectorSize, uint64(len(record)))
		if slices.Max(record[:n]) == 0 {
			return true
		}
		record, offset = record[n:], offset+n
	}
	return false
}

// apply checks and processes one record.
func (w *wal) apply(record []byte) error {
	fields, data := decodeFields(record)
	kind, checksum := fields[1], uint32(fields[2])
	if kind < recordMetadata || kind > recordSnapshot {
		return errors.New("unknown record type")
	}

	oldest := kind == recordChecksum && w.checksum == 0 // first record of the oldest file; its checksum covers purged files and cannot be verified
	if !oldest && checksum != crc32.Update(w.checksum, castagnoli, data) {
		return errChecksum
	}
	w.checksum = checksum

	switch kind {
	case recordMetadata:
		who, _ := decodeFields(data)
		w.Member, w.Cluster = cluster.ID(who[1]), cluster.ID(who[2])
	case recordEntry: // An entry overwrites any entries at or after its index.
		entry, request := decodeFields(data)
		w.trackEntry(entry[1], entry[2], entry[3], request)
		for len(w.Writes) > 0 && w.Writes[len(w.Writes)-1].Index >= w.Last {
			w.Writes = w.Writes[:len(w.Writes)-1]
		}
		if w.Last > w.applied {
			w.Writes = appendWrite(w.Writes, w.Last, entry[1], request)
		}
	case recordState:
		state, _ := decodeFields(data)
		w.Term, w.Commit = state[1], state[3]
	case recordSnapshot:
		at, _ := decodeFields(data)
		w.trackSnapshot(raftSnapshot{index: at[1], term: at[2], record: data})
	}
	return nil
}

// ignoresSnapFiles reports whether this etcd version finds its snapshots in the log alone, without .snap files.
func ignoresSnapFiles(version string) bool { return cluster.VersionAtLeast(version, 3, 7, 0) }

// newestSnapshot returns the index of the newest committed snapshot in the log, from which etcd starts
// replaying. Up to etcd 3.6, the snapshot must also have an intact .snap file in dir.
func (w *wal) newestSnapshot(dir, version string) (uint64, error) {
	for _, s := range slices.Backward(w.snapshots) {
		if s.index > w.Commit {
			continue
		}
		if ignoresSnapFiles(version) {
			return s.index, nil
		}

		if intact, err := s.intactIn(dir); intact || err != nil {
			return s.index, err
		}
	}
	return 0, nil
}

// decodeFields decodes a protobuf message. It returns the integer fields 1 to 3, indexed by field number, and the
// last bytes field.
func decodeFields(message []byte) (fields [4]uint64, data []byte) {
	for f := range wire.Fields(message) {
		switch {
		case f.Bytes != nil:
			data = f.Bytes
		case int(f.Number) < len(fields):
			fields[f.Number] = f.Integer
		}
	}
	return fields, data
}
