package logging

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// maxValueBytes is the length in bytes at which a logged value is truncated, because errors from remote
// servers can be megabytes long. The limit is large enough for a stack trace.
const maxValueBytes = 16 << 10

// toPrintable converts v to a type that both encoders can always print: nil, a boolean, a finite
// number, a string or, for JSON, a structured value that has been encoded already.
func (s *sink) toPrintable(v any) any {
	if sv, ok := v.(slog.Value); ok {
		v = sv.Any()
	}
	switch x := v.(type) {
	case nil, bool, int64, uint64:
		return x
	case float64:
		return jsonSafeFloat(x)
	case string:
		return sanitize(x)
	case []byte:
		return sanitize(string(x))
	case time.Duration:
		return x.String()
	case time.Time:
		return x.UTC().Format(time.RFC3339Nano) // unlike MarshalText, accepts every year
	}
	return s.renderValue(v)
}

// renderValue converts a value of any other type to a printable one. It prefers the text and JSON marshalling
// methods, because types that hide a secret implement them. It never formats v with fmt, which prints
// unexported fields without calling their methods.
func (s *sink) renderValue(v any) (out any) {
	rv := reflect.ValueOf(v)
	defer func() {
		if p := recover(); p == nil {
			return
		}
		if rv.Kind() == reflect.Pointer && rv.IsNil() {
			out = nil
			return
		}
		// Print only the type, as the value may contain a secret.
		out = fmt.Sprintf("<%T panicked>", v)
	}()

	switch x := v.(type) {
	case encoding.TextMarshaler:
		b, err := x.MarshalText()
		if err != nil {
			return fmt.Sprintf("<%T cannot be encoded>", v)
		}
		return sanitize(string(b))
	case error:
		return sanitize(x.Error())
	case json.Marshaler:
		return s.encodeJSON(v)
	case fmt.Stringer:
		return sanitize(x.String())
	}

	return s.encodeJSON(v)
}

// encodeJSON returns v as JSON: a structured value for the JSON encoder, a string for logfmt.
func (s *sink) encodeJSON(v any) any {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return fmt.Sprintf("<%T cannot be encoded>", v)
	}
	text := strings.TrimSuffix(buf.String(), "\n")
	var str string
	if strings.HasPrefix(text, `"`) && json.Unmarshal([]byte(text), &str) == nil {
		return sanitize(str)
	}
	text = sanitize(maskJSONFields(text))
	if s.json && json.Valid([]byte(text)) { // invalid if sanitize truncated it
		return json.RawMessage(text)
	}
	return text
}

// jsonSafeFloat returns f, or a string if JSON cannot represent it, as for NaN.
func jsonSafeFloat(f float64) any {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return strconv.FormatFloat(f, 'g', -1, 64)
	}
	return f
}

// sanitize makes text safe to print: valid UTF-8, limited in length, without credentials, and
// without characters that can control a terminal or reorder a line. The encoders already
// escape line breaks and NUL.
func sanitize(text string) string {
	if n := len(text); n > maxValueBytes {
		text = display.Truncate(text, maxValueBytes, fmt.Sprintf("... (%d bytes)", n))
	}
	return Masked(strings.Map(func(r rune) rune {
		if unprintable(r) {
			return utf8.RuneError
		}
		return r
	}, text))
}

// unprintable reports whether r is DEL, a C1 control (U+009B starts an escape sequence), a bidirectional
// control, or the result of invalid UTF-8.
func unprintable(r rune) bool {
	return r == utf8.RuneError || r >= 0x7f && r <= 0x9f || unicode.Is(unicode.Bidi_Control, r)
}
