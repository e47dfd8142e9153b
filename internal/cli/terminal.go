package cli

import (
	"io"
	"os"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Screen is a terminal that shows text of users and servers as textfile.Visible returns it.
// Pipes and files get every text as it is.
type Screen struct {
	textfile.VisibleWriter
	file *os.File
}

// NewScreen returns file as a Screen, whatever it is.
func NewScreen(file *os.File) *Screen {
	return &Screen{VisibleWriter: textfile.VisibleWriter{To: file}, file: file}
}

// OnScreen returns file, as a Screen if it is a terminal.
func OnScreen(file *os.File) io.Writer {
	if !IsTerminal(file) {
		return file
	}
	return NewScreen(file)
}

// Direct returns the terminal behind a Screen, for output with control characters of our own.
// Any other writer is returned as Unchecked does.
func Direct(w io.Writer) io.Writer {
	w = Unchecked(w)
	if s, ok := w.(*Screen); ok {
		return s.file
	}
	return w
}

// IsTerminal reports whether w writes to a terminal.
func IsTerminal(w io.Writer) bool {
	file, ok := Direct(w).(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull) // is such a device, too
	return err != nil || !os.SameFile(info, null)
}
