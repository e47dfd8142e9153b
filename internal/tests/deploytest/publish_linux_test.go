package deploytest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// newFork returns a clone in the workflow of a repository with another owner and name.
func newFork(t *testing.T) sourceTree {
	t.Helper()
	s := newSourceTree(t)
	s.env = append(s.env, "GITHUB_REPOSITORY=Some-Team/monitor", "GH_TOKEN=none")
	s.must(t, `printf '## %s\n[more](docs/a.md)\n' "$(cat VERSION)" >CHANGELOG.md
		git init -q; git add .; git -c user.name=a -c user.email=a@example.com commit -qm first`)
	return s
}

func TestForkPublishesToItsOwnRegistry(t *testing.T) {
	suite.Integration(t)
	newFork(t).must(t, "mkdir .build; make -s publish-image publish-chart publish-files; cat .build/notes.md",
		"docker build -f deploy/release.Dockerfile ",
		"image.source=https://github.com/Some-Team/monitor ",
		"docker push ghcr.io/some-team/etcd-monitor:",
		"name=ghcr.io/some-team/etcd-monitor\n",
		".tgz oci://ghcr.io/some-team/charts\n",
		"(https://github.com/Some-Team/monitor/blob/",
	)
}

// GitHub sets GITHUB_REPOSITORY in every workflow, also in one that only builds these sources.
func TestForkImageIsAlsoTaggedWithChartDefault(t *testing.T) {
	suite.Integration(t)
	s := newFork(t)
	documented := in[string](t, documents(t, read(t, "helm/etcd-monitor/values.yaml"))[0], "image", "repository")
	version := strings.TrimSpace(string(read(t, "../VERSION")))

	for script, images := range map[string][]string{
		"make -s docker-build":                    {documented, "ghcr.io/some-team/etcd-monitor"},
		"GITHUB_REPOSITORY= make -s docker-build": {documented},
		"make -s docker-build IMAGE=mine":         {"mine"},
		"IMAGE=mine make -s docker-build":         {"mine"},
	} {
		var want []string
		for _, image := range images {
			want = append(want, " -t "+image+":"+version, " -t "+image+":latest")
		}

		got := regexp.MustCompile(` -t \S+`).FindAllString(s.must(t, script), -1)
		if !slices.Equal(got, want) {
			t.Errorf("%s: the tags are %q, want %q", script, got, want)
		}
	}
}

func TestForkReleaseRefersToItsOwnImage(t *testing.T) {
	suite.Integration(t)
	s := newFork(t)
	const packChart = "tools/release.sh chart .; tar -xf *.tgz; cat etcd-monitor/{Chart,values}.yaml"
	s.must(t, "IMAGE=example.com/mine "+packChart, "repository: example.com/mine\n")
	s.must(t, packChart,
		"repository: ghcr.io/some-team/etcd-monitor\n",
		"home: https://github.com/Some-Team/monitor\n",
		"sources: [https://github.com/Some-Team/monitor]\n",
	)

	s.must(t, "make tarballs PLATFORMS=linux/arm64; tar -xf .tarballs/*.tar.gz")
	s.must(t, "! grep -r ghcr.io/etcd-monitor/ etcd-monitor etcd-monitor-*/deploy")
}
