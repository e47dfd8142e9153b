package display

import (
	"bytes"
	"encoding/json"
	"strings"
)

// Step is something to do. Its text ends with a colon if shell commands follow. A command that begins
// with # describes in words what has no command.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
	// Released replaces the commands in JSON, where scripts expect those that our releases printed.
	Released []string `json:"-"`
}

// Do returns a step with that text and these commands.
func Do(text string, commands ...string) Step { return Step{Text: text, Commands: commands} }

// String returns the step as one paragraph.
func (s Step) String() string {
	var parts []string
	for _, command := range s.Commands {
		if words, ok := strings.CutPrefix(command, "# "); ok {
			parts = append(parts, strings.ToLower(words[:1])+strings.TrimRight(words[1:], ".:"))
		} else {
			parts = append(parts, "`"+command+"`")
		}
	}

	if len(parts) == 0 {
		return s.Text
	}
	return s.Text + " " + strings.Join(parts, ", then ") + "."
}

// MarshalJSON implements json.Marshaler. It leaves the escaping of HTML to the caller's encoder.
func (s Step) MarshalJSON() ([]byte, error) {
	if s.Released != nil {
		s.Commands = s.Released
	}

	type plain Step
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(plain(s))
	return b.Bytes(), err
}
