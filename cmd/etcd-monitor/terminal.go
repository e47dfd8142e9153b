package main

import (
	"io"
	"os"

	"github.com/etcd-monitor/etcd-monitor/internal/textfile"
)

// screen is a terminal that shows text of users and servers as textfile.Visible returns it.
// Pipes and files get every text as it is.
type screen struct {
	textfile.VisibleWriter
	file *os.File
}

// onScreen returns file, as a screen if it is a terminal.
func onScreen(file *os.File) io.Writer {
	if !terminal(file) {
		return file
	}
	return &screen{textfile.VisibleWriter{To: file}, file}
}

// direct returns the terminal behind a screen, for output with control characters of our own.
// Any other writer is returned as unchecked does.
func direct(w io.Writer) io.Writer {
	w = unchecked(w)
	if s, ok := w.(*screen); ok {
		return s.file
	}
	return w
}

func terminal(w io.Writer) bool {
	file, ok := direct(w).(*os.File)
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
