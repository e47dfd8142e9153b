package cli

import (
	"context"
	"io"
	"os"
)

// Output is standard output. It remembers the first error, so that no command can succeed
// although its output was lost, as on a full disk.
type Output struct {
	to io.Writer

	failed context.Context // ends with the first error, which is its cause
	fail   context.CancelCauseFunc
}

// NewOutput returns an Output that writes to another writer.
func NewOutput(to io.Writer) *Output {
	o := &Output{to: to}
	o.failed, o.fail = context.WithCancelCause(context.Background())
	return o
}

// Write implements io.Writer.
func (o *Output) Write(p []byte) (int, error) {
	n, err := o.to.Write(p)
	if err != nil {
		o.fail(err)
	}
	return n, err
}

// OnError calls f after the first error of Write, unless stop is called before.
func (o *Output) OnError(f func()) (stop func() bool) { return context.AfterFunc(o.failed, f) }

// Err returns the first error of Write.
func (o *Output) Err() error { return context.Cause(o.failed) }

// Unchecked returns the writer behind an Output. Any other writer is returned as it is.
func Unchecked(w io.Writer) io.Writer {
	if o, ok := w.(*Output); ok {
		return o.to
	}
	return w
}

// helpWriter hides the errors of an Output from kingpin, which would panic.
type helpWriter struct{ to io.Writer }

// Write implements io.Writer.
func (h helpWriter) Write(p []byte) (int, error) {
	_, _ = h.to.Write(p) // Output remembers the error
	return len(p), nil
}

// CanFill reports whether w is a file whose writes can fail without a signal, unlike a pipe.
func CanFill(w io.Writer) bool {
	info := fileInfo(w)
	if info == nil {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return info.Mode().IsRegular() || info.Mode()&os.ModeDevice != 0 && err == nil && !os.SameFile(info, null)
}

// SameFile reports whether both writers are one file, as after 2>&1.
func SameFile(a, b io.Writer) bool { return os.SameFile(fileInfo(a), fileInfo(b)) }

// fileInfo describes the file behind w; nil if there is none.
func fileInfo(w io.Writer) os.FileInfo {
	file, ok := Unchecked(w).(*os.File)
	if !ok {
		return nil
	}
	info, err := file.Stat()
	if err != nil {
		return nil
	}
	return info
}
