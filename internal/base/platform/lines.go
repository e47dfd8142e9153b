package platform

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// A line of a plan may be run on its own, either by a script that passes each line to a shell or by an
// operator who copies it. That would bypass the block's guards, so this file makes such lines fail outside
// their block.

// blockOnlyPrefix is a line prefix that expands to nothing inside a block. Elsewhere the expansion fails, so the
// shell aborts the line before it runs a command or opens a file. A guard function could not prevent a ">
// file" redirection or a command after "||".
const blockOnlyPrefix = "${in_block?} "

// enterBlock enables the lines prefixed with [blockOnlyPrefix], but only if the shell has -e set and therefore
// exits when a guard fails.
const enterBlock = "case $- in *e*) in_block= ;; esac # Run the whole block, in a root shell (sudo -i)."

// safeLinePattern matches the lines that need no [blockOnlyPrefix]. Any other line is assumed to change something.
var safeLinePattern = lazyregexp.New(
	`^([#()]|(if|else|fi|case|esac)\b|\w+=)|;;$|` + // shell syntax
		`^(require_|is_|read_back |fail )|\|\| fail '[^|]*'$|^! |` + // guards and reads
		`^etcd-monitor ctl `, // ctl runs its own safety checks and asks for confirmation
)

// confineToBlock splits commands into lines and prefixes [blockOnlyPrefix] to each line that may change something.
func confineToBlock(commands []string) []string {
	lines := strings.Split(escapeNewlines(strings.Join(commands, "\n")), "\n")

	continued := false
	for i, line := range lines {
		// Guard loop conditions too: run on its own, a loop that waits for etcd to stop would never end.
		command := strings.TrimPrefix(strings.TrimLeft(line, " "), "while ")
		if !continued && !safeLinePattern.MatchString(command) {
			lines[i] = strings.TrimSuffix(line, command) + confine(command)
		}
		continued = strings.HasSuffix(line, `\`)
	}
	return lines
}

// confine returns a command that fails outside its block. Each part of a pipeline has its own subshell, so the
// prefix must fail before the pipeline begins.
func confine(command string) string {
	if isPipeline := strings.Contains(quotedStringPattern.ReplaceAllString(command, ""), " | "); isPipeline {
		return blockOnlyPrefix + ": && " + command
	}
	return blockOnlyPrefix + command
}

// quotedStringPattern matches quoted shell strings. It also matches escapes and comments, so that an apostrophe in them
// is not mistaken for an opening quote.
var quotedStringPattern = lazyregexp.New(`\\.|\$'(\\.|[^'\\])*'|'[^']*'|# .*`)

const (
	newline       = `"${newline?}"`
	defineNewline = "newline='\n'"
)

// escapeNewlines keeps each quoted string on one line, so that no part of it can be mistaken for a command.
func escapeNewlines(script string) string {
	return quotedStringPattern.ReplaceAllStringFunc(script, func(name string) string {
		if strings.HasPrefix(name, "$") {
			return strings.ReplaceAll(name, "\n", `\n`)
		}
		return strings.ReplaceAll(name, "\n", "'"+newline+"'")
	})
}
