package local

import (
	"cmp"
	"debug/buildinfo"
	"io"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

var releaseInTag = lazyregexp.New(`:v?(3\.\d+\.\d+)[^/:]*(@.*)?$`)

// findVersion determines the etcd version from the image tag or the binary's build information. It never runs
// the binary.
func (c *candidate) findVersion() {
	if match := releaseInTag.FindStringSubmatch(c.image); match != nil {
		c.Version = match[1]
	}

	c.Version = cmp.Or(versionOfBinary(c.programPath()), c.Version)
	if c.process != nil {
		c.Process.Version = versionOfBinary(c.process.path("exe"))
	}
}

// versionOfBinary returns the etcd version of a binary, or "" if it is unknown.
func versionOfBinary(path string) string {
	f, _, err := open(path)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()

	info, err := buildinfo.Read(f)
	if err != nil {
		return ""
	}
	return versionOf(info)
}

// programPath returns the path of the binary that the next start will run, or "" if it cannot be located.
func (c *candidate) programPath() string {
	if strings.Contains(c.program, "/") {
		return c.resolvePath(c.program)
	}

	for _, dir := range []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"} { // systemd's search path
		if path := c.resolvePath(filepath.Join(dir, c.program)); c.program != "" && exists(path) {
			return path
		}
	}
	return ""
}

// isScript reports whether a program starts with a shebang. Some installers name their container wrapper
// script "etcd".
func isScript(program string) bool {
	f, _, err := open(program)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()

	head := make([]byte, 2)
	_, err = io.ReadFull(f, head)
	return err == nil && string(head) == "#!"
}

// versionOf returns the etcd version from a binary's build information, or "" if it is unknown. Releases are
// built inside etcd's repository, so the main module has no version and that of the API module is used. Up to
// 3.4, etcd was a single module.
func versionOf(info *buildinfo.BuildInfo) string {
	for _, module := range info.Deps {
		if module.Path == "go.etcd.io/etcd/api/v3" && strings.HasPrefix(module.Version, "v3.") {
			release, _, _ := strings.Cut(module.Version[1:], "-")
			return release
		}
	}

	if info.Path == "go.etcd.io/etcd" {
		return "3.4"
	}
	return ""
}
