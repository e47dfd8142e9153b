package display

import "strings"

// Step is something to do. Its text ends with a colon if shell commands follow.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// Do returns a step with that text and these commands.
func Do(text string, commands ...string) Step { return Step{Text: text, Commands: commands} }

// String returns the step as one paragraph.
func (s Step) String() string {
	if len(s.Commands) == 0 {
		return s.Text
	}
	return s.Text + " `" + strings.Join(s.Commands, "`, then `") + "`."
}
