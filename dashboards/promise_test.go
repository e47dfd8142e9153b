package dashboards

import (
	"regexp"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

var (
	matched  = regexp.MustCompile(`(\w+)(?:=~|!~|!=|=)"`)
	observed = regexp.MustCompile(`\b(?:etcd|process|grpc_server)_\w+`)
)

// TestPromise: the queries of released dashboards and rules, which users have
// imported, still find their metrics.
func TestPromise(t *testing.T) {
	k := loadKnown(t)
	queries := promise.Offer{}
	add := func(expr string) {
		for _, s := range selectors(expr) {
			for _, m := range matched.FindAllStringSubmatch(s.matchers, -1) {
				if name := s.family(k); k.metrics[name].labels[m[1]] {
					queries.Add(name+"{"+m[1]+"}", k.metrics[name].kind)
				}
			}
		}
		for _, name := range observed.FindAllString(expr, -1) {
			if name = (selector{metric: name}).family(k); k.metrics[name].kind != "" {
				queries.Add(name, k.metrics[name].kind)
			}
		}
	}
	for _, d := range bundled(t) {
		for _, p := range d.ContentPanels() {
			for _, target := range p.Targets {
				add(target.Expr)
			}
		}
		for _, a := range d.Annotations.List {
			add(a.Expr)
		}
	}
	for _, file := range []string{"../rules/etcd-monitor.rules.yml", "../rules/etcd-native.rules.yml"} {
		add(text(t, file))
	}
	promise.CheckFunc(t, "queries", queries, func(p promise.Promise) string {
		name, label := p.Name, ""
		if m := regexp.MustCompile(`^(.*)\{(.*)\}$`).FindStringSubmatch(name); m != nil {
			name, label = m[1], m[2]
		}
		switch now, ok := k.metrics[name]; {
		case !ok:
			return "does not exist any more"
		case now.kind != p.Meaning:
			return "is now a " + now.kind + ", and was a " + p.Meaning
		case label != "" && now.labels != nil && !now.labels[label]:
			return "has no such label any more"
		}
		return ""
	})
}
