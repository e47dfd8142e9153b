package main

import (
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
)

// complete returns the shell completions for the last word in args, which holds the arguments after
// --completion-bash. Only commands and flags are offered. If there are no completions, the shell falls back
// to file names.
//
// kingpin's built-in completion is not used, because it omits inherited flags and the siblings of a default
// command.
func complete(app *kingpin.Application, args []string) []string {
	lastWord := ""
	if len(args) > 0 {
		args, lastWord = args[:len(args)-1], args[len(args)-1]
	}

	model := app.Model()
	commands, flags, commandFound := model.Commands, slices.Clone(model.Flags), false
	for _, word := range args {
		i := slices.IndexFunc(commands, func(c *kingpin.CmdModel) bool { return c.Name == word })
		if i >= 0 {
			commandFound = true
			flags = append(flags, commands[i].Flags...)
			commands = commands[i].Commands
		}
	}

	if !commandFound {
		for _, c := range commands {
			if c.Default {
				flags = append(flags, c.Flags...)
			}
		}
	}

	var words []string
	if strings.HasPrefix(lastWord, "-") {
		for _, f := range flags {
			if !f.Hidden {
				words = append(words, "--"+f.Name)
			}
		}
		return words
	}
	for _, c := range commands {
		if !c.Hidden {
			words = append(words, c.Name)
		}
	}
	return words
}
