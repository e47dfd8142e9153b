// Package display prints for people: durations, sizes and counts, tables, text with commands, and
// whole reports as text or Markdown. Every command and page uses it, so a figure looks the same
// wherever it appears.
package display
