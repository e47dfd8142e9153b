package app

import (
	"html"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/reporttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// showEverywhere returns every output for the cluster as it is now, by name. It fails the test if one crashes or
// is garbled. top needs a terminal, so its screens are drawn from the last report of diagnose.
func (j *judge) showEverywhere() map[string]string {
	j.t.Helper()
	outputs := reporttest.Shown(j.t, j.report)
	outputs["diagnose"] = j.diagnoseText()

	for paths := append(j.documentedPaths(), "/"); len(paths) > 0; paths = paths[1:] {
		path := paths[0]
		if _, read := outputs[path]; read || sameForAllClusters.MatchString(path) {
			continue
		}

		code, body, _ := j.monitor.get(path)
		if code == http.StatusInternalServerError || code == http.StatusTooManyRequests {
			j.t.Errorf("%s answers %d: %s", path, code, body)
		}
		outputs[path] = body
		paths = append(paths, linksOf(path, body)...)
	}

	reporttest.ExpectReadable(j.t, outputs)
	return outputs
}

// sameForAllClusters matches the paths that show no cluster, and the streams, which send what other paths return.
var sameForAllClusters = regexp.MustCompile(`^/(static|runbooks|dashboards|debug)/|openapi.yaml$|/live$|/stream$`)

func (j *judge) diagnoseText() string {
	j.t.Helper()
	out, err := suite.Command(j.t, j.binary, append([]string{"diagnose", "--duration=2s"}, j.diagnose...)...).Output()
	if !strings.HasPrefix(string(out), j.report.Cluster+" is ") {
		j.t.Errorf("diagnose has no verdict: %v\n%s", err, out)
	}
	return string(out)
}

// documentedPaths returns a path for each GET route in the exporter's own description of its API, and for each
// member if the route is about one.
func (j *judge) documentedPaths() (paths []string) {
	j.t.Helper()
	_, body, _ := j.monitor.get("/api/v1/openapi.yaml")
	api, err := openapi3.NewLoader().LoadFromData([]byte(body))
	etcdtest.OK(j.t, err)

	ids := []string{"ff"}
	for _, m := range j.report.Members {
		ids = append(ids, m.ID)
	}

	for _, pattern := range slices.Sorted(maps.Keys(api.Paths.Map())) {
		if api.Paths.Value(pattern).Get == nil {
			continue
		}
		for _, id := range ids {
			paths = append(paths, strings.NewReplacer("{cluster}", j.report.Cluster, "{id}", id).Replace(pattern))
		}
	}
	return paths
}

var link = regexp.MustCompile(`<a [^>]*href="([^"]*)"`)

// linksOf returns the paths on the exporter to which a page links.
func linksOf(path, page string) (paths []string) {
	base := url.URL{Path: path}
	for _, match := range link.FindAllStringSubmatch(page, -1) {
		if target, err := base.Parse(html.UnescapeString(match[1])); err == nil && target.Host == "" {
			paths = append(paths, target.Path)
		}
	}
	return paths
}
