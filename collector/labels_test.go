package collector

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// A site that chose one of our labels would get it twice on a series, and lose the whole scrape.
func TestExportedLabelsAreReserved(t *testing.T) {
	for _, f := range allFamilies() {
		for _, label := range f.labels {
			if label != promql.Cluster && !slices.Contains(config.TakenLabels, label) {
				t.Errorf("config.TakenLabels lacks %s, a label of %s", label, f.name)
			}
		}
	}
}

// atSite returns an exporter with every kind of metric, for clusters that have all, some and none of the kept labels.
func atSite(t *testing.T) (*Exporter, []fleet.View) {
	t.Helper()
	sc := scenarios()[0]
	prod := sc.views[0]
	lab, bare := prod, prod
	prod.Labels = map[string]string{"cluster": "paris", "team": "d\"b\n", "env": "live"}
	lab.Verdict.Cluster, lab.Labels = "lab", map[string]string{"cluster": "rome", "team": ""}
	bare.Verdict.Cluster = "bare"

	e := sc.exporter(t)
	e.site = promql.Site{ClusterLabel: "etcd", Keep: []string{"team", "cluster", "zone"}}
	return e, []fleet.View{prod, lab, bare}
}

func TestEveryClusterSeriesHasIdentityLabels(t *testing.T) {
	identities := map[string]map[string]string{
		"prod": {"etcd": "prod", "cluster": "paris", "team": "d\"b\n"},
		"lab":  {"etcd": "lab", "cluster": "rome"},
		"bare": {"etcd": "bare"},
	}
	ofCluster := map[string]bool{}
	for _, f := range allFamilies() {
		ofCluster[f.name] = slices.Contains(f.labels, promql.Cluster)
	}

	e, views := atSite(t)
	handler := e.Handler(HandlerOptions{Source: func(context.Context) []fleet.View { return views }})
	for _, kind := range []expfmt.FormatType{expfmt.TypeTextPlain, expfmt.TypeProtoDelim} {
		families := scrapeAs(t, handler, expfmt.NewFormat(kind))
		for _, f := range []*family{clusterInfo, probeDuration, remediesTotal, lockAbandoned} {
			if families[f.name] == nil {
				t.Errorf("%s is missing", f.name)
			}
		}

		for name, f := range families {
			for _, m := range f.Metric {
				got, count := map[string]string{}, 0
				for _, l := range m.Label {
					if slices.Contains(e.site.Identity(), l.GetName()) {
						got[l.GetName()] = l.GetValue()
						count++
					}
				}
				if want := identities[got["etcd"]]; !maps.Equal(got, want) || count != len(want) || ofCluster[name] != (count > 0) {
					t.Errorf("%s has the labels %v", name, m.Label)
				}
				if slices.Contains(labelNames(m), "env") != (name == clusterInfo.name) {
					t.Errorf("%s has the labels %v, and env is not kept", name, m.Label)
				}
			}
		}
	}
}

func scrapeAs(t *testing.T, h http.Handler, format expfmt.Format) map[string]*dto.MetricFamily {
	t.Helper()
	_, body := get(t, h, http.Header{"Accept": {string(format)}})
	decoder, families := expfmt.NewDecoder(strings.NewReader(body), format), map[string]*dto.MetricFamily{}
	for {
		f := &dto.MetricFamily{}
		switch err := decoder.Decode(f); {
		case errors.Is(err, io.EOF):
			return families
		case err != nil:
			t.Fatalf("%s: %v", format, err)
		}
		families[f.GetName()] = f
	}
}

// The library cannot read OpenMetrics, so this compares with what it writes for the families of protobuf.
func TestOpenMetricsIncludesIdentityLabels(t *testing.T) {
	e, views := atSite(t)
	format := expfmt.NewFormat(expfmt.TypeOpenMetrics)
	var got bytes.Buffer
	e.buildExposition(views, false, format, e.log).copyTo(&got)

	text := withoutVolatile(got.String())
	for _, f := range encodeFamilies(e.gatherClusters(views), format, e.log) {
		if !strings.Contains(text, withoutVolatile(string(f.plain))) {
			t.Errorf("this is missing:\n%s", f.plain)
		}
	}
}
