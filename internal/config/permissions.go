package config

import (
	"io/fs"
	"maps"
	"os"
	"runtime"
	"slices"
)

// fileMode returns the permission bits of a regular file. It returns false if they are unavailable, and on
// Windows, where they do not reflect who has access.
func fileMode(name string) (fs.FileMode, bool) {
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() || runtime.GOOS == "windows" {
		return 0, false
	}
	return info.Mode().Perm(), true
}

// checkPermissions warns, once per file, if other users can write to the file or if it contains a secret and
// is world-readable. This is not an error, because a container has no other users and may mount files with
// any permissions.
func (d *document) checkPermissions(at Origin, key, name string, secret bool) {
	mode, ok := d.statMode(name)
	if !ok || d.permissionWarned[name] {
		return
	}
	who := ""
	switch {
	case mode&0o002 != 0:
		who = "writable by everybody"
	case mode&0o020 != 0:
		who = "writable by its group"
	case secret && mode&0o004 != 0:
		who = "contains a secret, but is readable by everybody"
	default:
		return
	}
	d.permissionWarned[name] = true
	d.warn(at, key, "%s: %s (mode %#o)", name, who, mode)
}

// checkConfigPermissions checks the permissions of the configuration file itself. The warning points
// to the first secret in it, if there is one.
func (d *document) checkConfigPermissions() {
	at, key := Origin{Source: InFile, Name: d.file, Line: 1, Column: 1}, ""
	d.forEachLeaf(root, "", func(path string) {
		if s := d.settings[path]; key == "" && s.origin.Source == InFile && hasSecret(s.value) {
			at, key = s.origin, path
		}
	})
	d.checkPermissions(at, key, d.file, key != "")
}

// hasSecret reports whether v is a secret or a map that contains one. Placeholders from the examples do not count.
func hasSecret(v any) bool {
	if secrets, ok := v.(map[string]Secret); ok {
		return slices.ContainsFunc(slices.Collect(maps.Values(secrets)), func(s Secret) bool { return hasSecret(s) })
	}
	s, _ := v.(Secret)
	return s != "" && !slices.Contains(exampleSecrets, s.Reveal())
}
