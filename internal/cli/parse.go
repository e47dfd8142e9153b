package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
)

// loneDash is a placeholder for the argument "-" during parsing. Kingpin's lexer always turns "-" into an
// empty string, so a command could not distinguish `cas KEY - NEW` from `cas KEY "" NEW`. Parse therefore
// substitutes the placeholder, and dashRestorer converts it back. It is a NUL byte because no real argument
// can contain one.
const loneDash = "\x00"

// outputFileFlags lists the flags for which "-" means the same as an empty string: no output file.
var outputFileFlags = []string{"--out", "--output", "--file"}

// Parse is like app.Parse, but preserves a lone "-" as the value of an argument or flag.
func Parse(app *kingpin.Application, args []string) (command string, err error) {
	line := slices.Clone(args)
	for i := 1; i < len(args); i++ {
		if args[i] == "-" && !slices.Contains(outputFileFlags, args[i-1]) {
			line[i] = loneDash
		}
	}
	if slices.Equal(line, args) {
		return app.Parse(args)
	}

	parsed, err := app.ParseContext(line)
	if err != nil {
		return "", errors.New(strings.ReplaceAll(err.Error(), loneDash, "-"))
	}
	for _, e := range parsed.Elements {
		if e.Value == nil || *e.Value != loneDash {
			continue
		}
		switch c := e.Clause.(type) {
		case *kingpin.ArgClause:
			c.SetValue(dashRestorer{c.Model().Value})
		case *kingpin.FlagClause:
			c.SetValue(dashRestorer{c.Model().Value})
		}
	}
	return app.Parse(line)
}

// dashRestorer wraps a kingpin.Value and converts loneDash back to "-".
type dashRestorer struct{ kingpin.Value }

// Set implements kingpin.Value.
func (d dashRestorer) Set(s string) error { return d.Value.Set(strings.ReplaceAll(s, loneDash, "-")) }

// IsCumulative reports whether the wrapped flag or argument can be repeated.
func (d dashRestorer) IsCumulative() bool {
	c, ok := d.Value.(interface{ IsCumulative() bool })
	return ok && c.IsCumulative()
}
