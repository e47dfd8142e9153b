package cli

import (
	"io"
	"os"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// TerminalWriter writes to a terminal and filters the text through textfile.Visible, because it may come from users
// or servers. Output to pipes and files is not filtered.
type TerminalWriter struct {
	textfile.VisibleWriter
	file *os.File
}

// NewTerminalWriter wraps file in a TerminalWriter, even if file is not a terminal.
func NewTerminalWriter(file *os.File) *TerminalWriter {
	return &TerminalWriter{To: file, file: file}
}

// WrapIfTerminal wraps file in a TerminalWriter if it is a terminal. Otherwise it returns file unchanged.
func WrapIfTerminal(file *os.File) io.Writer {
	if !IsTerminal(file) {
		return file
	}
	return NewTerminalWriter(file)
}

// Direct returns the writer underneath any Output and TerminalWriter wrappers. Use it for output that
// contains intentional control characters.
func Direct(w io.Writer) io.Writer {
	w = Unchecked(w)
	if s, ok := w.(*TerminalWriter); ok {
		return s.file
	}
	return w
}

// IsTerminal reports whether w writes to a terminal.
func IsTerminal(w io.Writer) bool {
	info := fileInfo(Direct(w))
	if info == nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull) // the null device is also a character device
	return err != nil || !os.SameFile(info, null)
}
