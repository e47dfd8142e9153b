package disk

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// A Batch replaces files. It writes all new contents to temporary files before [Batch.Commit] renames the
// first, so a full disk changes nothing, and a killed process leaves each file either old or new. The zero
// Batch is ready to use. The caller must call [Batch.Close].
type Batch struct {
	drafts  []*draft
	changes []change
}

// A change puts the new content of one file in place.
type change struct {
	path  string
	apply func() error
}

// A File is the new content of a path.
type File struct {
	Path string
	Text []byte
	Mode fs.FileMode // for a file that is created

	IgnoreUmask    bool
	BreakHardLinks bool // other names of the file keep the old content
	// KeepReaders makes [Batch.Recreate] give a private file to the user or group that was given the old one.
	KeepReaders bool
}

// ErrReadersLost means that [File.KeepReaders] cannot be honoured.
var ErrReadersLost = errors.New("its owner and group cannot be kept")

// Recreate adds a file whose path is relative to root. Without KeepReaders, it inherits nothing from the file
// or symbolic link that it replaces.
func (b *Batch) Recreate(root *os.Root, f File) error {
	path := filepath.Join(root.Name(), f.Path)
	d, err := b.newDraft(root, f.Path, f)
	if err != nil {
		return writeError(path, err)
	}

	b.changes = append(b.changes, change{path: path, apply: d.publish})
	if f.KeepReaders {
		if err := d.keepReaders(path); err != nil {
			return writeError(path, err)
		}
	}
	return writeError(path, writeDurably(d.file, f.Text, 0))
}

// Update adds a file that keeps its owner, mode and links. If a new file could not have those, or could not take
// its place, it is overwritten instead. The path may also lead to a pipe or a device; ctx ends the wait for a
// pipe's reader.
func (b *Batch) Update(ctx context.Context, f File) error {
	apply, err := b.prepareUpdate(ctx, f)
	if err != nil {
		return writeError(f.Path, err)
	}

	b.changes = append(b.changes, change{path: f.Path, apply: apply})
	return nil
}

func (b *Batch) prepareUpdate(ctx context.Context, f File) (apply func() error, err error) {
	old, err := os.Stat(f.Path)
	exists := err == nil
	switch {
	case !exists && !errors.Is(err, fs.ErrNotExist):
		return nil, err
	case exists && old.IsDir():
		return nil, syscall.EISDIR
	case exists && !old.Mode().IsRegular():
		return prepareStream(ctx, f, old)
	}

	target, err := followLinks(f.Path)
	switch {
	case err != nil:
		return nil, err
	case exists && isDescriptor(target):
		return prepareStream(ctx, f, old)
	case exists:
		return b.prepareExisting(target, f, old)
	}

	d, err := b.newDraft(anywhere{}, target, f)
	if err != nil {
		return nil, err
	}
	return d.publish, writeDurably(d.file, f.Text, 0)
}

// prepareExisting prepares the update of a regular file.
func (b *Batch) prepareExisting(target string, f File, old fs.FileInfo) (apply func() error, err error) {
	inPlace := func() error { return overwrite(target, f.Text) }
	writable := access(target) == nil

	d, err := b.newDraft(anywhere{}, target, File{Mode: 0o600})
	if writable && isIrreplaceable(err) {
		return inPlace, nil
	}
	if err != nil {
		return nil, err
	}

	sameAccess := d.inheritAccess(old)
	linked := linkCount(old) > 1 && !f.BreakHardLinks
	if writable && (linked || !sameAccess) {
		return inPlace, nil
	}

	apply = func() error {
		err := d.publish()
		if writable && isIrreplaceable(err) {
			return inPlace()
		}
		return err
	}
	return apply, writeDurably(d.file, f.Text, 0)
}

// isIrreplaceable reports whether err means that a file is a mount point or that its directory is read-only.
func isIrreplaceable(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EBUSY)
}

func (b *Batch) newDraft(t tree, target string, f File) (*draft, error) {
	d, err := newDraft(t, target, f.Mode)
	if err != nil {
		return nil, err
	}
	b.drafts = append(b.drafts, d)

	if f.IgnoreUmask {
		return d, d.file.Chmod(f.Mode)
	}
	return d, nil
}

// Commit puts the files in place, in the order in which they were added.
func (b *Batch) Commit() error {
	for _, c := range b.changes {
		if err := c.apply(); err != nil {
			return writeError(c.path, err)
		}
	}
	return nil
}

// Close removes the temporary files that are left.
func (b *Batch) Close() {
	for _, d := range b.drafts {
		d.discard()
	}
}

// writeError names the user's file in err instead of a temporary one. It returns nil if err is nil.
func writeError(path string, err error) error {
	if err == nil {
		return nil
	}
	if cause, ok := errors.AsType[syscall.Errno](err); ok {
		err = cause
	}
	return fmt.Errorf("write %s: %w", path, err)
}
