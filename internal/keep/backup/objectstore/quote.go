package objectstore

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

const (
	redacted = "[redacted]"
	// maxQuoteLength is the maximum length of a store's reason, in bytes. A denial that names a role, a key and
	// a policy needs about half of it.
	maxQuoteLength = 1000
	// minDistinctLength is the length from which a secret does not occur in other words by chance.
	minDistinctLength = 8
)

// These patterns match what a store or proxy may repeat of a signed request, apart from the keys themselves.
const (
	// The string to sign and the canonical request have no recognisable end, so the rest of the text is omitted.
	signedText = `(string.?to.?sign|canonical.?(request|string)|AWS4-HMAC-SHA256\S*\s+\d{8}T).*`
	// These are parameters, headers and XML elements with their values.
	signingField = `(signature(provided)?|credential|security-token)(=|>|:\s*\S{16})[^\s,&<]*`
	// A long run of hexadecimal or Base64 digits is a signature or a token, which may have been cut off.
	longDigits = `[a-z0-9+/=%]{64,}`
)

var signingData = lazyregexp.New(`(?is)` + signedText + `|` + signingField + `|` + longDigits)

// quoteResponse returns the store's error code and message as one printable line without secrets. The other fields
// of the response are omitted, because Amazon S3 repeats the token and the signed text in them.
func quoteResponse(r minio.ErrorResponse, secrets []string) string {
	text := strings.Trim(r.Code+": "+r.Message, ": ")
	for _, secret := range secrets {
		text = redact(text, secret)
	}
	text = signingData.ReplaceAllString(text, redacted)

	text = strings.Join(strings.Fields(text), " ")
	return textfile.Visible(display.Truncate(text, maxQuoteLength, "..."))
}

// redact removes a secret from text, both as it is and as it appears in a URL.
func redact(text, secret string) string {
	if secret == "" {
		return text
	}
	if len(secret) < minDistinctLength {
		word := regexp.MustCompile(`(^|\W)` + regexp.QuoteMeta(strings.ToValidUTF8(secret, "")) + `(\W|$)`)
		return word.ReplaceAllString(text, "${1}"+redacted+"${2}")
	}
	return strings.NewReplacer(secret, redacted, url.QueryEscape(secret), redacted).Replace(text)
}
