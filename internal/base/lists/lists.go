// Package lists has the operations on slices that the standard library lacks. None of them modifies the elements of
// its argument.
package lists

import "slices"

// Map returns the result of convert for each element. For an empty list it returns nil, which JSON encodes as null.
func Map[T, U any](list []T, convert func(T) U) []U {
	if len(list) == 0 {
		return nil
	}
	return MapNonNil(list, convert)
}

// MapNonNil is like [Map], but never returns nil, so JSON encodes an empty result as [].
func MapNonNil[T, U any](list []T, convert func(T) U) []U {
	converted := make([]U, len(list))
	for i, element := range list {
		converted[i] = convert(element)
	}
	return converted
}

// Filter returns a new list of the elements that match, or nil if none does.
func Filter[T any](list []T, matches func(T) bool) (kept []T) {
	for _, element := range list {
		if matches(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// Find returns the first element that matches, and whether there is one.
func Find[T any](list []T, matches func(T) bool) (found T, ok bool) {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return list[i], true
	}
	return found, false
}

// First returns the first element that matches, or the zero value if none does.
func First[T any](list []T, matches func(T) bool) T {
	found, _ := Find(list, matches)
	return found
}

// FirstInPlace returns a pointer to the first element that matches, or nil if none does. It copies no element.
func FirstInPlace[T any](list []T, matches func(*T) bool) *T {
	for i := range list {
		if matches(&list[i]) {
			return &list[i]
		}
	}
	return nil
}

// Count returns the number of elements that match.
func Count[T any](list []T, matches func(T) bool) (n int) {
	for _, element := range list {
		if matches(element) {
			n++
		}
	}
	return n
}

// Sum adds up the amounts of the elements, in their order.
func Sum[T any, N ~int | ~int64 | ~float64](list []T, amount func(T) N) (sum N) {
	for _, element := range list {
		sum += amount(element)
	}
	return sum
}

// AppendNew appends an element unless the list already contains it.
func AppendNew[T comparable](list []T, element T) []T {
	if slices.Contains(list, element) {
		return list
	}
	return append(list, element)
}
