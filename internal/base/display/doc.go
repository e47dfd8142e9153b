// Package display formats human-readable output: durations, sizes, counts, tables, steps with shell commands,
// and whole reports as text or Markdown. All commands and pages use it, so values are formatted consistently.
package display
