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
	text, between := s.Text, " "
	for _, command := range s.Commands {
		words, inWords := strings.CutPrefix(command, "# ")
		if inWords {
			command = strings.ToLower(words[:1]) + strings.TrimRight(words[1:], ".:")
		} else {
			command = "`" + command + "`"
		}

		text, between = text+between+command, ", then "
		if inWords && strings.HasSuffix(words, ":") { // It introduces the next command.
			between = ", "
		}
	}

	if len(s.Commands) == 0 {
		return text
	}
	return text + "."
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
