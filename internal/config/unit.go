package config

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

const day = 24 * time.Hour

// longUnits are units that Prometheus supports and Go does not.
var longUnits = map[string]time.Duration{"d": day, "w": 7 * day, "y": 365 * day}

var longUnitPattern = lazyregexp.New(`^(\d+)([dwy])`)

var (
	errInvalidDuration = errors.New("is not a duration such as 30s, 5m or 90d")
	errTooLong         = errors.New("is too long")
)

// ParseDuration parses durations in the notation of Go or Prometheus: 1.5s, 1h30m, 90d,
// 1y2w.
func ParseDuration(s string) (time.Duration, error) {
	var total time.Duration
	rest := s
	for strings.ContainsAny(rest, "dwy") {
		m := longUnitPattern.FindStringSubmatch(rest)
		if m == nil {
			break
		}
		n, err := strconv.ParseInt(m[1], 10, 64)
		unit := longUnits[m[2]]
		if err != nil || n > int64((math.MaxInt64-total)/unit) {
			return 0, errTooLong
		}
		total += time.Duration(n) * unit
		rest = rest[len(m[0]):]
	}

	if rest == "" && s != "" {
		return total, nil
	}

	d, err := time.ParseDuration(rest)
	if err != nil || d < 0 && total > 0 {
		if _, bare := strconv.ParseFloat(s, 64); bare == nil {
			return 0, fmt.Errorf("has no unit (write %ss)", s)
		}
		return 0, errInvalidDuration
	}

	total += d
	if total < 0 && d >= 0 {
		return 0, errTooLong
	}
	return total, nil
}

// FormatDuration formats d in the notation of the configuration file, as briefly as possible.
func FormatDuration(d time.Duration) string {
	if d != 0 && d%day == 0 {
		return strconv.FormatInt(int64(d/day), 10) + "d"
	}
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

var sizeUnits = []struct {
	name  string
	bytes int64
}{
	{name: "TiB", bytes: 1 << 40},
	{name: "GiB", bytes: 1 << 30},
	{name: "MiB", bytes: 1 << 20},
	{name: "KiB", bytes: 1 << 10},
}

// maxSize is the largest accepted size in bytes. It exceeds any real database, but is still exactly
// representable as a float64.
const maxSize = 1 << 50

// parseSize parses a number of bytes, or of KiB, MiB, GiB or TiB.
func parseSize(s string) (int64, error) {
	digits, unit := s, int64(1)
	for _, u := range sizeUnits {
		if d, ok := strings.CutSuffix(s, u.name); ok {
			digits, unit = d, u.bytes
		}
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	switch {
	case err != nil:
		return 0, errors.New("is not a size such as 8589934592 or 8GiB")
	case n < 0:
		return 0, errors.New("is negative")
	case n > maxSize/unit:
		return 0, errors.New("is too large")
	}
	return n * unit, nil
}

// ParseSize parses a size in the notation of the configuration file.
func ParseSize(s string) (int64, error) {
	n, err := parseSize(s)
	if err != nil {
		return 0, fmt.Errorf("%s %w", Quote(s), err)
	}
	return n, nil
}

// formatSize formats a number of bytes as briefly as possible.
func formatSize(n int64) string {
	for _, u := range sizeUnits {
		if n != 0 && n%u.bytes == 0 {
			return strconv.FormatInt(n/u.bytes, 10) + u.name
		}
	}
	return strconv.FormatInt(n, 10)
}
