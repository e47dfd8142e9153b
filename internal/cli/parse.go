package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
)

// loneDash stands for the argument "-" while kingpin parses. The lexer of kingpin turns "-" into an
// empty text and has no option against that, so a command could not tell `cas KEY - NEW` from
// `cas KEY "" NEW`. Parse therefore replaces it before, and dashed restores it afterwards. The
// placeholder is a zero byte because that is the only one that no real argument can contain.
const loneDash = "\x00"

// outputs are the flags for which "-" means no file, as an empty text does.
var outputs = []string{"--out", "--output", "--file"}

// Parse is app.Parse, but arguments and flags get a lone "-" as it was typed.
func Parse(app *kingpin.Application, args []string) (command string, err error) {
	line := slices.Clone(args)
	for i := 1; i < len(args); i++ {
		if args[i] == "-" && !slices.Contains(outputs, args[i-1]) {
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
			c.SetValue(dashed{c.Model().Value})
		case *kingpin.FlagClause:
			c.SetValue(dashed{c.Model().Value})
		}
	}
	return app.Parse(line)
}

// dashed is a value that gets "-" for loneDash.
type dashed struct{ kingpin.Value }

// Set implements kingpin.Value.
func (d dashed) Set(s string) error { return d.Value.Set(strings.ReplaceAll(s, loneDash, "-")) }

// IsCumulative tells kingpin whether the value can be repeated.
func (d dashed) IsCumulative() bool {
	c, ok := d.Value.(interface{ IsCumulative() bool })
	return ok && c.IsCumulative()
}
