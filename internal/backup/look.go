package backup

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// unnamed is the name of a cluster that is given with --endpoints only.
const unnamed = "default"

// Owner is the cluster whose backups are meant. Fields that are not known are zero.
type Owner struct {
	Name string // in the configuration
	ID   string // hexadecimal
	// Revision is what the cluster had reached at the time Seen. Its backups from
	// before cannot have later ones.
	Revision int64
	Seen     time.Time
}

// seenMargin covers differences between clocks, and the time that a backup takes.
const seenMargin = time.Minute

// owns reports whether a backup may be one of the cluster. Without a record, the
// configuration is right that it is. Two clusters have the same ID if they were
// created with the same peer URLs and token, so their names must not differ either.
func (o Owner) owns(r Record) bool {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	if differ(o.ID, r.ClusterID) {
		return false
	}
	if r.ClusterID != "" && o.ID != "" && (o.Name == unnamed || r.Cluster == unnamed) {
		return true
	}
	return !differ(o.Name, r.Cluster)
}

// State summarizes the backups of a cluster.
type State struct {
	Count       int
	Last        time.Time // when the newest backup was taken; zero if there is none
	Size        int64     // of the newest backup, in bytes
	CountProven int       // backups whose test restore succeeded
	Proven      time.Time // when the newest of those was taken; zero if there is none
	All         []Found   // by name
	Others      int       // backups at the same place that belong to another cluster
	Hazards     []Hazard
}

// Found is a backup at a place.
type Found struct {
	Name   string // of its file
	Record Record // has only TakenAt and Size if there is none beside the file
}

// Finder finds backups. It remembers what is in a file until its size or time changes.
// The zero value is ready for use, but not by several goroutines at once.
type Finder struct {
	known   map[string]judgement
	judging sync.Mutex // held while a file is looked into
}

// readers is how many records are read at a time. An object store takes its time for each.
const readers = 16

type judgement struct {
	file   File
	backup bool
	seen   time.Time // first
	tail   string    // see [Record]; "" if it was not read

	unpacked bool   // all of it was read, see inherit
	content  string // SHA-256 of the database in it; "" if unknown
}

// Look finds the backups of a cluster at a place: whatever contains a database of etcd,
// compressed or in an archive, and whatever has a record. Logs, checksums and files that
// are still being written do not count.
func (f *Finder) Look(ctx context.Context, at Place, of Owner) (State, error) {
	files, err := at.List(ctx)
	if err != nil {
		return State{}, err
	}
	listed := map[string]bool{}
	for _, file := range files {
		listed[file.Name] = true
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	findings := make([]finding, len(files))
	var all sync.WaitGroup
	turns := make(chan struct{}, readers)
	for i, file := range files {
		if file.Size == 0 || strings.HasSuffix(file.Name, RecordSuffix) {
			continue
		}
		turns <- struct{}{}
		all.Go(func() {
			var err error
			if findings[i], err = f.examine(ctx, at, file, recordsOf(at, file.Name, listed)); err != nil {
				cancel(err) // the place no longer answers
			}
			<-turns
		})
	}
	all.Wait()
	if d, local := at.(Directory); local { // an object store charges for each download
		d.inherit(ctx, findings)
	}
	s := f.sum(files, findings, of)
	s.Hazards = Hazards(ctx, at, files)
	if err := context.Cause(ctx); err != nil {
		return State{}, err
	}
	return s, nil
}

// recordsOf returns where the record of a backup may be. An object store charges for each
// request, so there it must be in the list.
func recordsOf(at Place, name string, listed map[string]bool) []location {
	all := locations(at, name)
	if _, local := at.(onDisk); local {
		return all
	}
	return slices.DeleteFunc(all, func(l location) bool { return !listed[l.name] })
}

// finding is what is known of a file.
type finding struct {
	judgement // zero if there is an old record, without a tail

	record Record
}

func (f *Finder) examine(ctx context.Context, at Place, file File, records []location) (finding, error) {
	if len(records) > 0 {
		if r, _, err := readFirst(ctx, records); err == nil {
			j := judgement{backup: true}
			if before := f.known[file.Name]; before.file == file && before.tail != "" {
				j = before
			} else if r.Tail != "" {
				j = judgement{file: file, backup: true, seen: time.Now(), tail: readTail(ctx, at, file)}
			}
			if r, err := r.describing(file, j.tail); err == nil && !r.TakenAt.IsZero() {
				return finding{j, r.dated(file, time.Now())}, nil
			}
		}
	}
	j, err := f.judge(ctx, at, file)
	return finding{j, Record{TakenAt: TakenAt(file, j.seen), Size: file.Size}}, err
}

// sum remembers what was found out about the files, and summarizes the backups of a cluster.
func (f *Finder) sum(files []File, findings []finding, of Owner) State {
	var all []Found
	others := 0
	f.known = make(map[string]judgement, len(files))
	for i, found := range findings {
		if !found.seen.IsZero() {
			f.known[files[i].Name] = found.judgement
		}
		switch {
		case !found.backup:
		case of.owns(found.record):
			all = append(all, Found{files[i].Name, found.record})
		default:
			others++
		}
	}
	s := State{All: of.history(all), Others: others}
	s.Others += len(all) - len(s.All)
	for _, f := range s.All {
		s.add(f.Record)
	}
	return s
}

// judge returns what is known of a file, or else looks into it, one file at a time because
// some need much memory to unpack. It returns an error only if the place no longer answers:
// without one file, the others still count.
func (f *Finder) judge(ctx context.Context, at Place, file File) (judgement, error) {
	j, ok := f.known[file.Name]
	if ok && j.file == file {
		return j, nil
	}
	f.judging.Lock()
	defer f.judging.Unlock()
	now := time.Now()
	is, err := isBackup(ctx, at, file)
	if _, network := errors.AsType[net.Error](err); network || err != nil && ctx.Err() != nil {
		return j, err
	}
	if err != nil { // look again next time
		return judgement{backup: j.backup, seen: now}, nil
	}
	return judgement{file: file, backup: is, seen: now}, nil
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

// history returns the backups that can all be from the present history of the cluster,
// whose revisions never fall. Those of another cluster with the same name and ID, or
// from before a restore, are left out.
func (o Owner) history(all []Found) []Found {
	byTime := slices.Clone(all)
	slices.SortStableFunc(byTime, func(a, b Found) int { return Compare(a.Record, b.Record) })
	last, foreign := int64(0), map[string]bool{}
	for _, f := range byTime {
		r := f.Record
		ahead := o.Revision > 0 && r.Revision > o.Revision && r.TakenAt.Add(seenMargin).Before(o.Seen)
		switch {
		case r.Revision == 0: // unknown
		case ahead || r.Revision < last:
			foreign[f.Name] = true
		default:
			last = r.Revision
		}
	}
	return slices.DeleteFunc(all, func(f Found) bool { return foreign[f.Name] })
}

// Compare orders records by time, and those of the same second by revision.
func Compare(a, b Record) int {
	return cmp.Or(a.TakenAt.Compare(b.TakenAt), cmp.Compare(a.Revision, b.Revision))
}
