package local

import (
	"debug/buildinfo"
	"io"
	"path/filepath"
	"regexp"
	"strings"
)

var releaseInTag = regexp.MustCompile(`:v?(3\.\d+\.\d+)[^/:]*(@.*)?$`)

// findVersion reads the version from the image or the binary, which it never runs.
func (c *candidate) findVersion() {
	if match := releaseInTag.FindStringSubmatch(c.image); match != nil {
		c.Version = match[1]
	}

	f, _, err := open(c.programPath())
	if err != nil {
		return
	}
	defer func() { _ = f.Close() }()
	if info, err := buildinfo.Read(f); err == nil {
		c.Version = versionOf(info)
	}
}

// programPath returns where we find the binary of the next start; "" if we do not.
func (c *candidate) programPath() string {
	if strings.Contains(c.program, "/") {
		return c.at(c.program)
	}

	for _, dir := range []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"} { // as systemd searches
		if path := c.at(filepath.Join(dir, c.program)); c.program != "" && exists(path) {
			return path
		}
	}
	return ""
}

// isScript reports whether a program is run by an interpreter. Installers call their scripts for a container etcd.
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

// versionOf knows that etcd's releases are built within its repository, where only the modules beside the
// main one have a version. Until 3.4, there was only one module.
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
