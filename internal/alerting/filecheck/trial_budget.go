package filecheck

import (
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"text/template"
)

// These limits apply to one run of one template.
const (
	maxSteps   = 200_000
	maxNesting = 500      // of loops and calls
	maxBytes   = 32 << 20 // of the output and all values together
)

// These are the bytes that a value counts for beside its text. Templates cannot build structs,
// so those stay as small as the samples.
const (
	valueBytes  = 64
	structBytes = 1 << 10
)

// limitError is the limit that a template has exceeded, with its unit.
type limitError string

func (e limitError) Error() string { return "the template exceeds the limit of " + string(e) }

// budget counts what a trial has used. As a writer, it discards the output.
type budget struct {
	interrupted           func() error
	steps, nesting, bytes int
}

// Write implements io.Writer.
func (b *budget) Write(p []byte) (int, error) { return len(p), b.spend(len(p)) }

// spend counts a step that has produced that many bytes.
func (b *budget) spend(bytes int) error {
	b.steps++
	b.bytes += bytes
	return b.check(0)
}

// check returns an error if a limit is exceeded, or would be with more bytes.
func (b *budget) check(more float64) error {
	switch {
	case b.steps > maxSteps:
		return limitError(fmt.Sprintf("%d steps", maxSteps))
	case b.nesting > maxNesting:
		return limitError(fmt.Sprintf("%d levels of nested loops and calls", maxNesting))
	case float64(b.bytes)+more > maxBytes:
		return limitError(fmt.Sprintf("%d MiB for its output and values", maxBytes>>20))
	}
	return b.interrupted()
}

// functions returns those that a trial inserts, and those that it replaces. The latter multiply
// the sizes of their arguments, so it would be too late to count their result.
func (b *budget) functions() template.FuncMap {
	return template.FuncMap{
		countFunction: func(v reflect.Value) (reflect.Value, error) { return v, b.spend(sizeOf(v, 0)) },
		enterFunction: func() string { b.nesting++; return "" },
		leaveFunction: func() string { b.nesting--; return "" },

		"join":         b.join,
		"match":        b.match,
		"printf":       b.printf,
		"reReplaceAll": b.replaceAll,
	}
}

func (b *budget) join(separator string, list []string) (string, error) {
	if err := b.check(float64(len(separator)) * float64(len(list))); err != nil {
		return "", err
	}
	return strings.Join(list, separator), nil
}

// compile assumes a struct for each byte of the pattern.
func (b *budget) compile(pattern string) (*regexp.Regexp, error) {
	if err := b.check(structBytes * float64(len(pattern))); err != nil {
		return nil, err
	}
	return regexp.Compile(pattern)
}

func (b *budget) match(pattern, text string) (bool, error) {
	expression, err := b.compile(pattern)
	return err == nil && expression.MatchString(text), err
}

func (b *budget) replaceAll(pattern, replacement, text string) (string, error) {
	if err := b.check(float64(len(replacement)) * float64(len(text))); err != nil {
		return "", err
	}
	expression, err := b.compile(pattern)
	if err != nil {
		return "", err
	}
	return expression.ReplaceAllString(text, replacement), nil
}

// verbOptions matches a verb of printf up to its letter.
var verbOptions = regexp.MustCompile(`%[-+# .*\d\[\]]*`)

// printf assumes the worst: each verb prints the largest argument, and pads each of its elements.
func (b *budget) printf(format string, args ...any) (string, error) {
	var largest, star float64 // A star takes the width from an argument.
	for _, arg := range args {
		v := reflect.ValueOf(arg)
		largest = max(largest, float64(sizeOf(v, 0)))
		if v.CanInt() {
			star = max(star, math.Abs(float64(v.Int())))
		}
	}
	if err := b.check(float64(strings.Count(format, "%")) * max(largest, valueBytes)); err != nil {
		return "", err
	}

	var padding float64
	for _, options := range verbOptions.FindAllString(format, -1) {
		padding += star * float64(strings.Count(options, "*"))
		for digits := range strings.FieldsFuncSeq(options, func(r rune) bool { return r < '0' || r > '9' }) {
			width, _ := strconv.ParseFloat(digits, 64) // It is +Inf if there are too many digits.
			padding += width
		}
	}
	if err := b.check(padding * largest / valueBytes); err != nil {
		return "", err
	}
	return fmt.Sprintf(format, args...), nil
}

// sizeOf estimates the bytes that a value takes when it is printed. It stops above maxBytes,
// because a list can contain another one many times, or itself.
func sizeOf(v reflect.Value, depth int) int {
	if depth > maxNesting {
		return maxBytes + 1
	}

	size := valueBytes
	switch v.Kind() {
	case reflect.String:
		return size + v.Len()
	case reflect.Struct, reflect.Pointer:
		return structBytes
	case reflect.Interface:
		return sizeOf(v.Elem(), depth)
	case reflect.Slice, reflect.Map:
		for key, element := range v.Seq2() {
			size += sizeOf(key, depth+1) + sizeOf(element, depth+1)
			if size > maxBytes {
				break
			}
		}
	}
	return size
}
