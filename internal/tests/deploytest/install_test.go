//go:build unix

package deploytest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMakeInstallHonoursPrefixAndDestdir(t *testing.T) {
	suite.Integration(t)
	s := newMacSourceTree(t)
	for variables, dir := range map[string]string{
		"PREFIX='my prefix'": "my prefix/bin",
		"PREFIX='~/.local'":  "../.local/bin",
		"DESTDIR='my stage'": "my stage/usr/local/bin",
	} {
		s.must(t, "mkdir -p bin; echo outdated >bin/etcd-monitor; make install "+variables)
		s.must(t, "cat '"+dir+"/etcd-monitor'", "./cmd/etcd-monitor for")
		s.readableByAll(t, dir)

		s.must(t, "make uninstall "+variables+"; rmdir '"+dir+"'")
	}
}

// The PATH of sudo has no Go.
func TestMakeInstallUsesBuiltBinaryIfGoIsMissing(t *testing.T) {
	suite.Integration(t)
	s := newSourceTree(t)
	const install = "make install GO=no-such-go PREFIX=prefix"

	out, err := s.try(t, install)
	if err == nil || !strings.Contains(out, "run make build first") {
		t.Errorf("without a binary: %v: %s", err, out)
	}

	s.must(t, "make build; "+install+"; cmp bin/etcd-monitor prefix/bin/etcd-monitor")
}

func TestMakeBuildSupportsPromuCrossbuild(t *testing.T) {
	suite.Integration(t)
	s := newSourceTree(t)
	binaries := in[[]any](t, documents(t, read(t, "../.promu.yml"))[0], "build", "binaries")

	for system, extension := range map[string]string{"linux": "", "windows": ".exe"} {
		prefix := ".build/" + system + "-arm64"
		s.must(t, "GOOS="+system+" GOARCH=arm64 make PREFIX="+prefix+" build")

		for _, entry := range binaries {
			b := entry.(object)
			s.must(t, fmt.Sprintf("cat %s/%s%s", prefix, b["name"], extension), fmt.Sprintf("%s for %s/arm64", b["path"], system))
		}
	}

	// Packagers pass the PREFIX of make install to every target.
	s.must(t, "GOOS=linux make PREFIX=usr build; test ! -e usr")
}
