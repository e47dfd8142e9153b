package logging

import (
	"log"
	"log/slog"
	"strings"
)

// Capture redirects the default log and log/slog output to logger until release is called. Otherwise library
// messages, such as net/http's warnings about unexpected responses, would go to standard error in a different
// format.
func Capture(logger *slog.Logger) (release func()) {
	before, writer, flags := slog.Default(), log.Writer(), log.Flags()
	slog.SetDefault(logger)
	log.SetOutput(libraryWriter{logger}) // Otherwise slog would log the raw text as an info message.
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
