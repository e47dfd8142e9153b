package api

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/reporttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestEveryOutputShowsEveryExample(t *testing.T) {
	t.Parallel()
	for _, e := range checktest.Examples {
		t.Run(string(e.ID), func(t *testing.T) { showEverywhere(t, e.Cluster) })
	}
}

func TestEveryOutputShowsRandomEvidence(t *testing.T) {
	t.Parallel()
	showRandomEvidence(t, 200)
}

func TestSoakEveryOutputShowsRandomEvidence(t *testing.T) {
	suite.Soak(t, "takes four minutes")
	showRandomEvidence(t, 20_000)
}

func showRandomEvidence(t *testing.T, clusters int) {
	random := suite.Random(t)
	for i := range clusters {
		c := checktest.Random(random)
		t.Run(fmt.Sprint(i), func(t *testing.T) { showEverywhere(t, c) })
	}
}

func TestNoOutputSpeaksOfPeersToClusterOfOne(t *testing.T) {
	t.Parallel()
	random := suite.Random(t)
	for i := range 150 {
		c := checktest.RandomOfSize(random, 1)
		findings := idsOf(c.CheckedView().Health.Findings)

		// A release's defects are described in general, and the remark on a local peer URL is about adding members.
		mayNamePeers := slices.Contains(findings, check.KnownDefect) || slices.Contains(findings, check.PeerURLLocal)
		if c.Verdict.Voters == cluster.Known(1) && !mayNamePeers {
			t.Run(fmt.Sprint(i), func(t *testing.T) { reporttest.ExpectNoPeers(t, showEverywhere(t, c)) })
		}
	}
}

// showEverywhere returns every output for a cluster: diagnose, top, the API, the status page and the metrics.
func showEverywhere(t *testing.T, c checktest.Cluster) map[string]string {
	outputs := reporttest.Shown(t, reporttest.Of(c))
	maps.Copy(outputs, readEveryRoute(t, c.CheckedView()))

	reporttest.ExpectReadable(t, outputs)
	return outputs
}

// readEveryRoute returns the successful responses by path. serve validates them against openapi.yaml.
func readEveryRoute(t *testing.T, view fleet.View) map[string]string {
	s := &stub{views: []fleet.View{view, seen("other")}, err: fleet.ErrUnknownMember}
	h := serve(t, s)

	bodies := map[string]string{}
	for _, path := range readingPaths(newAPI(options(t, s)).routes(), &view.Verdict) {
		code, body, _ := get(h, path)
		switch code {
		case http.StatusInternalServerError:
			t.Errorf("%s answers %d: %s\nThe findings are %v.", path, code, body, idsOf(view.Health.Findings))
		case http.StatusOK:
			bodies[path] = body
		}
	}
	return bodies
}

// sameForAll matches the routes that do not depend on any cluster, and the streams, which send what other routes
// return.
var sameForAll = regexp.MustCompile(`^/(static|runbooks|debug)/|openapi.yaml$|/live$|/stream$`)

// readingPaths returns a path for each GET route, and for each member if the route is about one.
func readingPaths(routes []route, v *cluster.Verdict) (paths []string) {
	members := append([]cluster.Member{{ID: 0xff, Label: "gone"}}, v.Members...)
	for _, r := range routes {
		pattern, reads := strings.CutPrefix(r.pattern, "GET ")
		if !reads || sameForAll.MatchString(pattern) {
			continue
		}

		for _, m := range members {
			values := strings.NewReplacer("{$}", "", "{cluster}", v.Cluster, "{member}", url.PathEscape(m.Label), "{id}", m.ID.String())
			paths = append(paths, values.Replace(pattern))
		}
	}

	paths = append(paths, "/probe?target="+v.Cluster)
	return slices.Compact(paths)
}

func idsOf(findings []check.Finding) (ids []check.ID) {
	for _, f := range findings {
		ids = append(ids, f.ID)
	}
	return ids
}
