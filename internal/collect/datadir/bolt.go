package datadir

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
)

var (
	errLocked = errors.New("the database is locked by a running member: use a copy of the file")
	errEmpty  = errors.New("the file is empty")
)

// IsSystemError reports whether err comes from a system call. Such an error indicates a problem on this machine,
// not damage to the file's contents.
func IsSystemError(err error) bool {
	_, is := errors.AsType[syscall.Errno](err)
	return is
}

// viewDatabase opens a database read-only and calls read in a transaction. Data obtained from tx is valid only until
// read returns.
func viewDatabase(file string, read func(tx *bbolt.Tx) error) (err error) {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if info.Size() == 0 { // bbolt would try to initialise an empty file.
		return errEmpty
	}

	// A damaged database can make bbolt panic, or access unmapped memory.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
	}()

	db, err := bbolt.Open(file, 0, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if errors.Is(err, berrors.ErrTimeout) {
		return errLocked
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	// So far, bbolt has read only the meta pages. Its lock keeps a member from changing the others during the check.
	if err := checkPages(context.Background(), file); err != nil {
		return err
	}
	return db.View(read)
}

// forEachInBucket calls visit for every key-value pair in a bucket, and stops at the first error. A missing bucket is
// treated as empty.
func forEachInBucket(tx *bbolt.Tx, bucket string, visit func(key, value []byte) error) error {
	b := tx.Bucket([]byte(bucket))
	if b == nil {
		return nil
	}
	return b.ForEach(visit)
}

// copyTo copies file to a new temporary file in dir and returns its path. It fails if the copy would fill the
// disk, which etcd may be using.
func copyTo(dir, file string) (string, error) {
	from, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer func() { _ = from.Close() }()

	info, err := from.Stat()
	if err != nil {
		return "", err
	}
	if space, known := disk.Of(dir); known && space.Free-info.Size() < space.Reserve() {
		return "", fmt.Errorf("%s: %w: set TMPDIR to another directory", dir, syscall.ENOSPC)
	}

	to, err := os.CreateTemp(dir, "db")
	if err != nil {
		return "", err
	}
	_, err = io.Copy(to, from)
	return to.Name(), errors.Join(err, to.Close())
}
