package host

// Value is what a setting has. It is known, absent or unknown, and the zero Value is unknown. Each method asks for one
// of these states, so a detector that tests for what its finding needs cannot be satisfied by an unknown one.
type Value struct {
	text  string
	known bool
}

// maxValue is far above the longest real value, a list of members. It bounds the work of comparing its parts.
const maxValue = 8 << 10

// Known returns a value that is certain. The empty one is absent, as it is for etcd.
func Known(text string) Value {
	if len(text) > maxValue {
		return Value{}
	}
	return Value{text: text, known: true}
}

// Text returns the value. ok is false if it is absent or unknown.
func (v Value) Text() (text string, ok bool) { return v.text, v.text != "" }

// Present reports whether there certainly is a value.
func (v Value) Present() bool { return v.text != "" }

// Absent reports whether there certainly is none.
func (v Value) Absent() bool { return v.Is("") }

// Unknown reports whether only the start of etcd would show the value.
func (v Value) Unknown() bool { return !v.known }

// Is reports whether the value certainly is that text.
func (v Value) Is(text string) bool { return v.known && v.text == text }

// Differs reports whether two values certainly differ.
func (v Value) Differs(other Value) bool { return v.known && other.known && v.text != other.text }

// String is for messages.
func (v Value) String() string {
	if !v.known {
		return "unknown"
	}
	return v.text
}
