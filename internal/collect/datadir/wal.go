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

// The write-ahead log of etcd, in member/wal below the data directory. Each
// record has a length of eight bytes, little endian, and a protobuf of type,
// checksum and data. The checksum covers the data of all records so far.
const (
	recordMetadata = 1 // member and cluster IDs
	recordEntry    = 2 // type, term and index of a raft entry
	recordState    = 3 // term and commit index
	recordChecksum = 4 // the checksum at the end of the previous file
	recordSnapshot = 5 // index and term of a snapshot
	maxRecord      = 64 << 20
	lengthBits     = 56 // the upper bits give the padding
	sectorSize     = 512
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errChecksum = errors.New("crc mismatch")
	// errTorn is what a crash leaves at the end of the log. etcd repairs it there.
	errTorn = errors.New("incomplete record")
)

// Log is what a member's write-ahead log holds, up to the first damage.
type Log struct {
	Member, Cluster cluster.ID // 0 if the log is missing, or damaged at its beginning
	Term            uint64
	// Commit is the last raft entry that the log records as committed. etcd does not sync the log if
	// only this index changes, so after a crash, later entries may have been acknowledged, too.
	Commit      uint64
	First, Last uint64 // raft indexes: where the oldest file begins, and the last entry
	// Writes are the entries that ask for a change, and that the database has not applied.
	Writes []Write
	// Members is the list that its entries result in, as far as it has all of them from the first one on.
	Members []cluster.ListedMember
	// Damage says why the log cannot be read to its end.
	Damage string
}

// wal is what has been read of a write-ahead log.
type wal struct {
	Log

	applied   uint64 // the last entry in the database
	checksum  uint32
	snapshots []raftSnapshot
	terms     []raftTerm
	floor     uint64 // Entries up to this one cannot be replayed.

	names []string
	file  int   // the index of the name that was read last
	end   int64 // the offset after its last intact record

	visit func(request []byte) // is called for each entry, unless it is nil
}

type raftSnapshot struct {
	term, index uint64
	record      []byte
}

func (s raftSnapshot) file() string { return fmt.Sprintf("%016x-%016x.snap", s.term, s.index) }

// intactIn reports whether a directory has the file of the snapshot, with the right checksum.
func (s raftSnapshot) intactIn(dir string) (bool, error) {
	text, err := os.ReadFile(filepath.Join(dir, s.file()))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	fields, data := numbers(text)
	return len(data) > 0 && uint32(fields[1]) == crc32.Checksum(data, castagnoli), nil
}

// logFiles returns the files of the log in a directory, oldest first.
func logFiles(dir string) (names []string, err error) {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}

	for _, file := range files {
		if strings.HasSuffix(file.Name(), ".wal") {
			names = append(names, filepath.Join(dir, file.Name()))
		}
	}
	return names, err
}

// readFiles reads the files of a log, oldest first, until it finds damage.
func (w *wal) readFiles(names []string) error {
	w.names = names
	for i, name := range names {
		var sequence, index uint64
		if _, err := fmt.Sscanf(filepath.Base(name), "%16x-%16x.wal", &sequence, &index); err != nil {
			continue // etcd also passes over other names
		}
		if i == 0 {
			w.First = index
		}

		f, err := os.Open(name)
		if err != nil {
			return err
		}
		w.file, w.end = i, 0
		err = w.read(bufio.NewReader(f))
		_ = f.Close()

		if _, unreadable := errors.AsType[*os.PathError](err); unreadable {
			return err
		}
		if err != nil && (i < len(names)-1 || !errors.Is(err, errTorn)) {
			w.Damage = fmt.Sprintf("member/wal/%s is damaged after raft entry %d (%v)", filepath.Base(name), w.Last, err)
			return nil
		}
	}
	return nil
}

// read reads one file of a log. Its unused rest is zeros.
func (w *wal) read(r io.Reader) error {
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
		if size > maxRecord {
			return fmt.Errorf("record too large: %d bytes", size)
		}

		record := make([]byte, size+padding)
		if _, err := io.ReadFull(r, record); err != nil {
			return tornAtEOF(err)
		}
		if err := w.apply(record[:size]); err != nil {
			if hasEmptySector(record, offset) {
				return errTorn
			}
			return err
		}
		offset += size + padding
		w.end = int64(offset)
	}
}

func tornAtEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errTorn
	}
	return err
}

// hasEmptySector reports whether a record at an offset has only zeros in one sector of
// the disk. That is how etcd tells an interrupted write from damage.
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
	fields, data := numbers(record)
	kind, checksum := fields[1], uint32(fields[2])
	if kind < recordMetadata || kind > recordSnapshot {
		return errors.New("unknown record type")
	}

	oldest := kind == recordChecksum && w.checksum == 0 // etcd has removed the files before
	if !oldest && checksum != crc32.Update(w.checksum, castagnoli, data) {
		return errChecksum
	}
	w.checksum = checksum

	switch kind {
	case recordMetadata:
		who, _ := numbers(data)
		w.Member, w.Cluster = cluster.ID(who[1]), cluster.ID(who[2])
	case recordEntry: // It replaces all entries from its index on.
		entry, request := numbers(data)
		w.noteEntry(entry[1], entry[2], entry[3], request)
		for len(w.Writes) > 0 && w.Writes[len(w.Writes)-1].Index >= w.Last {
			w.Writes = w.Writes[:len(w.Writes)-1]
		}
		if w.Last > w.applied {
			w.Writes = appendWrite(w.Writes, w.Last, entry[1], request)
		}
	case recordState:
		state, _ := numbers(data)
		w.Term, w.Commit = state[1], state[3]
	case recordSnapshot:
		at, _ := numbers(data)
		w.noteSnapshot(raftSnapshot{index: at[1], term: at[2], record: data})
	}
	return nil
}

// ignoresSnapFiles reports whether etcd of that version takes its snapshots from the log alone.
func ignoresSnapFiles(version string) bool { return cluster.VersionAtLeast(version, 3, 7, 0) }

// newestSnapshot returns the raft index from which etcd replays the log: that of the newest
// committed snapshot in it. Until etcd 3.6, that also needs an intact file in dir.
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

// numbers returns the first integer fields of a protobuf by field number, and its last bytes field.
func numbers(message []byte) (fields [4]uint64, data []byte) {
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
