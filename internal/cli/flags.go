package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// flag is a flag whose value is stored in a variable. Unlike those of kingpin, its errors
// name the flag.
type flag[T any] struct {
	name  string
	parse func(string) (T, error)
	to    *T
	text  string
}

// Set implements kingpin.Value.
func (f *flag[T]) Set(s string) error {
	v, err := f.parse(s)
	if err != nil {
		return fmt.Errorf("--%s: %w", f.name, err)
	}
	*f.to, f.text = v, s
	return nil
}

// String implements kingpin.Value.
func (f *flag[T]) String() string { return f.text }

// IsBoolFlag tells kingpin whether the flag needs no value: --name, --no-name.
func (f *flag[T]) IsBoolFlag() bool {
	_, is := any(f.to).(*bool)
	return is
}

// SetFlag adds a flag; def is its default, or "".
func SetFlag[T any](cmd *kingpin.CmdClause, to *T, name, def, help string, parse func(string) (T, error)) *kingpin.FlagClause {
	clause := cmd.Flag(name, help)
	if def != "" {
		clause.Default(def)
	}
	clause.SetValue(&flag[T]{name: name, parse: parse, to: to})
	return clause
}

// TextFlag is a flag that is parsed later, so that all errors can be reported together.
type TextFlag struct {
	Text     string
	IsSwitch bool
	Given    bool // on the command line, not by a variable or a default
}

// Set implements kingpin.Value.
func (f *TextFlag) Set(s string) error {
	f.Text = s
	return nil
}

// String implements kingpin.Value.
func (f *TextFlag) String() string { return f.Text }

// IsBoolFlag tells kingpin whether the flag needs no value.
func (f *TextFlag) IsBoolFlag() bool { return f.IsSwitch }

// Duration returns a parser for durations that are not shorter than least.
func Duration(least time.Duration) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		d, err := config.ParseDuration(s)
		if err != nil {
			return 0, fmt.Errorf("%q %w", s, err)
		}
		if d < least {
			return 0, fmt.Errorf("%s is less than %s", s, least)
		}
		return d, nil
	}
}

// OrZero returns a parser that also accepts 0, which turns the feature off.
func OrZero(parse func(string) (time.Duration, error)) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		if d, err := config.ParseDuration(s); err == nil && d == 0 {
			return 0, nil
		}
		return parse(s)
	}
}

// Bool parses true or false.
func Bool(s string) (bool, error) {
	v, err := strconv.ParseBool(s)
	if err != nil {
		return false, fmt.Errorf("%q is not true or false", s)
	}
	return v, nil
}

// Number parses a number that is not negative.
func Number(s string) (float64, error) {
	v, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a number", s)
	}
	if !(v >= 0 && v <= 1e12) { // also rejects NaN
		return 0, fmt.Errorf("%s is not between 0 and 10^12", s)
	}
	return v, nil
}

// OneOf returns a parser that accepts only the given words.
func OneOf(words ...string) func(string) (string, error) {
	return func(s string) (string, error) {
		if !slices.Contains(words, s) {
			return "", fmt.Errorf("%q is not one of %s", s, strings.Join(words, ", "))
		}
		return s, nil
	}
}

// KeyFlag is the flag of one key.
type KeyFlag struct {
	config.Flag
	TextFlag
}
