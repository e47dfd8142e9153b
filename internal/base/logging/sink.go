package logging

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/go-kit/log"
)

// timestampFormat is the format of a line's timestamp: UTC, with milliseconds.
const timestampFormat = "2006-01-02T15:04:05.000Z07:00"

// sink sits between slog-gokit, which passes a flat list of keys and slog values, and a
// go-kit encoder. Without it, the JSON encoder would print every slog.Value as a string.
type sink struct {
	next log.Logger
	json bool // true if next encodes JSON, which keeps structured values

	mu       sync.Mutex // guards the fields below
	lost     int        // lines that could not be written
	firstErr error      // the first write error
}

// Log implements go-kit's Logger. The key-value pairs up to and including msg are built-in fields. The rest
// are the caller's attributes.
func (s *sink) Log(kv ...any) error {
	own := true
	for i := 0; i+1 < len(kv); i += 2 {
		key, _ := kv[i].(string)
		if own {
			own = key != slog.MessageKey
			kv[i+1] = builtinValue(kv[i+1])
			continue
		}
		key = attrKey(key)
		kv[i], kv[i+1] = key, maskByKey(key, s.toPrintable(kv[i+1]))
	}

	err := s.next.Log(kv...)
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.lost++
		s.firstErr = cmp.Or(s.firstErr, err)
	}
	return err
}

// flush returns an error if any lines could not be written.
func (s *sink) flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lost == 0 {
		return nil
	}
	return fmt.Errorf("%d log lines could not be written; the first error was: %w", s.lost, s.firstErr)
}

// builtinValue makes the value of a built-in field, such as time or msg, printable. Strings are sanitised
// because, although our own messages are constant, messages from net/http may contain anything.
func builtinValue(v any) any {
	switch x := v.(type) {
	case time.Time:
		return x.UTC().Format(timestampFormat)
	case string:
		return sanitize(x)
	}
	return v // The only other built-in value is the log level.
}

// attrKey sanitises an attribute key. A key that collides with a built-in field gets a prefix, because
// duplicate keys would be dropped in JSON and ambiguous in logfmt. Characters that logfmt does not allow are
// replaced. So is an empty key, which would make logfmt drop the whole line.
func attrKey(key string) string {
	switch key {
	case slog.LevelKey, slog.MessageKey, slog.TimeKey, "caller":
		return "attr_" + key
	case "":
		return "_"
	}
	return strings.Map(func(r rune) rune {
		if r <= ' ' || r == '=' || r == '"' || unprintable(r) {
			return '_'
		}
		return r
	}, key)
}
