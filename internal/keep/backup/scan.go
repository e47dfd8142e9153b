package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// State summarizes the backups of a cluster.
type State struct {
	Count       int
	Last        time.Time // when the newest backup was taken; zero if there is none
	Size        int64     // size of the newest backup, in bytes
	CountProven int       // backups whose test restore is known to have succeeded
	Proven      time.Time // when the newest tested backup was taken; zero if there is none
	All         []Found   // sorted by name
	// NewerCopies has the times of the files that seem newer than Last, but only repeat the content of an older one.
	NewerCopies []time.Time

	LeftOut []Note // files that do not count as backups, sorted by name
	Unread  []Note // files whose content or record is unknown, even if they count as backups
	Hazards []Hazard
	// MountErr is set if the location's volume is not mounted, so that these files are on the disk underneath.
	MountErr error
}

// ProofKnown reports whether the test status is known: either a backup has passed a test restore, or all
// records could be read.
func (s *State) ProofKnown() bool {
	return s.CountProven > 0 || !slices.ContainsFunc(s.Unread, func(n Note) bool { return n.Reason == NoRecord })
}

// Found is a backup that a scan found in a backend.
type Found struct {
	Name   string // file name
	Record Record // only TakenAt and Size are set if there is no record file

	peeked int64 // the revision that was read from the file, or 0
}

// revision returns the last revision in the backup, or 0 if it is unknown.
func (f Found) revision() int64 { return cmp.Or(f.Record.Revision, f.peeked) }

// Finder finds backups. It caches the result for each file until the file's size or time changes. The zero
// value is ready to use. A Finder is not safe for concurrent use.
type Finder struct {
	cache    map[string]cacheEntry
	origins  map[string]*origin // by each of the content keys of their files
	unpackMu sync.Mutex         // held while a file's content is examined
}

// maxConcurrentReads is how many records are read in parallel, because each request to an object store is slow.
const maxConcurrentReads = 16

// deniedRetryInterval is how long to wait before retrying an object that was denied or archived, because object stores
// charge for each request.
const deniedRetryInterval = time.Hour

// A cacheEntry holds the results of earlier scans for a file.
type cacheEntry struct {
	verdict

	file      File
	firstSeen time.Time // when the file was first listed
	lastRead  time.Time // when it was last read
	tailOnly  bool      // only the ends were read, for comparison with the record
	ends      fileEnds

	unpacked      bool   // the whole file was unpacked; see inheritRecords
	contentSHA256 string // SHA-256 of the database in it; "" if unknown
}

// A scanResult is what one scan found out about a file.
type scanResult struct {
	cacheEntry

	record      Record
	recordErr   error // why its record could not be read
	identityErr error // why it could not be compared with the other files
}

// isUnexamined reports whether the scan failed before it reached the file, or the file is gone.
func (s scanResult) isUnexamined() bool { return s.firstSeen.IsZero() }

// datedRecord returns the record, without a time in the future that would hide that backups have stopped.
func (s scanResult) datedRecord() Record {
	r := s.record
	if r.IsFuture(time.Now()) {
		r.TakenAt = earlier(s.file.Time, s.firstSeen)
	}
	return r
}

// Scan finds the backups of a cluster in a backend. A file counts if it contains an etcd database (possibly
// compressed or in an archive), if it has a record, or if it is unreadable but looks like a backup. If Scan
// finds nothing but could have missed backups, it returns an error rather than an empty state.
func (f *Finder) Scan(ctx context.Context, backend Backend, of Owner) (State, error) {
	files, skipped, err := listFiles(ctx, backend)
	if err != nil {
		return State{}, err
	}

	findings, err := f.examineAll(ctx, backend, files)
	if err == nil {
		deadline := time.Now().Add(unpackingBudget)
		if d, local := backend.(Directory); local { // an object store charges for each download
			d.inheritRecords(ctx, intactBackups(findings), deadline)
		}
		err = f.identify(ctx, backend, intactBackups(findings), deadline)
	}
	f.updateCache(findings)
	if err != nil {
		return State{}, err
	}

	copies := f.dateCopies(intactBackups(findings), of)
	s := summarize(findings, skipped, of)
	for _, found := range s.All {
		if written := copies[found.Name]; written.After(s.Last) {
			s.NewerCopies = append(s.NewerCopies, written)
		}
	}
	s.Hazards = Hazards(ctx, backend, files)
	if d, local := backend.(Directory); local {
		s.MountErr = CheckMounted(d.root)
	}
	if i := slices.IndexFunc(s.LeftOut, func(n Note) bool { return n.Reason == Unreadable }); s.Count == 0 && i >= 0 {
		return State{}, fmt.Errorf("no backup was found, but some paths could not be read and may contain backups: %s", s.LeftOut[i].Text)
	}
	return s, ctx.Err()
}

// listFiles lists the files of a backend. For a directory, it also returns the paths that were skipped.
func listFiles(ctx context.Context, backend Backend) (files []File, skipped []Note, err error) {
	if d, local := backend.(Directory); local {
		return d.walk(ctx)
	}
	files, err = backend.List(ctx)
	return files, nil, err
}

// examineAll returns a finding for each file, except for the records of other files. After an error, the
// findings for unexamined files are zero.
func (f *Finder) examineAll(ctx context.Context, backend Backend, files []File) ([]scanResult, error) {
	listed, originals := map[string]bool{}, map[string]bool{}
	for _, file := range files {
		listed[file.Name] = true
		for _, name := range originalNames(file.Name) {
			originals[name] = true
		}
	}
	files = slices.DeleteFunc(slices.Clone(files), func(file File) bool {
		name, isRecord := DescribedBackup(file.Name)
		return isRecord && (listed[name] || originals[name] || file.Name != besideLocation(backend, name).name)
	})

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	findings := make([]scanResult, len(files))
	var all sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentReads)
	for i, file := range files {
		slots <- struct{}{}
		all.Go(func() {
			var err error
			if findings[i], err = f.examine(ctx, backend, file, recordLocations(backend, file.Name, listed)); err != nil {
				cancel(err)
			}
			<-slots
		})
	}

	all.Wait()
	return findings, context.Cause(ctx)
}

// recordLocations returns the possible locations of a backup's record. An object store charges for each request, so
// only locations that appear in its listing are returned.
func recordLocations(backend Backend, name string, listed map[string]bool) []location {
	all := locations(backend, name)
	if isOnDisk(backend) {
		return all
	}
	return slices.DeleteFunc(all, func(l location) bool { return !listed[l.name] })
}

// examine classifies a file and reads its record. It returns an error only if the backend has stopped
// responding, because one unreadable file must not prevent the others from being counted.
func (f *Finder) examine(ctx context.Context, backend Backend, file File, records []location) (scanResult, error) {
	if v, obvious := classifyByName(backend, file); obvious {
		return scanResult{verdict: v, file: file, firstSeen: time.Now()}, nil
	}

	r, _, recordErr := readFirst(ctx, records)
	if IsUnreachable(ctx, recordErr) {
		return scanResult{}, recordErr
	}
	if recordErr == nil {
		j, err := f.entryWithTail(ctx, backend, file, r)
		if err != nil {
			return scanResult{}, err
		}
		if r, err := r.recordFor(file, j.ends); err == nil && (!r.TakenAt.IsZero() || r.Damage != "") {
			return scanResult{cacheEntry: j, record: r.withCorrectedTime(file, time.Now())}, nil
		}
	}

	j, err := f.classify(ctx, backend, file)
	found := scanResult{cacheEntry: j, record: Record{TakenAt: TakenAt(File{Name: backend.Path(file.Name), Time: file.Time}, j.firstSeen), Size: file.Size}}
	if j.backup() && !errors.Is(recordErr, fs.ErrNotExist) {
		found.recordErr = recordErr
	}
	return found, err
}

// IsUnreachable reports whether an error concerns the whole backend, so that it would recur for every other file.
func IsUnreachable(ctx context.Context, err error) bool {
	_, network := errors.AsType[net.Error](err)
	_, local := errors.AsType[*fs.PathError](err) // An Errno has the methods of a net.Error.
	return (network && !local) || (err != nil && ctx.Err() != nil)
}

// cached returns the cache entry for a file and reports whether it is still valid.
func (f *Finder) cached(backend Backend, file File, recorded bool) (j cacheEntry, valid bool) {
	now := time.Now()
	j, ok := f.cache[file.Name]
	if !ok || j.file != file {
		return cacheEntry{file: file, firstSeen: now, lastRead: now, tailOnly: recorded}, false
	}

	// Permissions and storage classes can change without affecting a file's size or time.
	final := j.readErrorNote.Reason == "" || j.readErrorNote.Reason == Sealed
	waiting := !isOnDisk(backend) && j.readErrorNote.Reason != Failed && now.Sub(j.lastRead) < deniedRetryInterval
	if j.tailOnly == recorded && (final || waiting) {
		return j, true
	}
	j.lastRead, j.tailOnly = now, recorded
	return j, false
}

// entryWithTail returns the cache entry for a file that has a record, reading the file's ends unless they are cached.
func (f *Finder) entryWithTail(ctx context.Context, backend Backend, file File, r Record) (cacheEntry, error) {
	j, valid := f.cached(backend, file, true)
	endsKnown := j.ends.tail != "" && (j.ends.head != "" || !r.needsHead(j.ends.tail))
	if valid && (endsKnown || j.readErrorNote.Reason != "") {
		return j, nil
	}

	if r.hasHead() { // Reading a head unpacks the file; see classify.
		f.unpackMu.Lock()
		defer f.unpackMu.Unlock()
	}

	j.verdict = verdict{identity: j.identity}
	var err error
	j.ends, err = r.readEnds(ctx, backend, file)
	if IsUnreachable(ctx, err) {
		return cacheEntry{}, err
	}
	if err != nil && !errors.Is(err, fs.ErrPermission) { // the backup may belong to another user; its record is enough to count it
		j.readErrorNote = unreadNote(file.Name, err)
	}
	return j, nil
}

// classify returns the cached verdict for a file, or examines its content. It examines one file at a time,
// because unpacking can need a lot of memory.
func (f *Finder) classify(ctx context.Context, backend Backend, file File) (cacheEntry, error) {
	j, valid := f.cached(backend, file, false)
	if valid {
		return j, nil
	}

	f.unpackMu.Lock()
	defer f.unpackMu.Unlock()
	v, err := classifyContent(ctx, backend, file)
	switch {
	case IsUnreachable(ctx, err):
		return cacheEntry{}, err
	case errors.Is(err, fs.ErrNotExist):
		return cacheEntry{}, nil // it was removed after it was listed
	case err != nil:
		v = classifyUnreadable(file, err)
	}
	j.verdict = v
	return j, nil
}

// updateCache caches the findings of a scan, even a failed one, so that the next scan continues where this
// one stopped.
func (f *Finder) updateCache(findings []scanResult) {
	cache := make(map[string]cacheEntry, len(findings))
	if slices.ContainsFunc(findings, scanResult.isUnexamined) {
		maps.Copy(cache, f.cache)
	}

	for _, found := range findings {
		if !found.isUnexamined() {
			cache[found.file.Name] = found.cacheEntry
		}
	}
	f.cache = cache
}

// summarize builds the State of a cluster's backups from the findings of a scan.
func summarize(findings []scanResult, skipped []Note, of Owner) State {
	s := State{LeftOut: skipped}
	for _, n := range skipped {
		if n.Reason == Unreadable {
			s.Unread = append(s.Unread, Note{File: n.File, Reason: n.cause, Text: n.Text})
		}
	}

	var all []Found
	for _, found := range findings {
		switch {
		case found.isUnexamined():
			continue
		case found.record.Damage != "":
			s.LeftOut = append(s.LeftOut, Note{File: found.file.Name, Reason: Damaged, Text: "it failed a test: " + found.record.Damage})
		case found.backup():
			all = append(all, Found{Name: found.file.Name, Record: found.datedRecord(), peeked: found.revision})
		default:
			s.LeftOut = append(s.LeftOut, found.exclusionNote)
		}
		if found.readErrorNote.Reason != "" {
			s.Unread = append(s.Unread, found.readErrorNote)
		}
		if found.identityErr != nil {
			s.Unread = append(s.Unread, unreadNote(found.file.Name, found.identityErr))
		}
		if found.recordErr != nil {
			s.Unread = append(s.Unread, Note{File: found.file.Name, Reason: NoRecord, Text: found.recordErr.Error()})
		}
	}

	own, others := of.partition(all)
	s.All, s.LeftOut = own, append(s.LeftOut, others...)
	slices.SortStableFunc(s.LeftOut, func(a, b Note) int { return strings.Compare(a.File, b.File) })
	for _, f := range own {
		s.add(f.Record)
	}
	return s
}

func (s *State) add(r Record) {
	s.Count++
	if r.TakenAt.After(s.Last) {
		s.Last, s.Size = r.TakenAt, r.Size
	}
	if !r.ProvenAt.IsZero() {
		s.CountProven++
		if r.TakenAt.After(s.Proven) {
			s.Proven = r.TakenAt
		}
	}
}

// Compare orders records by time, and by revision if their times are equal.
func Compare(a, b Record) int {
	return cmp.Or(a.TakenAt.Compare(b.TakenAt), cmp.Compare(a.Revision, b.Revision))
}
