package disk

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// tree is the part of [os.Root] that a draft needs.
type tree interface {
	Name() string
	OpenFile(name string, flag int, mode fs.FileMode) (*os.File, error)
	Rename(from, to string) error
	Remove(name string) error
}

// anywhere is the tree of all files. Unlike [os.Root], it needs no permission to list a directory.
type anywhere struct{}

func (anywhere) Name() string                 { return "" }
func (anywhere) Rename(from, to string) error { return Rename(from, to) }
func (anywhere) Remove(name string) error     { return Remove(name) }

func (anywhere) OpenFile(name string, flag int, mode fs.FileMode) (*os.File, error) {
	return os.OpenFile(name, flag, mode)
}

// A draft is a temporary file that will take the place of its target. It is locked while it is open, which
// distinguishes it from the draft of a process that was killed.
type draft struct {
	file         *os.File
	tree         tree
	name, target string
}

// draftName matches the names of drafts. They contain no part of the target's name, so that the patterns with
// which Prometheus and Grafana find their files do not match.
var draftName = lazyregexp.New(`^\.etcd-monitor-[A-Z2-7]{26,}\.tmp$`)

// newDraft creates an empty draft next to target, after removing the abandoned drafts in that directory.
func newDraft(t tree, target string, mode fs.FileMode) (*draft, error) {
	dir := filepath.Dir(target)
	removeAbandonedDrafts(filepath.Join(t.Name(), dir))

	for {
		name := filepath.Join(dir, ".etcd-monitor-"+rand.Text()+".tmp")
		file, err := t.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
		if err != nil {
			return nil, err
		}
		d := &draft{file: file, tree: t, name: name, target: target}

		// Until the file is locked, another process can mistake it for an abandoned one.
		if lockIfPresent(file) {
			return d, nil
		}
		d.discard()
	}
}

func removeAbandonedDrafts(dir string) {
	entries, _ := os.ReadDir(dir) // A directory that cannot be listed may still be writable.
	for _, entry := range entries {
		if entry.Type().IsRegular() && draftName.MatchString(entry.Name()) {
			removeUnlessLocked(filepath.Join(dir, entry.Name()))
		}
	}
}

// publish replaces the target with the draft.
func (d *draft) publish() error {
	return closeWith(d.file, func() error { return d.tree.Rename(d.name, d.target) })
}

// discard removes the draft unless it was published. If that fails, the next run removes it.
func (d *draft) discard() {
	_ = d.file.Close()
	_ = d.tree.Remove(d.name)
}

// writeDurably writes text at an offset and flushes it, because some file systems report a full disk only then.
func writeDurably(file *os.File, text []byte, offset int64) error {
	if _, err := file.WriteAt(text, offset); err != nil {
		return err
	}
	if err := file.Sync(); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}
