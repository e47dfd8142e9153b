package access

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// maxFileSize is the maximum size of a config or credentials file, in bytes. Even tools that write a profile for
// every account and role in an organisation stay far below it.
const maxFileSize = 4 << 20

// A setting is a configuration value and its origin. Errors name the origin and never the value, because the
// user may have pasted a secret key into any setting by mistake.
type setting struct {
	name, value string
	at          string // "file:line: ", or empty for a variable or a key of our configuration
}

// isSet reports whether the setting is present, even if its value is empty.
func (s setting) isSet() bool { return s.name != "" }

// errorf returns an error that begins with the origin and the name of the setting.
func (s setting) errorf(format string, args ...any) error {
	return fmt.Errorf("%s%s %w", s.at, s.name, fmt.Errorf(format, args...))
}

// enabled parses a boolean setting. An unset one is false.
func (s setting) enabled() (bool, error) {
	switch strings.ToLower(s.value) {
	case "true":
		return true, nil
	case "false", "":
		return false, nil
	}
	return false, s.errorf("must be true or false")
}

// newSetting returns a setting that does not come from an AWS file. An empty value counts as unset.
func newSetting(name, value string) setting {
	if value == "" {
		return setting{}
	}
	return setting{name: name, value: value}
}

// envSetting returns an environment variable as a setting. It trims white space, because Kubernetes Secrets
// often end with a newline.
func envSetting(name string) setting { return newSetting(name, strings.TrimSpace(os.Getenv(name))) }

// A section maps lower-case names to settings. Nested settings have names such as "s3.endpoint_url".
type section map[string]setting

// A file is ~/.aws/config or ~/.aws/credentials.
type file struct {
	path       string
	text       string
	sections   map[string]section // keyed by a name such as "east" or "profile east"
	missingErr error              // set if the user specified the file but it does not exist
}

// readFile reads the file that the setting refers to or, if it is unset, ~/.aws/name.
func readFile(named setting, name string) (*file, error) {
	f := &file{path: expandHome("~/.aws/" + name)}
	if named.isSet() {
		f.path = expandHome(named.value)
	}
	if f.path == os.DevNull { // the usual way to disable a file
		return f, nil
	}

	// A missing or inaccessible default file is not an error, because a system service often has no usable
	// home directory.
	if _, err := os.Stat(f.path); err != nil && !named.isSet() {
		return f, nil
	}

	text, err := textfile.ReadRegular(f.path, maxFileSize)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		f.missingErr = named.errorf("refers to %s, which does not exist: create the file or remove the setting", f.path)
		return f, nil
	case err != nil:
		return nil, err
	}

	f.text = string(text)
	f.sections, err = parse(f.path, f.text)
	return f, err
}

// expandHome expands a leading ~/, because no shell has expanded a path from a file or a systemd unit.
func expandHome(path string) string {
	rest, found := strings.CutPrefix(path, "~/")
	home, err := os.UserHomeDir()
	if !found || err != nil {
		return path
	}
	return filepath.Join(home, rest)
}

// section returns the first of the named sections that exists in the file, or nil.
func (f *file) section(names ...string) section {
	for _, name := range names {
		if s := f.sections[name]; s != nil {
			return mergeSections(f.sections["DEFAULT"], s) // Python's configparser applies DEFAULT to every section
		}
	}
	return nil
}

var (
	headerPattern     = lazyregexp.New(`^\[([^\]]+)\]\s*([#;].*)?$`)
	assignmentPattern = lazyregexp.New(`^([[:print:]]+?)[\s\p{Zs}]*[=:](.*)$`)
	commentPattern    = lazyregexp.New(`\s[#;].*$`)
	lineEnd           = lazyregexp.New(`\r\n?|\n`)
)

// parser reads the format of Python's configparser, as the AWS CLI does. Like the SDKs, it also
// allows a comment after a value, and quotes around it.
type parser struct {
	sections    map[string]section
	current     section
	lastSetting string // name of the last setting that is not nested
	indent      int    // indentation of that setting
}

// parse parses the text of a config or credentials file into sections.
func parse(path, text string) (map[string]section, error) {
	p := parser{sections: map[string]section{}}
	for i, line := range lineEnd.Split(text, -1) {
		at := fmt.Sprintf("%s:%d: ", path, i+1)
		if err := p.parseLine(strings.TrimPrefix(line, "\ufeff"), at); err != nil { // concatenated files contain several byte order marks
			return nil, fmt.Errorf("%s%w", at, err)
		}
	}
	return p.sections, nil
}

// parseLine parses one line. at is its position, in the form used by setting.at.
func (p *parser) parseLine(line, at string) error {
	text := strings.TrimSpace(line)
	if text == "" || text[0] == '#' || text[0] == ';' {
		return nil
	}
	indent := strings.Index(line, text)
	indented := p.lastSetting != "" && indent > p.indent

	if indented && p.lastSetting == "credential_process" {
		command := p.current[p.lastSetting]
		command.value += " " + text
		p.current[p.lastSetting] = command
		return nil
	}
	if m := headerPattern.FindStringSubmatch(text); m != nil {
		p.beginSection(m[1])
		return nil
	}

	m := assignmentPattern.FindStringSubmatch(text)
	switch {
	case m == nil || text[0] == '[':
		return errors.New("expected [section] or name = value, with the name and the whole value on one line")
	case p.current == nil:
		return errors.New("expected a section such as [default] before the first setting")
	}

	name := strings.ToLower(m[1])
	if indented && p.current[p.lastSetting].value == "" {
		name = p.lastSetting + "." + name
	} else {
		p.lastSetting, p.indent = name, indent
	}
	return p.set(setting{name: name, value: valueOf(name, m[2]), at: at})
}

// beginSection starts a section, or continues one of the same name.
func (p *parser) beginSection(title string) {
	name := strings.Join(strings.Fields(title), " ")
	if kind, rest, found := strings.Cut(name, " "); found {
		name = kind + " " + unquote(rest)
	}
	if p.sections[name] == nil {
		p.sections[name] = section{}
	}
	p.current, p.lastSetting = p.sections[name], ""
}

// set adds a setting to the current section.
func (p *parser) set(s setting) error {
	if before := p.current[s.name]; before.isSet() && before.value != s.value {
		return fmt.Errorf("this setting is already defined with a different value at %s: remove one of the two", strings.TrimSuffix(before.at, ": "))
	}
	p.current[s.name] = s
	return nil
}

// valueOf returns the value in the text after the equals sign.
func valueOf(name, text string) string {
	if name == "credential_process" { // quotes and # belong to the command
		return strings.TrimSpace(text)
	}
	return unquote(strings.TrimSpace(commentPattern.ReplaceAllString(text, "")))
}

// unquote removes the quotes around a text.
func unquote(text string) string {
	if n := len(text); n >= 2 && text[0] == text[n-1] && (text[0] == '"' || text[0] == '\'') {
		return text[1 : n-1]
	}
	return text
}
