package logging

import (
	"regexp"
	"strings"
	"sync"
)

const mask = "<redacted>"

// secretKeys are suffixes of the names of attributes whose text is never printed. Numbers and
// booleans are printed: token_renewed=true is not a secret.
var secretKeys = []string{
	"password", "passwd", "passphrase", "secret", "token", "authorization",
	"api_key", "apikey", "private_key", "routing_key", "credentials", "cookie",
}

// masked returns value, or the mask if its key indicates a credential. The key may be in a group
// ("auth.password") and in any spelling.
func masked(key string, value any) any {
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

// credentials are patterns of secrets within other text. For example, the error of a failed request
// quotes its URL, and that of a database driver its connection string.
var credentials = []struct {
	hint  string // text without this cannot match; a cheap check before the regular expression
	shape *regexp.Regexp
	with  string
}{
	{
		hint:  "@",
		shape: regexp.MustCompile(`(://[^/\s:@"]*:)[^/\s"]*@`),
		with:  "${1}" + mask + "@",
	},
	{
		hint:  "=",
		shape: regexp.MustCompile(`(?i)(\b|_)(password|passwd|secret|token|api_?key)=("[^"]*"|'[^']*'|[^\s&"',;]+)`),
		with:  "${1}${2}=" + mask,
	},
	{
		hint:  " ",
		shape: regexp.MustCompile(`(?i)\b(bearer|basic) [a-z0-9._~+/-]{16,}=*`),
		with:  "${1} " + mask,
	},
	{
		hint:  "hooks.",
		shape: regexp.MustCompile(`(\bhooks\.[^/\s"]+)/[^\s"]+`),
		with:  "${1}/" + mask,
	},
}

// Masked masks these credentials in text that is printed without being logged.
func Masked(text string) string {
	for _, c := range credentials {
		if strings.Contains(text, c.hint) {
			text = c.shape.ReplaceAllString(text, c.with)
		}
	}
	return text
}

// otherSecrets matches how other programs write a secret. The first group of each pattern is what
// stands before it. In our own messages, what follows a name and a colon is no secret.
var otherSecrets = sync.OnceValue(func() []*regexp.Regexp {
	const (
		name = `(?:password|passwd|passphrase|token|secret(?:[-_]?access)?(?:[-_]?key)?)`
		// A flag and its value may be two items of a list, as Python and Ansible print a command.
		gap  = `(?:=| +|\\?['"], *)`
		user = `(?:(?:--user|\B-u)` + gap + `|ETCDCTL_USER=)`
		// Without quotes, only a space is sure to end a password.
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

// MaskedQuote is Masked for a line that another program has written.
func MaskedQuote(text string) string {
	text = maskedFields(Masked(text))
	for _, secret := range otherSecrets() {
		text = secret.ReplaceAllString(text, "${1}"+mask)
	}
	return text
}

// jsonSecret matches a JSON field whose name ends with one of secretKeys. Few processes
// ever log JSON values, so it is compiled on first use.
var jsonSecret = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)("[^"\\]*(?:` + strings.Join(secretKeys, "|") + `)"\s*:\s*)"(?:[^"\\]|\\.)*"`)
})

// maskedFields masks the strings of secret fields in JSON.
func maskedFields(text string) string {
	return jsonSecret().ReplaceAllString(text, `${1}"`+mask+`"`)
}
