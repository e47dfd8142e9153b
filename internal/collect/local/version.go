package local

import (
	"debug/buildinfo"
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

	program := c.program
	for _, dir := range []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"} { // as systemd searches
		if program != "" && !filepath.IsAbs(program) && exists(filepath.Join(dir, program)) {
			program = filepath.Join(dir, program)
		}
	}

	f, _, err := open(program)
	if err != nil {
		return
	}
	defer func() { _ = f.Close() }()
	if info, err := buildinfo.Read(f); err == nil {
		c.Version = versionOf(info)
	}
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
