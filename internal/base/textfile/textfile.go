// Package textfile reads user-written files as editors, shells and spreadsheets save them: in UTF-8 or
// UTF-16, and with any system's line endings.
package textfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// MaxSecretBytes is the maximum size of a file with a password or token, in bytes.
const MaxSecretBytes = 4 << 10

// Read reads a file of at most limit bytes and returns it as UTF-8 without a byte-order mark. The file may be
// a pipe; use [Await] to bound the wait. All errors are of type *fs.PathError.
func Read(name string, limit int64) ([]byte, error) {
	return read(name, limit, false)
}

// ReadRegular is like Read, but for files that are read repeatedly. It rejects pipes and devices, because a
// pipe is empty on the second read and could block at any time. It times out if the file system is not
// responding; see [WithTimeout].
func ReadRegular(name string, limit int64) ([]byte, error) {
	return WithTimeout(name, func() ([]byte, error) { return read(name, limit, true) })
}

// Secret returns the password or token in a file, without trailing newlines. All other characters, including
// spaces, are part of the secret.
func Secret(name string) (string, error) {
	text, err := ReadRegular(name, MaxSecretBytes)
	return strings.TrimRight(string(text), "\r\n"), err
}

func read(name string, limit int64, regular bool) ([]byte, error) {
	fail := func(err error) ([]byte, error) { return nil, &fs.PathError{Op: "read", Path: name, Err: err} }

	info, err := os.Stat(name) // stat first, because Open blocks until a pipe has a writer
	switch {
	case err != nil:
		return nil, err
	case info.IsDir() && !regular:
		return fail(errors.New("is a directory"))
	case regular && !info.Mode().IsRegular():
		return fail(errors.New("not a regular file"))
	case info.Mode().IsRegular() && info.Size() > limit:
		return fail(fmt.Errorf("the file is larger than %s (%d bytes)", formatSize(limit), info.Size()))
	}

	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()

	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	switch {
	case err != nil:
		return nil, err
	case int64(len(data)) > limit:
		return fail(fmt.Errorf("the file is larger than %s", formatSize(limit)))
	}

	if data, err = Text(withByteOrderMark(data)); err != nil {
		return fail(err)
	}
	return data, nil
}

// withByteOrderMark adds the missing mark to a file in UTF-16, whose first two characters are assumed to be Latin.
func withByteOrderMark(data []byte) []byte {
	switch {
	case len(data) < 4:
	case data[0] != 0 && data[1] == 0 && data[2] != 0 && data[3] == 0:
		return append([]byte("\xff\xfe"), data...)
	case data[0] == 0 && data[1] != 0 && data[2] == 0 && data[3] != 0:
		return append([]byte("\xfe\xff"), data...)
	}
	return data
}

// formatSize formats a limit, which is a multiple of 1 KiB.
func formatSize(n int64) string {
	if n%(1<<20) == 0 {
		return fmt.Sprintf("%d MiB", n>>20)
	}
	return fmt.Sprintf("%d KiB", n>>10)
}

// Text decodes data in the same way as Read. It does not check for valid UTF-8, because secrets and the
// comments next to certificates may contain other bytes.
func Text(data []byte) ([]byte, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil {
		return nil, err
	}

	// Without this, a batch with CR line endings that begins with a comment does nothing, and succeeds.
	if !bytes.ContainsRune(text, '\n') {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text, nil
}

// Reason strips the file name from an error returned by this package, for callers that add the name themselves.
func Reason(err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		return path.Err
	}
	return err
}

// Await returns the result of do, or the context's cause if ctx is done first. If do is blocked on a pipe
// without a writer, it cannot be cancelled and keeps running in the background, so it must be read-only.
func Await[T any](ctx context.Context, do func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := do()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, fmt.Errorf("stopped while reading: %w", context.Cause(ctx))
	}
}
