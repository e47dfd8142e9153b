package config

import (
	"fmt"
	"strings"
	"testing"
)

// TestReplacedKeysWarnWithReplacement tests that keys that earlier versions accepted without using them cause
// one warning each, which names the successor.
func TestReplacedKeysWarnWithReplacement(t *testing.T) {
	for path, instead := range replacedKeys {
		if k := byPath[strings.Fields(instead)[0]]; k == nil && path != "api.auth.mode" {
			t.Errorf("%s: there is no key %s", path, instead)
		}
		text, _, _ := (&key{path: path}).write("none")
		_, warnings, err := loadText(text)
		if want := path + ": has no effect: use " + instead; err != nil || !strings.HasSuffix(joined(warnings), want) || len(warnings) != 1 {
			t.Errorf("%s: %v\n%s\nwant\n%s", text, err, joined(warnings), want)
		}
	}
	for _, test := range []struct{ text, err, warning string }{
		{"api: {auth: {mode: jwt}}", `api.auth.mode: no longer supports any value but "none"`, ""},
		{"api: {auth: {mode: none, jwt: {algorithms: [HS256], secret_file: /none, issuer: x}}}", "", "is set: remove api.auth.mode"},
		{"api: {auth: {jwt: {algorithms: [HS256]}}}", "is not one of", ""},
		{"api: {auth: {tokens: [{name: ci, token_file: /none, role: viewer}], roles: {admin: [x]}}}", "", "api.auth.tokens: has no effect"},
		{"storage: {enabled: false, postgresql: {password_file: /none, ssl_root_cert: /none}}", "", "storage.postgresql.password_file: /none: no such file"},
		{"storage: {enabled: true, postgresql: {password_file: /none}}", "storage.postgresql.password_file: /none: no such file", ""},
		{"storage: {postgresql: {port: 0}}", "is not between", ""},
	} {
		_, warnings, err := loadText(test.text)
		if (err == nil) != (test.err == "") || !strings.Contains(fmt.Sprint(err), test.err) || !strings.Contains(joined(warnings), test.warning) {
			t.Errorf("%s: %v\n%s", test.text, err, joined(warnings))
		}
	}
}
