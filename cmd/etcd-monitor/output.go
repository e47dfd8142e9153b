package main

import (
	"context"
	"io"
	"os"
)

// output is standard output. It remembers the first error, so that no command can succeed
// although its output was lost, as on a full disk.
type output struct {
	to io.Writer

	failed context.Context // ends with the first error, which is its cause
	fail   context.CancelCauseFunc
}

func newOutput(to io.Writer) *output {
	o := &output{to: to}
	o.failed, o.fail = context.WithCancelCause(context.Background())
	return o
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (int, error) {
	n, err := o.to.Write(p)
	if err != nil {
		o.fail(err)
	}
	return n, err
}

// lost returns the first error of Write.
func (o *output) lost() error { return context.Cause(o.failed) }

// unchecked returns the writer behind an output. Any other writer is returned as it is.
func unchecked(w io.Writer) io.Writer {
	if o, ok := w.(*output); ok {
		return o.to
	}
	return w
}

// helpWriter hides the errors of an output from kingpin, which would panic.
type helpWriter struct{ to io.Writer }

// Write implements io.Writer.
func (h helpWriter) Write(p []byte) (int, error) {
	_, _ = h.to.Write(p) // output remembers the error
	return len(p), nil
}

// canFill reports whether w is a file whose writes can fail without a signal, unlike a pipe.
func canFill(w io.Writer) bool {
	info := fileInfo(w)
	if info == nil {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return info.Mode().IsRegular() || info.Mode()&os.ModeDevice != 0 && err == nil && !os.SameFile(info, null)
}

// sameFile reports whether both writers are one file, as after 2>&1.
func sameFile(a, b io.Writer) bool { return os.SameFile(fileInfo(a), fileInfo(b)) }

// fileInfo describes the file behind w; nil if there is none.
func fileInfo(w io.Writer) os.FileInfo {
	file, ok := unchecked(w).(*os.File)
	if !ok {
		return nil
	}
	info, err := file.Stat()
	if err != nil {
		return nil
	}
	return info
}
