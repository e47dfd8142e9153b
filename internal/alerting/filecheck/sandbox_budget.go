package filecheck

import (
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"text/template"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// These limits apply to one run of one template.
const (
	maxSteps   = 200_000
	maxNesting = 500      // depth of nested loops and template calls
	maxBytes   = 32 << 20 // combined size of the output and all values
)

// These are the fixed sizes in bytes that are charged to the budget for each value, in addition to any text
// that it contains. A fixed size is safe for structs because templates cannot create them, so none is larger
// than the structs in the sample data.
const (
	valueBytes  = 64
	structBytes = 1 << 10
)

// limitError describes the limit that a template has exceeded, such as "200000 steps".
type limitError string

func (e limitError) Error() string { return "the template exceeds the limit of " + string(e) }

// budget tracks the resources used by one template run. It is also the io.Writer for the output, which it
// counts and discards.
type budget struct {
	interrupted           func() error
	steps, nesting, bytes int
}

// Write implements io.Writer.
func (b *budget) Write(p []byte) (int, error) { return len(p), b.spend(len(p)) }

// spend charges one step and the given number of bytes to the budget.
func (b *budget) spend(bytes int) error {
	b.steps++
	b.bytes += bytes
	return b.checkLimits(0)
}

// checkLimits returns an error if a limit has been exceeded, or would be exceeded by the given number of additional bytes.
func (b *budget) checkLimits(more float64) error {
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

// functions returns the instrumentation functions, and guarded replacements for some template functions. The
// replaced functions can multiply the size of their arguments, so they must check the budget before they
// build a result.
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
	if err := b.checkLimits(float64(len(separator)) * float64(len(list))); err != nil {
		return "", err
	}
	return strings.Join(list, separator), nil
}

// compileRegexp compiles a regular expression if the budget allows it, estimating structBytes for each byte of the pattern.
func (b *budget) compileRegexp(pattern string) (*regexp.Regexp, error) {
	if err := b.checkLimits(structBytes * float64(len(pattern))); err != nil {
		return nil, err
	}
	return regexp.Compile(pattern)
}

func (b *budget) match(pattern, text string) (bool, error) {
	expression, err := b.compileRegexp(pattern)
	return err == nil && expression.MatchString(text), err
}

func (b *budget) replaceAll(pattern, replacement, text string) (string, error) {
	if err := b.checkLimits(float64(len(replacement)) * float64(len(text))); err != nil {
		return "", err
	}
	expression, err := b.compileRegexp(pattern)
	if err != nil {
		return "", err
	}
	return expression.ReplaceAllString(text, replacement), nil
}

// verbOptions matches the flags, width, precision and argument indexes of a printf verb.
var verbOptions = lazyregexp.New(`%[-+# .*\d\[\]]*`)

// printf calls fmt.Sprintf if the budget allows for the worst case, in which every verb prints the largest
// argument and pads each of its elements.
func (b *budget) printf(format string, args ...any) (string, error) {
	var largest, star float64 // star is the widest padding that %* could take from an argument.
	for _, arg := range args {
		v := reflect.ValueOf(arg)
		largest = max(largest, float64(sizeOf(v, 0)))
		if v.CanInt() {
			star = max(star, math.Abs(float64(v.Int())))
		}
	}
	if err := b.checkLimits(float64(strings.Count(format, "%")) * max(largest, valueBytes)); err != nil {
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
	if err := b.checkLimits(padding * largest / valueBytes); err != nil {
		return "", err
	}
	return fmt.Sprintf(format, args...), nil
}

// sizeOf estimates the printed size of a value in bytes. It stops once the size exceeds maxBytes, because a
// list can contain itself or many references to another list.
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
