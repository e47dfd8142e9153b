package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// A Hazard is a set of record files, written by earlier versions of etcd-monitor, that mislead another backup tool.
type Hazard struct {
	Records []string // names of the record files in the backend
	// Backups contains one path for each directory with such records: the path of a backup, or of a record if
	// no backup is left. Running a snapshot check on these paths moves all the records to a safe location.
	Backups []string
	Text    string // describes what the other tool does with the records

	tool *backupTool
}

// Hazards finds the records among files that endanger another tool's backups. A record remains dangerous
// after the tool has removed the backup that it describes.
func Hazards(ctx context.Context, backend Backend, files []File) []Hazard {
	ofK3s := map[string]bool{} // directories that contain k3s snapshots
	for _, f := range files {
		if madeByK3s(backend, f.Name) {
			ofK3s[path.Dir(f.Name)] = true
		}
	}

	records := map[*backupTool][]string{}
	for _, f := range files {
		name, isRecord := DescribedBackup(f.Name)
		if !isRecord || f.Name != besideLocation(backend, name).name {
			continue
		}
		t := toolByName(backend, name)
		if t == nil && ofK3s[path.Dir(name)] {
			t = k3s
		}
		if t != nil && mayBeOurs(ctx, besideLocation(backend, name)) {
			records[t] = append(records[t], f.Name)
		}
	}

	var all []Hazard
	for _, t := range tools {
		if names := records[t]; len(names) > 0 && t.hazardText != "" {
			text := fmt.Sprintf("files that seem to be records of etcd-monitor (%d, such as %s) endanger the backups of %s, which %s",
				len(names), backend.Path(names[0]), t.name, t.hazardText)
			all = append(all, Hazard{Records: names, Backups: onePerDirectory(backend, names, files), Text: text, tool: t})
		}
	}
	return all
}

func onePerDirectory(backend Backend, records []string, files []File) []string {
	listed := map[string]bool{}
	for _, f := range files {
		listed[f.Name] = true
	}

	chosen := map[string]string{}
	for _, record := range records {
		if name, _ := DescribedBackup(record); listed[name] {
			chosen[path.Dir(record)] = backend.Path(name)
		} else if chosen[path.Dir(record)] == "" {
			chosen[path.Dir(record)] = backend.Path(record)
		}
	}
	return slices.Sorted(maps.Values(chosen))
}

// mayBeOurs reports whether a file is an etcd-monitor record or might be one, because it cannot currently be read.
func mayBeOurs(ctx context.Context, l location) bool {
	_, err := readAt(ctx, l)
	_, invalid := errors.AsType[contentError](err)
	return !invalid && !errors.Is(err, fs.ErrNotExist)
}

// HazardsNear returns the hazards in the directory of a backup.
func HazardsNear(ctx context.Context, backend Backend, name string) ([]Hazard, error) {
	if toolOf(ctx, backend, name) == nil {
		return nil, nil
	}

	files, err := siblingFiles(ctx, backend, name)
	if errors.Is(err, fs.ErrPermission) { // access keys may be allowed to read, but not to list
		files = nil
		if _, err = readAt(ctx, besideLocation(backend, name)); err == nil {
			files = []File{{Name: besideLocation(backend, name).name}}
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		return nil, err
	}
	return Hazards(ctx, backend, files), nil
}

// siblingFiles returns the files in the same directory as a backup. For files on disk, only Name is set.
func siblingFiles(ctx context.Context, backend Backend, name string) ([]File, error) {
	if !isOnDisk(backend) {
		files, err := backend.List(ctx)
		return slices.DeleteFunc(files, func(f File) bool { return path.Dir(f.Name) != path.Dir(name) }), err
	}

	entries, err := os.ReadDir(filepath.Dir(backend.Path(name)))
	files := lists.Map(entries, func(e os.DirEntry) File { return File{Name: path.Join(path.Dir(name), e.Name())} })
	return files, err
}

// Move moves the records to a location that the other tool ignores, and returns how many were moved. A file
// that is not an etcd-monitor record stays in place, whatever its name.
func (h Hazard) Move(ctx context.Context, backend Backend) (moved int, err error) {
	var errs []error
	for _, record := range h.Records {
		name, _ := DescribedBackup(record)
		if err := moveRecord(ctx, backend, name, safeLocation(backend, name, h.tool)); err != nil {
			errs = append(errs, fmt.Errorf("cannot move %s (remove it manually): %w", backend.Path(record), err))
			continue
		}
		moved++
	}
	return moved, errors.Join(errs...)
}

func moveRecord(ctx context.Context, backend Backend, name string, to location) error {
	from := besideLocation(backend, name)
	r, err := readAt(ctx, from)
	if err != nil {
		return err
	}

	// A record that already exists at the destination is normally the newer one, so keep it. The exception is
	// if an earlier version of etcd-monitor has since tested the backup again and updated the record being
	// moved.
	if newer, err := readAt(ctx, to); err != nil || r.ProvenAt.After(newer.ProvenAt) {
		if err := writeAt(ctx, to, r, backend.Path(name)); err != nil {
			return err
		}
	}
	return preserveDirTime(backend, name, func() error { return backend.Remove(ctx, from.name) })
}

// RemoveOrphans removes the records of deleted backups for the local directory that contains the named
// backup. It covers records in the hidden and outside locations (see [location]), which the tool that prunes
// the backups is unaware of and leaves behind.
func RemoveOrphans(ctx context.Context, backend Backend, name string) error {
	if !isOnDisk(backend) { // an object store would require a listing and permission to delete
		return nil
	}
	files, err := siblingFiles(ctx, backend, name)
	if err != nil {
		return err
	}

	var candidates []location
	present := map[string]bool{}
	for _, f := range files {
		for _, name := range append(originalNames(f.Name), f.Name) {
			present[name] = true
		}
		if described, isRecord := DescribedBackup(f.Name); isRecord && f.Name == hiddenLocation(backend, described).name {
			candidates = append(candidates, location{backend, f.Name})
		}
	}

	out := outsideLocation(backend, name).backend
	entries, err := os.ReadDir(out.Path(""))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		candidates = append(candidates, location{out, e.Name()})
	}

	var errs []error
	for _, l := range candidates {
		described, _ := DescribedBackup(path.Base(l.name))
		if present[path.Join(path.Dir(name), described)] {
			continue
		}
		if _, err := readAt(ctx, l); err == nil {
			errs = append(errs, preserveDirTime(l.backend, l.name, func() error { return l.backend.Remove(ctx, l.name) }))
		}
	}
	return errors.Join(errs...)
}
