package platform

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// IsStaticPod reports whether a manifest starts the member.
func IsStaticPod(s Site) bool { return s.Name.platform().Manifest != "" }

// A manifest is the operator's file, so it is changed line by line, and keeps its comments and its layout. \W matches
// a quote.
var (
	commandKey = lazyregexp.New(`command:\s*$`)
	listItem   = lazyregexp.New(`^ *- `)
	// Outside the first item of a command, a path that ends in /etcd is usually a directory.
	programAsFirstItem = lazyregexp.New(`^( *- +)\W?\S*/etcd\W?\s*(#.*)?$`)
	programAsItem      = lazyregexp.New(`^( *- +)\W?(\S*bin/)?etcd\W?\s*(#.*)?$`)
	programInBrackets  = lazyregexp.New(`(command"?: *\[ *\W?([^ ,]*/)?etcd[^\], ]?|^ *"(\S*bin/)?etcd") *([\],]|$)`)
	programInShell     = lazyregexp.New(`((^ *|- \W?|exec |bin/)etcd) +(--|\\$)`)

	forceFlagAsItem = lazyregexp.New(`(?m)^ *- +\W?--force-new-cluster.*\n?`)
)

// WithoutForceFlag returns a manifest without the --force-new-cluster that an earlier attempt has left in it.
func WithoutForceFlag(manifest string) string {
	inline := strings.NewReplacer(`, "--force-new-cluster"`, "", "etcd --force-new-cluster ", "etcd ")
	return inline.Replace(forceFlagAsItem.ReplaceAllString(manifest, ""))
}

// WithForceFlag returns a manifest with --force-new-cluster after etcd's program. ok is false if it has no such program.
func WithForceFlag(manifest string) (_ string, ok bool) {
	lines := strings.Split(WithoutForceFlag(manifest), "\n")

	opensCommand := false // No item has followed the key of a command yet.
	for i, line := range lines {
		isFirstItem := opensCommand && listItem.MatchString(line)
		opensCommand = commandKey.MatchString(line) || (opensCommand && !isFirstItem)

		switch {
		case strings.HasPrefix(strings.TrimLeft(line, " "), "#"):
		case isFirstItem && programAsFirstItem.MatchString(line):
			lines[i] += "\n" + programAsFirstItem.FindStringSubmatch(line)[1] + "--force-new-cluster"
		case programAsItem.MatchString(line):
			lines[i] += "\n" + programAsItem.FindStringSubmatch(line)[1] + "--force-new-cluster"
		case programInBrackets.MatchString(line):
			lines[i] = programInBrackets.ReplaceAllString(line, `$1, "--force-new-cluster"$4`)
		default:
			lines[i] = programInShell.ReplaceAllString(line, "$1 --force-new-cluster $3")
		}
		ok = ok || lines[i] != line
	}
	return strings.Join(lines, "\n"), ok
}
