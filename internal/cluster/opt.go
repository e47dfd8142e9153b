package cluster

// Opt is a value that may be unknown. The zero Opt is unknown. Its accessors force the caller to
// handle the unknown case, so that it is never mistaken for false or 0.
type Opt[T any] struct {
	V  T // Use the accessors. Only this file and tests read V directly.
	OK bool
}

// Known returns an Opt that holds v.
func Known[T any](v T) Opt[T] { return Opt[T]{V: v, OK: true} }

// KnownIf returns an Opt that holds v if the condition is true, and is unknown otherwise.
func KnownIf[T any](v T, condition bool) Opt[T] {
	if !condition {
		return Opt[T]{}
	}
	return Known(v)
}

// Get returns the value, and whether it is known.
func (o Opt[T]) Get() (value T, known bool) { return o.V, o.OK }

// Or returns the value, or fallback if it is unknown.
func (o Opt[T]) Or(fallback T) T {
	if !o.OK {
		return fallback
	}
	return o.V
}

// Ptr returns a pointer to a copy of the value. If the value is unknown, it returns nil, which JSON
// encodes as null.
func (o Opt[T]) Ptr() *T {
	if !o.OK {
		return nil
	}
	return &o.V
}

// Map applies convert to a known value. An unknown value stays unknown.
func Map[T, U any](o Opt[T], convert func(T) U) Opt[U] {
	if !o.OK {
		return Opt[U]{}
	}
	return Known(convert(o.V))
}

// IsTrue reports whether o is known and true. Note that !IsTrue(o) means false or unknown.
func IsTrue(o Opt[bool]) bool { return o.OK && o.V }

// IsFalse reports whether o is known and false. Note that !IsFalse(o) means true or unknown.
func IsFalse(o Opt[bool]) bool { return o.OK && !o.V }
