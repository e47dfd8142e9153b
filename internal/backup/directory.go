package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// maxDepth is how many levels of subdirectories are searched, for backups in
	// year/month/day.
	maxDepth = 3
	// maxFiles guards against a place like the root of a disk.
	maxFiles = 100_000
	// memberDirectory is the name of etcd's own directory for the data of a running
	// member, whose database always looks new.
	memberDirectory = "member"
)

// Directory is a directory on disk with all its subdirectories, or only the files
// and directories in it that match a pattern.
type Directory struct {
	root    string
	pattern string // relative to root; empty means everything
}

// At returns the place with that path, which may be a pattern as in filepath.Match.
func At(path string) Directory {
	path = filepath.Clean(path)
	info, err := os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return Directory{root: path}
	case err == nil: // one file
		return Directory{filepath.Dir(path), escape(filepath.Base(path))}
	case !strings.ContainsAny(path, metaCharacters):
		return Directory{root: path}
	}
	root := filepath.Dir(path)
	for strings.ContainsAny(root, metaCharacters) {
		root = filepath.Dir(root)
	}
	pattern, _ := filepath.Rel(root, path) // cannot fail below root
	return Directory{root, pattern}
}

// metaCharacters begin the parts of a pattern that match more than themselves.
const metaCharacters = `*?[`

func escape(name string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(name)
}

// Of returns the directory of a file, and its name there.
func Of(file string) (Directory, string) {
	return Directory{root: filepath.Dir(file)}, filepath.Base(file)
}

// Path implements [Place].
func (d Directory) Path(name string) string { return filepath.Join(d.root, filepath.FromSlash(name)) }

// List implements [Place]. A file with several names, such as a link to the latest
// backup, is listed once.
func (d Directory) List(ctx context.Context) ([]File, error) {
	if _, err := os.ReadDir(d.root); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil { // Glob would ignore it
		return nil, err
	}
	l := listing{ctx: ctx, root: d.root}
	if d.pattern == "" {
		l.directory(d.root, maxDepth, false)
		return l.files()
	}
	matches, err := d.matches()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(d.root, d.pattern), err)
	}
	named := strings.Trim(filepath.Base(d.pattern), "*") != ""
	for _, path := range matches {
		l.add(path, maxDepth, false, named)
	}
	records, _ := Directory{d.root, d.pattern + RecordSuffix}.matches() // the pattern is valid
	for _, path := range records {                                      // also those whose backups are gone, which may be hazards
		l.add(path, -1, false, false)
	}
	return l.files()
}

// matches returns the files and directories that match the pattern. As in many shells, **
// stands for any number of directories, including none.
func (d Directory) matches() ([]string, error) {
	before, after, deep := strings.Cut(d.pattern, "**/")
	if !deep {
		return filepath.Glob(filepath.Join(escape(d.root), d.pattern))
	}
	var all []string
	for depth := range maxDepth + 1 {
		found, err := filepath.Glob(filepath.Join(escape(d.root), before, strings.Repeat("*/", depth), after))
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// Stat implements [Place].
func (d Directory) Stat(_ context.Context, name string) (File, error) {
	info, err := os.Stat(d.Path(name))
	if err != nil {
		return File{}, err
	}
	return File{Name: name, Size: info.Size(), Time: info.ModTime().UTC()}, nil
}

// Open implements [Place].
func (d Directory) Open(_ context.Context, name string) (Content, error) {
	return os.Open(d.Path(name))
}

// Put implements [Place]. The directory must exist.
func (d Directory) Put(_ context.Context, name string, r io.Reader, size int64) error {
	p, err := NewPart(d.Path(name))
	if err != nil {
		return err
	}
	defer p.Discard()
	if n, err := io.Copy(p, r); err != nil {
		return err
	} else if n != size {
		return fmt.Errorf("%s: %d bytes instead of %d: %w", d.Path(name), n, size, io.ErrUnexpectedEOF)
	}
	if strings.HasSuffix(name, RecordSuffix) { // serve may run as another user than the one that takes backups
		if err := p.Chmod(0o644); err != nil {
			return err
		}
	}
	return p.Publish()
}

// Remove implements [Place].
func (d Directory) Remove(_ context.Context, name string) error {
	if err := os.Remove(d.Path(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// listing collects the files of a directory.
type listing struct {
	ctx   context.Context
	root  string
	found []found
}

type found struct {
	File

	info   fs.FileInfo
	linked bool // found through a symbolic link
}

// directory adds the content of a directory. One that cannot be read is skipped, like
// lost+found: the caller has checked the place itself.
func (l *listing) directory(path string, depth int, linked bool) {
	entries, err := os.ReadDir(path)
	if err != nil || depth < 0 {
		return
	}
	for _, e := range entries {
		if len(l.found) > maxFiles || l.ctx.Err() != nil {
			return
		}
		l.add(filepath.Join(path, e.Name()), depth-1, linked, false)
	}
}

func (l *listing) add(path string, depth int, linked, named bool) {
	info, err := os.Lstat(path)
	if err == nil && info.Mode()&fs.ModeSymlink != 0 {
		linked = true
		info, err = os.Stat(path)
	}
	base := filepath.Base(path)
	switch {
	case err != nil || strings.HasPrefix(base, "."): // removed in the meantime, or a link to nowhere
	case info.IsDir() && base != memberDirectory:
		l.directory(path, depth, linked)
	case info.Mode().IsRegular():
		name, _ := filepath.Rel(l.root, path) // cannot fail below root
		l.found = append(l.found, found{File{filepath.ToSlash(name), info.Size(), info.ModTime().UTC(), named}, info, linked})
	}
}

// files returns the files by name, each only once.
func (l *listing) files() ([]File, error) {
	if len(l.found) > maxFiles {
		return nil, fmt.Errorf("%s has more than %d files: name the directory of the backups, or give a pattern", l.root, maxFiles)
	}
	type look struct {
		size int64
		time time.Time
	}
	same := map[look][]fs.FileInfo{}
	var files []File
	for _, linked := range []bool{false, true} { // the file itself before links to it
		for _, f := range l.found {
			key := look{f.Size, f.Time}
			if f.linked != linked || slices.ContainsFunc(same[key], func(o fs.FileInfo) bool { return os.SameFile(o, f.info) }) {
				continue
			}
			same[key] = append(same[key], f.info)
			files = append(files, f.File)
		}
	}
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return files, l.ctx.Err()
}
