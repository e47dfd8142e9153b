package config

import (
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// userinfo matches everything up to the last @ in a URL or in user:password@host. It uses the last @ because
// the password itself may contain one.
var userinfo = lazyregexp.New(`(?s)^([a-zA-Z][a-zA-Z0-9+.-]*://)(.*)@|^[^@:]*:.*@`)

// Masked returns a value in a form that is safe to display. In URLs it masks credentials and
// the query, as both may contain secrets.
func Masked(s string) string {
	if strings.Contains(s, "@") {
		s = userinfo.ReplaceAllString(s, "${1}"+mask+"@")
	}
	if scheme := strings.Index(s, "://"); scheme >= 0 {
		if i := strings.IndexAny(s[scheme:], "?#"); i >= 0 {
			s = s[:scheme+i+1] + mask
		}
	}
	return s
}

// Quote formats a value for an error: masked, in one line, and truncated if it is long. All
// errors must quote values this way.
func Quote(s string) string {
	s = Masked(s)
	if r := []rune(s); len(r) > 60 {
		s = string(r[:60]) + "..."
	}
	return strconv.Quote(s)
}
