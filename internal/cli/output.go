package cli

import (
	"context"
	"io"
	"os"
)

// Output wraps standard output and records the first write error, so that a command cannot succeed after its
// output was lost, for example on a full disk.
type Output struct {
	to io.Writer

	failed context.Context // cancelled by the first write error, with that error as the cause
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

// OnError arranges for f to be called after the first write error. Calling stop beforehand prevents the call.
func (o *Output) OnError(f func()) (stop func() bool) { return context.AfterFunc(o.failed, f) }

// Err returns the first write error, or nil if there was none.
func (o *Output) Err() error { return context.Cause(o.failed) }

// Unchecked returns the writer underneath any wrappers that watch for write errors.
func Unchecked(w io.Writer) io.Writer {
	switch w := w.(type) {
	case *Output:
		return Unchecked(w.to)
	case *pipeWatcher:
		return Unchecked(w.to)
	}
	return w
}

// helpWriter hides write errors from kingpin, which would panic on them.
type helpWriter struct{ to io.Writer }

// Write implements io.Writer.
func (h helpWriter) Write(p []byte) (int, error) {
	_, _ = h.to.Write(p) // The underlying Output records any error.
	return len(p), nil
}

// IsFileOrDevice reports whether w is a regular file or a device other than the null device. Writes to these can
// fail silently, whereas a broken pipe raises a signal.
func IsFileOrDevice(w io.Writer) bool {
	info := fileInfo(w)
	if info == nil {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return info.Mode().IsRegular() || info.Mode()&os.ModeDevice != 0 && err == nil && !os.SameFile(info, null)
}

// SameFile reports whether a and b write to the same file, as they do after 2>&1.
func SameFile(a, b io.Writer) bool { return os.SameFile(fileInfo(a), fileInfo(b)) }

// fileInfo returns information about the file that w writes to, or nil if w is not a file.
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
