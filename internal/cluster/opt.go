package cluster

// Opt is a value that may be unknown. The zero Opt is unknown. Each way to read it makes the
// caller say what happens then, so that unknown is never taken for "no" or 0 by accident.
type Opt[T any] struct {
	V  T // Only this file and tests read it.
	OK bool
}

// Known returns an Opt that holds v.
func Known[T any](v T) Opt[T] { return Opt[T]{V: v, OK: true} }

// Get returns the value, and whether it is known.
func (o Opt[T]) Get() (value T, known bool) { return o.V, o.OK }

// Or returns the value, or fallback if it is unknown.
func (o Opt[T]) Or(fallback T) T {
	if !o.OK {
		return fallback
	}
	return o.V
}

// Ptr returns a pointer to a copy of the value, or nil, which is null in JSON, if it is unknown.
func (o Opt[T]) Ptr() *T {
	if !o.OK {
		return nil
	}
	return &o.V
}

// Map converts a value that is known. One that is unknown stays so.
func Map[T, U any](o Opt[T], convert func(T) U) Opt[U] {
	if !o.OK {
		return Opt[U]{}
	}
	return Known(convert(o.V))
}

// IsTrue reports whether a fact is known to be true. Its negation includes the unknown.
func IsTrue(o Opt[bool]) bool { return o.OK && o.V }

// IsFalse reports whether a fact is known to be false. Its negation includes the unknown.
func IsFalse(o Opt[bool]) bool { return o.OK && !o.V }
