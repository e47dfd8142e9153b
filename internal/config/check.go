package config

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// check validates a value. Its error message is a phrase such as "is not ...", which the caller appends to the value.
type check func(v any) error

// allChecks returns a check that runs the given checks in order and stops at the first error.
func allChecks(checks ...check) check {
	return func(v any) error {
		for _, c := range checks {
			if err := c(v); err != nil {
				return err
			}
		}
		return nil
	}
}

// within checks that a number is in a range, bounds included. It rejects NaN.
func within(low, high float64) check {
	return func(v any) error {
		if n := toFloat(v); !(n >= low && n <= high) {
			return fmt.Errorf("is not between %s and %s", formatValue(low), formatValue(high))
		}
		return nil
	}
}

// checkPositive checks that a number is greater than 0. It rejects NaN and infinity.
func checkPositive(v any) error {
	if n := toFloat(v); !(n > 0 && n < 1e15) {
		return errors.New("is not a positive number")
	}
	return nil
}

// toFloat converts any numeric value to a float64.
func toFloat(v any) float64 {
	switch v := v.(type) {
	case int64:
		return float64(v)
	case size:
		return float64(v)
	case seconds:
		return float64(v)
	}
	return v.(float64)
}

// checkRatio checks a fraction. For a value such as 5, it suggests 0.05, as the user probably
// means 5 percent.
func checkRatio(v any) error {
	n := v.(float64)
	if n > 1 && n <= 100 {
		return fmt.Errorf("is not between 0 and 1 (write %.10g for %s%%)", n/100, formatValue(n))
	}
	return within(0, 1)(v)
}

// durationWithin checks that a duration is in a range, bounds included.
func durationWithin(low, high time.Duration) check {
	return func(v any) error {
		switch d := v.(time.Duration); {
		case d < low:
			return fmt.Errorf("is less than %s", FormatDuration(low))
		case d > high:
			return fmt.Errorf("is more than %s", FormatDuration(high))
		}
		return nil
	}
}

// oneOf returns a check that accepts only the given words.
func oneOf(words ...string) check {
	return func(v any) error {
		if slices.Contains(words, v.(string)) {
			return nil
		}
		return fmt.Errorf("is not one of %s%s", strings.Join(words, ", "), didYouMean(ClosestMatch(v.(string), words)))
	}
}

// each applies a check to every element of a list.
func each(c check) check {
	return func(v any) error {
		for _, e := range v.([]string) {
			if err := c(e); err != nil {
				return fmt.Errorf("%s %w", Quote(e), err)
			}
		}
		return nil
	}
}

// checkUnquoted rejects a value that still includes quotes intended for a shell, a template or an env file. The
// quotes would become part of the file name or password.
func checkUnquoted(v any) error {
	err := errors.New("includes literal quotes: remove them")
	switch v := v.(type) {
	case string:
		if textfile.Quoted(v) {
			return err
		}
	case Secret:
		if textfile.Quoted(v.Reveal()) {
			return fmt.Errorf("%w, or put the secret in a file if the quotes are part of it", err)
		}
	case []string:
		return each(checkUnquoted)(v)
	case map[string]string:
		return each(checkUnquoted)(slices.Sorted(maps.Values(v)))
	case map[string]Secret:
		for name, secret := range v {
			if textfile.Quoted(secret.Reveal()) {
				return fmt.Errorf("%s %w", Quote(name), err)
			}
		}
	}
	return nil
}

func notEmpty(v any) error {
	if v == "" {
		return errors.New("is empty")
	}
	return nil
}

// clusterName checks the name of a cluster, which is used as a label value.
func clusterName(v any) error {
	s := v.(string)
	if s == "" || len(s) > 128 || !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f || r == 0xfffd }) {
		return errors.New("is not a valid name: use 1 to 128 printable characters")
	}
	return nil
}

var domainPattern = lazyregexp.New(`^([a-zA-Z0-9_]([a-zA-Z0-9_-]{0,61}[a-zA-Z0-9_])?\.)*[a-zA-Z0-9_]([a-zA-Z0-9_-]{0,61}[a-zA-Z0-9_])?\.?$`)

// checkDomain checks a DNS domain name.
func checkDomain(v any) error {
	if s := v.(string); s != "" && (len(s) > 253 || !domainPattern.MatchString(s)) {
		return errors.New("is not a domain like etcd.example.com")
	}
	return nil
}

// checkWebURL checks a URL. It rejects credentials in the URL, because URLs are displayed.
func checkWebURL(v any) error {
	s, ok := v.(string)
	if !ok {
		s = v.(Secret).Reveal()
	}
	if s == "" {
		return nil
	}
	u, err := url.Parse(s)
	switch {
	case isPlaceholder(s) && (err != nil || u.Hostname() == ""):
		return errors.New(placeholderMessage)
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "":
		return errors.New("is not a URL like https://monitor.example.com")
	case u.User != nil:
		return errors.New("must not contain a user name or password")
	}
	if port := u.Port(); port != "" {
		if _, err := strconv.ParseUint(port, 10, 16); err != nil {
			return errors.New("has a port that is not between 0 and 65535")
		}
	}
	return nil
}

// externalURL validates a URL whose path becomes the prefix of all routes. The path must be clean, because
// http.ServeMux cleans request paths and would never match it otherwise. Braces and spaces are rejected
// because they are special in ServeMux patterns.
func externalURL(v any) error {
	if err := checkWebURL(v); err != nil || v == "" {
		return err
	}
	u, err := url.Parse(v.(string))
	if err != nil || u.RawQuery != "" || u.Fragment != "" {
		return errors.New("is not a URL like https://monitor.example.com/etcd")
	}
	prefix := strings.TrimRight(u.Path, "/")
	special := func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || r == utf8.RuneError || strings.ContainsRune("{}%", r)
	}
	if prefix != "" && path.Clean(prefix) != prefix || strings.ContainsFunc(prefix, special) || strings.Contains(strings.ToLower(u.RawPath), "%2f") {
		return errors.New("has a path that is not a valid route prefix: use a path like /etcd, without spaces, braces, dots or empty segments")
	}
	return nil
}

// unreservedPrefix rejects key prefixes that belong to other programs.
func unreservedPrefix(v any) error {
	return CheckPrefix(v.(string))
}

// emailAddress checks an e-mail address for obvious typos.
func emailAddress(v any) error {
	if s := v.(string); s != "" {
		local, host, ok := strings.Cut(s, "@")
		if !ok || local == "" || host == "" || strings.ContainsAny(s, " \t\r\n,;") {
			return errors.New("is not an address like ops@example.com")
		}
	}
	return nil
}

var labelNamePattern = lazyregexp.New(`^[a-zA-Z_][a-zA-Z0-9_]*$`)

// reservedLabels are the labels that service discovery sets itself, in addition to the cluster label.
var reservedLabels = map[string]bool{"member": true, "member_id": true, "instance": true, "job": true, "via": true}

// checkLabelNames checks that all label names in a map are valid in Prometheus and are not reserved.
func checkLabelNames(v any) error {
	for l := range v.(map[string]string) {
		switch {
		case !labelNamePattern.MatchString(l) || strings.HasPrefix(l, "__"):
			return fmt.Errorf("%s is not a valid label name", Quote(l))
		case reservedLabels[l]:
			return fmt.Errorf("%s is reserved: service discovery sets this label", Quote(l))
		}
	}
	return nil
}

// asDuration parses a string as a duration and applies a check to it.
func asDuration(c check) check {
	return func(v any) error {
		d, err := ParseDuration(v.(string))
		if err != nil {
			return err
		}
		return c(d)
	}
}
