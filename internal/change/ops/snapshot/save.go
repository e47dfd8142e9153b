package snapshot

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Options configure how a backup is taken.
type Options struct {
	// Cluster is the cluster to back up, with the credentials for operations,
	// because etcd allows only root to read the database. Its Endpoints must be
	// set.
	Cluster config.Cluster
	// WorkDir is the directory for the test restore. If it is empty, [backup.WorkDirectory] chooses one.
	WorkDir string
	// MinFree is the number of bytes that must stay free on each disk. 0 means 5% of the disk, but at least
	// 192 MiB and at most 1 GiB. A negative value disables the check.
	MinFree int64
	// LeaveRoom makes [Save] fail unless the backup leaves room on its disk for a defragmentation and etcd's log.
	LeaveRoom bool
	// SkipTestRestore skips the test restore.
	SkipTestRestore bool
	// Salvage keeps an untested backup with damaged pages if no member is left to try and it replaces no file.
	// Its record has Damage.
	Salvage bool
	// Keep is the value of --keep, by which [Keep] recognises the backups of a job. 0 means that no job removes this one.
	Keep int
	// OnSaved, if not nil, is called with the backup's path after a successful save. With [Upload], the file is
	// temporary and is deleted afterwards.
	OnSaved func(file string)
	// Notice is called with warnings that do not prevent the backup; it may be nil.
	Notice func(string)
}

func (o Options) notice(text string) {
	if o.Notice != nil {
		o.Notice(text)
	}
}

// Saved is a backup that has just been stored.
type Saved struct {
	backup.Record

	File string // its path or address
}

// Save writes a backup to a file. The file appears, or replaces an existing one,
// only when the backup is complete and its test restore has succeeded. If a
// member fails, hangs or sends a damaged snapshot, the next one is tried.
//
// If there is not enough space for the test restore, the record has no ProvenAt. If no member qualifies, it has a
// Doubt, and the backup is saved beside an existing file; see [nameForDoubtful].
func Save(ctx context.Context, o Options, file string) (Saved, error) {
	o.WorkDir = cmp.Or(o.WorkDir, backup.WorkDirectory(ctx, file))
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return Saved{}, fmt.Errorf("refusing to overwrite %s: not a regular file", file)
	}
	if info, err := os.Stat(o.WorkDir); err != nil || !info.IsDir() { // fail before the download rather than after it
		return Saved{}, fmt.Errorf("cannot test the backup in %s: not a directory, or not accessible", o.WorkDir)
	}
	tool := backup.ToolOf(ctx, file)
	if tool != "" {
		o.notice(fmt.Sprintf("%s will treat %s as one of its own backups and may count it when removing old ones: use another directory", tool, file))
	}

	requested := file
	r, err := o.trySources(ctx, func(s source) (backup.Record, error) {
		if _, err := os.Lstat(requested); s.doubt != "" && !errors.Is(err, fs.ErrNotExist) {
			file = nameForDoubtful(requested, s.status.MemberID.String())
		}

		backup.RemoveStale(filepath.Dir(file), filepath.Base(file)) // Leftovers must not count against the free space.
		size := s.status.DBSize.Or(0)                               // The free space is checked again while the file is written.
		if err := o.checkRoom(filepath.Dir(file), size, s.largestDatabase); err != nil {
			return backup.Record{}, writeError{err}
		}

		part, err := backup.NewPart(file)
		if err != nil {
			return backup.Record{}, writeError{err}
		}
		defer part.Discard()

		r, err := s.save(ctx, o, &spaceCheckingWriter{Writer: part, dir: filepath.Dir(file), minFree: o.MinFree})
		if err != nil {
			return r, err
		}

		if err := o.verify(ctx, s, &r, part.Name(), file); err != nil {
			return r, err
		}

		at, name := backup.Of(file)
		if err := backup.Store(ctx, at, name, r, part.Publish); err != nil {
			return r, writeError{err}
		}

		// Scripts read the record at its usual path.
		usual, actual := at.Path(name+backup.RecordSuffix), backup.RecordPath(ctx, at, name)
		if tool == "" && actual != usual {
			o.notice(usual + " was left alone, because it cannot be read as a backup record: the record is in " + actual)
		}
		return r, nil
	})

	if err == nil && o.OnSaved != nil {
		o.OnSaved(file)
	}
	return Saved{Record: r, File: file}, err
}

// nameForDoubtful returns the name that a doubtful backup gets in place of one that is taken, possibly by the last
// good backup. Under this name, it replaces only an earlier doubtful backup of the same member.
func nameForDoubtful(name, memberID string) string {
	return strings.TrimSuffix(name, Extension) + ".doubtful-" + memberID + Extension
}

// verify tests the backup that s has sent to part, as far as o and the free space allow, and notes the result
// in r. file is the name that the backup will get.
func (o Options) verify(ctx context.Context, s source, r *backup.Record, part, file string) error {
	if o.SkipTestRestore {
		err := datadir.CheckPages(ctx, part)
		_, statErr := os.Lstat(file)
		salvage := o.Salvage && s.isLast && errors.Is(statErr, fs.ErrNotExist)
		if salvage && errors.Is(err, datadir.ErrDamaged) {
			err = backup.MarkDamaged(ctx, r, part, err)
		}
		return err
	}

	err := testRestore(ctx, r, part, o.WorkDir, o.MinFree)
	switch {
	case disk.Full(err): // an untested backup is better than none
		o.notice("the backup was not tested: " + err.Error())
	case err != nil:
		return err
	case r.Revision < s.revision:
		return fmt.Errorf("the backup ends at revision %d, but the member had already reached revision %d before the backup began", r.Revision, s.revision)
	}
	return nil
}

// Stream writes a backup to w. If it returns an error, the output must be
// discarded: the hash is only checked at the end.
func Stream(ctx context.Context, o Options, w io.Writer) (backup.Record, error) {
	return o.trySources(ctx, func(s source) (backup.Record, error) {
		r, err := s.save(ctx, o, w)
		if err != nil { // w cannot be rewound to try another member
			err = writeError{err}
		}
		return r, err
	})
}

// trySources calls try with each member in order of preference until a call succeeds.
func (o Options) trySources(ctx context.Context, try func(source) (backup.Record, error)) (backup.Record, error) {
	// The password for operations follows the monitor's discovery, because an operation needs every member. A backup does not.
	// There is no logger, as the errors contain all the details.
	looker, err := look.Open(observe.Options{Cluster: o.Cluster.WithAuth(o.Cluster.Auth), LinearizableTimeout: readTimeout})
	if err != nil {
		return backup.Record{}, err
	}
	defer looker.Close()

	found, err := findSources(ctx, looker, o.notice)
	if err != nil {
		return backup.Record{}, err
	}

	var errs []error
	for i, s := range found {
		s.isLast = i == len(found)-1
		r, err := try(s)
		if err == nil {
			for _, failure := range errs {
				o.notice("another member was used instead of " + failure.Error())
			}
			s.warnIfChanged(ctx, o.notice)
			return r, nil
		}

		errs = append(errs, fmt.Errorf("%s: %w", s.conn.URL, err))
		if _, ours := errors.AsType[writeError](err); ours || ctx.Err() != nil {
			break
		}
		// Match on the text, because etcd's error differs between releases. Trying another member is
		// pointless, because all members have the same users.
		if strings.Contains(err.Error(), "permission denied") && !errors.Is(err, os.ErrPermission) {
			errs = append(errs, errors.New("a backup needs an etcd user with the root role: "+
				"specify one with --user or under the operations key in the cluster's configuration"))
			break
		}
	}
	return backup.Record{}, errors.Join(errs...)
}

// warnIfChanged calls notice if the member stopped responding or the leader changed during the backup.
func (s source) warnIfChanged(ctx context.Context, notice func(string)) {
	switch now, failure := s.conn.Status(ctx); {
	case failure != nil:
		notice(s.conn.URL + " stopped responding after the backup: " + failure.Text)
	case now.Leader != s.status.Leader:
		notice("the leader changed during the backup")
	}
}

// save writes the member's database to w, and checks its hash.
func (s source) save(ctx context.Context, o Options, w io.Writer) (backup.Record, error) {
	r := backup.Record{
		Cluster: o.Cluster.Name, ClusterID: s.status.ClusterID.String(), Endpoint: s.conn.URL, Version: s.status.Version,
		Doubt: s.doubt, TakenAt: now(), By: userAtHost(), Members: s.members, Revision: max(s.revision, s.status.Revision.Or(s.revision)),
	}
	r.MemberID, r.Job = s.status.MemberID.String(), &backup.Job{Keep: o.Keep, Home: backup.HomeOf(r.Endpoint, r.Members)}

	d := newDigest()
	err := s.download(ctx, io.MultiWriter(w, d))
	if err != nil {
		return r, err
	}
	r.SHA256, err = d.check()
	r.Size, r.Tail = d.size, hex.EncodeToString(d.tail)
	return r, err
}

// userAtHost returns "user@host" for this process. On Kubernetes, the host name is the pod name, which identifies
// the job.
func userAtHost() string {
	name := strconv.Itoa(os.Getuid())
	if u, err := user.Current(); err == nil && u.Username != "" {
		name = u.Username
	}
	if host, err := os.Hostname(); err == nil {
		name += "@" + host
	}
	return name
}

// now returns the current UTC time, truncated to seconds as in backup records.
func now() time.Time { return time.Now().UTC().Truncate(time.Second) }
