package host

// Value is the value of a setting. It is present, absent or unknown, and the zero Value is unknown. Each
// predicate tests for one definite state, so an unknown value cannot accidentally trigger a finding.
type Value struct {
	text  string
	known bool
}

// maxValueBytes is the maximum length of a value in bytes, which bounds the cost of comparing its parts. It is far
// above the longest realistic value, a member list.
const maxValueBytes = 8 << 10

// Known returns a known Value, or an unknown one if text is too long. Empty text counts as absent, as it does
// for etcd.
func Known(text string) Value {
	if len(text) > maxValueBytes {
		return Value{}
	}
	return Value{text: text, known: true}
}

// Text returns the value. ok is false if it is absent or unknown.
func (v Value) Text() (text string, ok bool) { return v.text, v.text != "" }

// Present reports whether the value is known and not empty.
func (v Value) Present() bool { return v.text != "" }

// Absent reports whether the value is known to be empty or unset.
func (v Value) Absent() bool { return v.Is("") }

// Unknown reports whether the value cannot be determined until etcd starts.
func (v Value) Unknown() bool { return !v.known }

// Is reports whether the value is known and equal to text.
func (v Value) Is(text string) bool { return v.known && v.text == text }

// Differs reports whether both values are known and differ.
func (v Value) Differs(other Value) bool { return v.known && other.known && v.text != other.text }

// String returns the value for use in a message, or "unknown".
func (v Value) String() string {
	if !v.known {
		return "unknown"
	}
	return v.text
}
