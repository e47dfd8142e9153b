package logging

import (
	"regexp"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

const mask = "<redacted>"

// secretKeys lists the attribute name suffixes whose values are masked. Numbers and booleans are exempt:
// token_renewed=true is not a secret.
var secretKeys = []string{
	"password", "passwd", "passphrase", "secret", "token", "authorization",
	"api_key", "apikey", "private_key", "routing_key", "credentials", "cookie",
}

// maskByKey returns the mask if key indicates a credential, and value otherwise. The key may have a group prefix
// ("auth.password"), and may use any case and hyphens in place of underscores.
func maskByKey(key string, value any) any {
	switch value.(type) {
	case nil, bool, int64, uint64, float64:
		return value
	}
	key = strings.ReplaceAll(strings.ToLower(key), "-", "_")
	for _, k := range secretKeys {
		if strings.HasSuffix(key, k) {
			return mask
		}
	}
	return value
}

// credentialPatterns lists patterns for secrets embedded in other text. For example, an HTTP error quotes the URL,
// and a database driver's error quotes the connection string.
var credentialPatterns = []struct {
	hint  string // required substring, checked before the slower regular expression
	shape *lazyregexp.Regexp
	with  string
}{
	{
		hint:  "@",
		shape: lazyregexp.New(`(://[^/\s:@"]*:)[^/\s"]*@`),
		with:  "${1}" + mask + "@",
	},
	{
		hint:  "=",
		shape: lazyregexp.New(`(?i)(\b|_)(password|passwd|secret|token|api_?key)=("[^"]*"|'[^']*'|[^\s&"',;]+)`),
		with:  "${1}${2}=" + mask,
	},
	{
		hint:  " ",
		shape: lazyregexp.New(`(?i)\b(bearer|basic) [a-z0-9._~+/-]{16,}=*`),
		with:  "${1} " + mask,
	},
	{
		hint:  "hooks.",
		shape: lazyregexp.New(`(\bhooks\.[^/\s"]+)/[^\s"]+`),
		with:  "${1}/" + mask,
	},
}

// Masked masks URL passwords, tokens and similar credentials in text. It is exported for output that does not
// go through the logger.
func Masked(text string) string {
	for _, c := range credentialPatterns {
		if strings.Contains(text, c.hint) {
			text = c.shape.ReplaceAllString(text, c.with)
		}
	}
	return text
}

// externalSecretPatterns returns patterns for secrets in other programs' output. Each pattern's first group captures
// the text before the secret. The patterns are not applied to our own messages, where the text after "name:"
// is not a secret.
var externalSecretPatterns = sync.OnceValue(func() []*regexp.Regexp {
	const (
		name = `(?:password|passwd|passphrase|token|secret(?:[-_]?access)?(?:[-_]?key)?)`
		// A flag and its value may be two items of a list, as Python and Ansible print a command.
		gap  = `(?:=| +|\\?['"], *)`
		user = `(?:(?:--user|\B-u|\buser` + gap + `\\?['"]?add)` + gap + `|ETCDCTL_USER=)`
		// An unquoted password may contain anything except white space.
		value = `(?:\\?"[^"]*"|'[^']*'|\S+)`
	)

	var all []*regexp.Regexp
	for _, pattern := range []string{
		`(` + name + `(?:\\?['"]?: ?|=))` + value,
		`(--[\w-]*` + name + gap + `)` + value,
		`(authorization\\?['"]?: ?(?:bearer |basic )?)` + value,
		`(` + user + `\\?"[^\s:"]+:)[^"]+`,
		`(` + user + `'[^\s:']+:)[^']+`,
		`(` + user + `[^\s:'"]+:)` + value,
	} {
		all = append(all, regexp.MustCompile(`(?i)`+pattern))
	}
	return all
})

// MaskExternal is a stricter version of Masked for lines written by other programs.
func MaskExternal(text string) string {
	text = maskJSONFields(Masked(text))
	for _, secret := range externalSecretPatterns() {
		text = secret.ReplaceAllString(text, "${1}"+mask)
	}
	return text
}

// jsonSecret matches a JSON field whose name ends with one of secretKeys. Few processes
// ever log JSON values, so it is compiled on first use.
var jsonSecret = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)("[^"\\]*(?:` + strings.Join(secretKeys, "|") + `)"\s*:\s*)"(?:[^"\\]|\\.)*"`)
})

// maskJSONFields masks the string values of secret fields in JSON text.
func maskJSONFields(text string) string {
	return jsonSecret().ReplaceAllString(text, `${1}"`+mask+`"`)
}
