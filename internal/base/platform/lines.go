package platform

import (
	"regexp"
	"strings"
)

// Scripts pass each line of a plan to a shell, and people copy single lines. Such a line has lost its guards,
// so this file makes it fail instead.

// onlyInBlock expands to nothing in a block. Anywhere else, the shell abandons the line before it runs a command or
// opens a file. A function in its place would not prevent "> file", nor what follows "||".
const onlyInBlock = "${in_block?} "

// enterBlock enables the lines with [onlyInBlock], unless the shell would continue after a guard has failed.
const enterBlock = "case $- in *e*) in_block= ;; esac # Run the whole block, in a root shell (sudo -i)."

// harmless matches the lines that need no [onlyInBlock]. Any other line is assumed to change something.
var harmless = regexp.MustCompile(strings.Join([]string{
	`^([#()]|(if|else|fi|case|esac)\b|\w+=)|;;$`,              // shell syntax
	`^(require_|is_|read_back |fail )|\|\| fail '[^|]*'$|^! `, // guards and reads
	`^etcd-monitor ctl `, // It has its own guards, and asks before it changes anything.
}, "|"))

// confine returns the commands with [onlyInBlock] before each line that may change something.
func confine(commands []string) []string {
	lines := strings.Split(escapeNewlines(strings.Join(commands, "\n")), "\n")

	continued := false
	for i, line := range lines {
		// A loop that waits for etcd to stop would never end by itself.
		command := strings.TrimPrefix(strings.TrimLeft(line, " "), "while ")
		if !continued && !harmless.MatchString(command) {
			lines[i] = strings.TrimSuffix(line, command) + onlyInBlock + command
		}
		continued = strings.HasSuffix(line, `\`)
	}
	return lines
}

// quotation matches quoted names, and also escapes and comments, in which an apostrophe does not begin one.
var quotation = regexp.MustCompile(`\\.|\$'(\\.|[^'\\])*'|'[^']*'|# .*`)

const (
	newline       = `"${newline?}"`
	defineNewline = "newline='\n'"
)

// escapeNewlines keeps each quoted name on one line, so that no part of it can be taken for a command.
func escapeNewlines(script string) string {
	return quotation.ReplaceAllStringFunc(script, func(name string) string {
		if strings.HasPrefix(name, "$") {
			return strings.ReplaceAll(name, "\n", `\n`)
		}
		return strings.ReplaceAll(name, "\n", "'"+newline+"'")
	})
}
