// Package wire reads individual fields of protobuf messages without generated types and without copying.
package wire

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field is a field of a protobuf message.
type Field struct {
	Number  protowire.Number
	Integer uint64 // value of a varint field
	Bytes   []byte // value of a string, bytes or message field
}

// Fields iterates over the fields of a message. On malformed input it yields a zero Field with false, and stops.
func Fields(message []byte) iter.Seq2[Field, bool] {
	return func(yield func(Field, bool) bool) {
		for len(message) > 0 {
			number, kind, n := protowire.ConsumeTag(message)
			f := Field{Number: number}
			if n > 0 {
				message = message[n:]
				switch kind {
				case protowire.VarintType:
					f.Integer, n = protowire.ConsumeVarint(message)
				case protowire.BytesType:
					f.Bytes, n = protowire.ConsumeBytes(message)
				default:
					n = protowire.ConsumeFieldValue(number, kind, message)
				}
			}

			if n < 0 {
				yield(Field{}, false)
				return
			}
			if !yield(f, true) {
				return
			}
			message = message[n:]
		}
	}
}

// Find returns the first field with the given number, or a zero Field if there is none.
func Find(message []byte, number protowire.Number) Field {
	for f := range Fields(message) {
		if f.Number == number {
			return f
		}
	}
	return Field{}
}
