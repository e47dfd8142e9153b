// Package textfile reads files that people wrote, as editors, shells and
// spreadsheets save them: with or without a byte-order mark, in UTF-8 or UTF-16,
// with the line ends of any system.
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

// MaxSecret is the maximum size of a file with a password or token, in bytes.
const MaxSecret = 4 << 10

// Read returns the text of a file of at most limit bytes, in UTF-8 and without a
// byte-order mark. The file may be a pipe; Await limits how long that takes. All
// errors are of type *fs.PathError.
func Read(name string, limit int64) ([]byte, error) {
	return read(name, limit, false)
}

// ReadRegular is Read for files that are read again later. It refuses pipes and
// devices: a pipe is empty the second time, and could block us at any time. It
// gives up on a file system that does not respond, see Promptly.
func ReadRegular(name string, limit int64) ([]byte, error) {
	return Promptly(name, func() ([]byte, error) { return read(name, limit, true) })
}

// Secret returns the password or token in a file, without the line end that
// follows it. Everything else belongs to the secret, spaces included.
func Secret(name string) (string, error) {
	text, err := ReadRegular(name, MaxSecret)
	return strings.TrimRight(string(text), "\r\n"), err
}

func read(name string, limit int64, regular bool) ([]byte, error) {
	fail := func(err error) ([]byte, error) { return nil, &fs.PathError{Op: "read", Path: name, Err: err} }

	info, err := os.Stat(name) // before Open, which waits until a pipe has a writer
	switch {
	case err != nil:
		return nil, err
	case info.IsDir() && !regular:
		return fail(errors.New("is a directory"))
	case regular && !info.Mode().IsRegular():
		return fail(errors.New("not a regular file"))
	case info.Mode().IsRegular() && info.Size() > limit:
		return fail(fmt.Errorf("the file is larger than %s (%d bytes)", size(limit), info.Size()))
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
		return fail(fmt.Errorf("the file is larger than %s", size(limit)))
	}

	if data, err = Text(data); err != nil {
		return fail(err)
	}
	return data, nil
}

// size formats a limit, which is a multiple of 1 KiB.
func size(n int64) string {
	if n%(1<<20) == 0 {
		return fmt.Sprintf("%d MiB", n>>20)
	}
	return fmt.Sprintf("%d KiB", n>>10)
}

// Text returns the text in data as Read does. It does not check that the text is
// valid UTF-8: secrets, and comments beside certificates, need not be.
func Text(data []byte) ([]byte, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil {
		return nil, err
	}
	if !bytes.ContainsRune(text, '\n') { // the line ends of old Macs
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	// Text around certificates does no harm.
	if first := bytes.TrimLeft(text, " \r\n"); bytes.HasPrefix(first, []byte("```")) && !bytes.Contains(text, []byte(begin)) {
		line := 1 + bytes.Count(text[:len(text)-len(first)], []byte("\n"))
		return nil, fmt.Errorf("line %d, column 1: the text begins with a Markdown code fence (```): remove the opening and closing fences", line)
	}
	return text, nil
}

// Reason returns the reason of an error of this package without the name of the
// file, for callers that add the name themselves.
func Reason(err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		return path.Err
	}
	return err
}

// Await returns what do returns, or the cause of ctx's end if that comes first. Do
// may wait for a pipe to which nobody writes, and nothing can end that: it stays
// behind, so it must only read.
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
