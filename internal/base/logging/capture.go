package logging

import (
	"log"
	"log/slog"
	"strings"
)

// Capture sends to logger what libraries write with the packages log and log/slog, such as
// net/http about unexpected responses. Otherwise, it would go to standard error in a format of
// its own. release ends this.
func Capture(logger *slog.Logger) (release func()) {
	before, writer, flags := slog.Default(), log.Writer(), log.Flags()
	slog.SetDefault(logger)
	log.SetOutput(libraryWriter{logger}) // slog would use the text as the message, at level info
	log.SetFlags(0)

	return func() {
		slog.SetDefault(before)
		log.SetOutput(writer)
		log.SetFlags(flags)
	}
}

// libraryWriter turns each write into a warning.
type libraryWriter struct{ to *slog.Logger }

// Write implements io.Writer.
func (l libraryWriter) Write(p []byte) (int, error) {
	l.to.Warn("library log message", "detail", strings.TrimSpace(string(p)))
	return len(p), nil
}
