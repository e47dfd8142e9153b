package display

import "testing"

func TestTruncateKeepsWholeCharacters(t *testing.T) {
	for _, c := range []struct {
		text  string
		limit int
		want  string
	}{
		{text: "abc", limit: 3, want: "abc"},
		{text: "abcd", limit: 3, want: "abc..."},
		{text: "abc", limit: 0, want: "..."},
		{text: "a😀b", limit: 4, want: "a..."},
		{text: "a😀b", limit: 5, want: "a😀..."},
		{text: "\x80\x80\x80\x80\x80\x80", limit: 5, want: "\x80\x80\x80\x80\x80..."},
	} {
		if got := Truncate(c.text, c.limit, "..."); got != c.want {
			t.Errorf("%q within %d bytes: %q, want %q", c.text, c.limit, got, c.want)
		}
	}
}
