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

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
)

const (
	// maxDepth is how many levels of subdirectories are searched. It is enough for a year/month/day layout.
	maxDepth = 3
	// maxFiles limits the size of a listing, in case the path is something like the root of a disk.
	maxFiles = 100_000
	// memberDirectory is the name of the directory in which etcd keeps a member's live data. It is skipped
	// because its database would always look like a fresh backup.
	memberDirectory = "member"
)

// Directory is a directory on disk with all its subdirectories, or only the files
// and directories in it that match a pattern.
type Directory struct {
	root    string
	pattern string // relative to root; empty means everything
}

// At returns the backend for a path, which may be a pattern in the syntax of filepath.Match.
func At(path string) Directory {
	path = filepath.Clean(path)
	info, err := os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return Directory{root: path}
	case err == nil: // one file
		return Directory{filepath.Dir(path), escapePattern(filepath.Base(path))}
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

// metaCharacters are the characters that start a wildcard in a pattern.
const metaCharacters = `*?[`

// escapePattern returns a pattern that matches only the given path. It escapes with brackets, because on Windows a
// backslash is a path separator and not an escape character.
func escapePattern(name string) string {
	escaped := strings.NewReplacer(`\`, `\\`, `*`, `[*]`, `?`, `[?]`, `[`, `[[]`).Replace(filepath.ToSlash(name))
	return filepath.FromSlash(escaped)
}

// Of splits the path of a file into its directory, as a backend, and its base name.
func Of(file string) (Directory, string) {
	return Directory{root: filepath.Dir(file)}, filepath.Base(file)
}

// MakeDirectory is like os.Mkdir, for the directory of a cluster's backups. If the path ends with the cluster's
// name, it also creates the parents that a slash in that name stands for. Any other parent must exist, because
// its volume may not be mounted.
func MakeDirectory(directory, cluster string) error {
	directory = filepath.Clean(directory)
	name := strings.Trim(filepath.ToSlash(filepath.Clean(cluster)), "/")

	if strings.Contains(name, "/") && strings.HasSuffix("/"+filepath.ToSlash(directory), "/"+name) {
		if err := MakeDirectory(filepath.Dir(directory), filepath.Dir(name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return os.Mkdir(directory, 0o755)
}

// Path implements [Backend].
func (d Directory) Path(name string) string { return filepath.Join(d.root, filepath.FromSlash(name)) }

// List implements [Backend]. A file with several names, such as a link to the latest
// backup, is listed once.
func (d Directory) List(ctx context.Context) ([]File, error) {
	files, _, err := d.walk(ctx)
	return files, err
}

// walk returns the files in the directory, and a note for each path that it skipped.
func (d Directory) walk(ctx context.Context) ([]File, []Note, error) {
	entries, err := os.ReadDir(d.root) // Glob would ignore an error
	if len(entries) == 0 {
		if err := CheckMounted(d.root); err != nil {
			return nil, nil, err
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("%w: the volume is not mounted, the path is wrong, or no backup has been saved there yet", err)
	}
	if err != nil {
		return nil, nil, err
	}

	l := listing{ctx: ctx, root: d.root}
	if d.pattern == "" {
		l.addDirectory(d.root, maxDepth, false)
		return l.files()
	}

	matches, err := d.matches()
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", filepath.Join(d.root, d.pattern), err)
	}
	named := strings.Trim(filepath.Base(d.pattern), "*") != ""
	for _, path := range matches {
		l.add(path, maxDepth, false, named)
	}

	// Also list the record files of deleted backups, because they can still mislead another backup tool (see Hazard).
	records, _ := Directory{d.root, d.pattern + RecordSuffix}.matches() // the pattern is valid
	for _, path := range records {
		l.add(path, -1, false, false)
	}

	// Glob silently ignores unreadable parent directories, so look for them here.
	for above := filepath.Dir(d.pattern); above != "."; above = filepath.Dir(above) {
		directories, _ := Directory{d.root, above}.matches() // a prefix of a valid pattern is valid too
		for _, path := range directories {
			if _, err := os.ReadDir(path); errors.Is(err, fs.ErrPermission) {
				l.noteUnreadable(path, err)
			}
		}
	}
	return l.files()
}

// matches returns the files and directories that match the pattern. As in many shells, **
// stands for any number of directories, including none.
func (d Directory) matches() ([]string, error) {
	before, after, deep := strings.Cut(filepath.ToSlash(d.pattern), "**/")
	if !deep {
		return filepath.Glob(filepath.Join(escapePattern(d.root), d.pattern))
	}
	var all []string
	for depth := range maxDepth + 1 {
		found, err := filepath.Glob(filepath.Join(escapePattern(d.root), before, strings.Repeat("*/", depth), after))
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// Stat implements [Backend].
func (d Directory) Stat(_ context.Context, name string) (File, error) {
	info, err := os.Stat(d.Path(name))
	if err != nil {
		return File{}, err
	}
	return File{Name: name, Size: info.Size(), Time: info.ModTime().UTC()}, nil
}

// Open implements [Backend].
func (d Directory) Open(_ context.Context, name string) (Content, error) {
	return os.Open(d.Path(name))
}

// Put implements [Backend]. The directory must exist.
func (d Directory) Put(_ context.Context, name string, r io.Reader, size int64) error {
	p, err := NewPart(d.Path(name))
	if err != nil {
		return err
	}
	defer p.Discard()

	n, err := io.Copy(p, r)
	if err != nil {
		return err
	}
	if n != size {
		return fmt.Errorf("%s: wrote %d bytes instead of %d: %w", d.Path(name), n, size, io.ErrUnexpectedEOF)
	}

	if strings.HasSuffix(name, RecordSuffix) { // `etcd-monitor serve` reads records, and may run as another user
		if err := p.Chmod(0o644); err != nil {
			return err
		}
	}
	return p.Publish()
}

// Remove implements [Backend].
func (d Directory) Remove(_ context.Context, name string) error {
	if err := disk.Remove(d.Path(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// listing collects the files of a directory.
type listing struct {
	ctx   context.Context
	root  string
	found []listedFile

	skipped []Note
}

type listedFile struct {
	File

	info       fs.FileInfo
	viaSymlink bool // found through a symbolic link
}

func (l *listing) name(path string) string {
	name, _ := filepath.Rel(l.root, path) // cannot fail below root
	return filepath.ToSlash(name)
}

func (l *listing) skip(path string, reason Reason, text string) {
	l.skipped = append(l.skipped, Note{File: l.name(path), Reason: reason, Text: text})
}

// noteUnreadable records a path that could not be read. It ignores lost+found, which exists at the top of most
// volumes and is readable only by root.
func (l *listing) noteUnreadable(path string, err error) {
	if filepath.Base(path) != "lost+found" && !errors.Is(err, fs.ErrNotExist) { // a missing file was removed during the listing
		l.skip(path, Unreadable, err.Error())
		l.skipped[len(l.skipped)-1].cause = unreadNote("", err).Reason
	}
}

// addDirectory adds the entries of a directory to the listing, descending at most depth more levels.
func (l *listing) addDirectory(path string, depth int, linked bool) {
	if depth < 0 {
		l.skip(path, NotSearched, fmt.Sprintf("it is more than %d directories deep", maxDepth))
		return
	}

	entries, err := os.ReadDir(path)
	if err != nil {
		l.noteUnreadable(path, err)
	}
	for _, e := range entries {
		if len(l.found)+len(l.skipped) > maxFiles || l.ctx.Err() != nil {
			return
		}
		l.add(filepath.Join(path, e.Name()), depth-1, linked, false)
	}
}

func (l *listing) add(path string, depth int, linked, named bool) {
	base := filepath.Base(path)
	if strings.HasPrefix(base, ".") {
		if _, isRecord := DescribedBackup(base); !isRecord && base != outsideDirectory {
			l.skip(path, NotSearched, "it is hidden")
		}
		return
	}

	info, err := os.Lstat(path)
	if err == nil && info.Mode()&fs.ModeSymlink != 0 {
		linked = true
		info, err = os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			l.skip(path, Link, "it is a link to a file that does not exist")
		}
	}

	switch {
	case err != nil:
		l.noteUnreadable(path, err)
	case info.IsDir() && base == memberDirectory:
		l.skip(path, NotSearched, "it is the data directory of a member")
	case info.IsDir():
		l.addDirectory(path, depth, linked)
	case info.Mode().IsRegular():
		file := File{Name: l.name(path), Size: info.Size(), Time: info.ModTime().UTC(), Named: named}
		l.found = append(l.found, listedFile{File: file, info: info, viaSymlink: linked})
	default:
		l.skip(path, NoBackup, "it is not a regular file")
	}
}

// files returns the files sorted by name and without duplicates, and the notes on skipped paths.
func (l *listing) files() ([]File, []Note, error) {
	if len(l.found)+len(l.skipped) > maxFiles {
		return nil, nil, fmt.Errorf("%s has more than %d files: specify the backup directory itself, or a file name pattern", l.root, maxFiles)
	}

	type sizeAndTime struct {
		size int64
		time time.Time
	}
	alike := map[sizeAndTime][]listedFile{}
	var files []File
	for _, linked := range []bool{false, true} { // prefer a file to the links that point to it
		for _, f := range l.found {
			if f.viaSymlink != linked {
				continue
			}

			key := sizeAndTime{f.Size, f.Time}
			i := slices.IndexFunc(alike[key], func(other listedFile) bool { return os.SameFile(other.info, f.info) })
			switch {
			case i < 0:
				alike[key], files = append(alike[key], f), append(files, f.File)
			case alike[key][i].Name != f.Name: // a pattern can reach a file in two ways
				l.skipped = append(l.skipped, Note{File: f.Name, Reason: Link, Text: "it is the same file as " + alike[key][i].Name})
			}
		}
	}
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return files, l.skipped, l.ctx.Err()
}
