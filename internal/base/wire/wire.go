// Package wire reads single fields of protobuf messages, without their types and without copying.
package wire

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field is a field of a protobuf message.
type Field struct {
	Number  protowire.Number
	Integer uint64 // of a varint
	Bytes   []byte // of a text, bytes or message
}

// Fields returns the fields of a message, and false instead of one that cannot be read.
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

// Find returns the first field of a message with that number, or an empty one.
func Find(message []byte, number protowire.Number) Field {
	for f := range Fields(message) {
		if f.Number == number {
			return f
		}
	}
	return Field{}
}
