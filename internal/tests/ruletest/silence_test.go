package ruletest

import (
	"html"
	"maps"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/alertmanager/matcher/parse"
	amtemplate "github.com/prometheus/alertmanager/template"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

type labelSet = amtemplate.KV

var silenceButton = regexp.MustCompile(`href="([^"]*)">Silence<`)

// silenceLink returns the link of a message, which must be the same in text and HTML.
func silenceLink(t *testing.T, firing, resolved []labelSet) string {
	t.Helper()
	data := amtemplate.Data{ExternalURL: "http://alertmanager.example.com", Receiver: "slack", Status: "firing"}
	data.CommonLabels = maps.Clone(firing[0])
	for status, all := range map[string][]labelSet{"firing": firing, "resolved": resolved} {
		for _, labels := range all {
			data.Alerts = append(data.Alerts, amtemplate.Alert{Status: status, Labels: labels})
			maps.DeleteFunc(data.CommonLabels, func(name, value string) bool { return labels[name] != value })
		}
	}

	templates, err := amtemplate.FromGlobs([]string{"templates/*.tmpl"})
	etcdtest.OK(t, err)
	link, err := templates.ExecuteTextString(`{{ template "etcd.silence" . }}`, data)
	etcdtest.OK(t, err)
	mail, err := templates.ExecuteHTMLString(`{{ template "etcd.email.html" . }}`, data)
	etcdtest.OK(t, err)

	if button := silenceButton.FindStringSubmatch(mail); button == nil || html.UnescapeString(button[1]) != link {
		t.Errorf("the mail has %q, but the text %s", button, link)
	}
	return link
}

func silences(t *testing.T, link string, alert labelSet) bool {
	t.Helper()
	_, filter, _ := strings.Cut(link, "/#/silences/new?filter=")
	filter, err := url.PathUnescape(filter)
	etcdtest.OK(t, err)
	all, err := parse.Matchers(filter)
	etcdtest.OK(t, err)
	return matchAll(all, alert)
}

func TestSilenceLinkMatchesOnlyNotifiedAlerts(t *testing.T) {
	t.Parallel()
	with := func(name, value string) labelSet {
		labels := labelSet{"alertname": "EtcdNetworkPartition", "severity": "warning", "cluster": "prod", "team": "a", "member": "m0"}
		labels[name] = value
		return labels
	}
	members := func(names ...string) (all []labelSet) {
		for _, name := range names {
			all = append(all, with("member", name))
		}
		return all
	}
	down := func(instance string) []labelSet {
		return []labelSet{{"alertname": "EtcdMonitorDown", "instance": instance}}
	}
	const odd = "a\"b\\E, {ä}|(+ %20\n$1"

	for name, c := range map[string]struct{ firing, resolved, spared []labelSet }{
		"one member": {firing: members("m0"), spared: []labelSet{
			with("member", "m1"), with("severity", "critical"), with("cluster", "dev"), with("team", "b"), with("alertname", "EtcdMemberDown"),
		}},
		"several members":    {firing: members("m.0", "m1", "m1"), spared: members("m-0", "m10", "")},
		"one has no member":  {firing: members("", "m1"), spared: members("m0")},
		"one is resolved":    {firing: members("m0"), resolved: members("m1"), spared: members("m1")},
		"an odd name":        {firing: members(odd), spared: members("a")},
		"odd names":          {firing: members(odd, ".*"), spared: members("m0")},
		"a long name":        {firing: members(strings.Repeat("m", 300)), spared: members("m0")},
		"an exporter":        {firing: down("a:8080"), spared: down("b:8080")},
		"no exporter at all": {firing: []labelSet{{"alertname": "EtcdMonitorDown"}}, spared: down("a:8080")},
	} {
		link := silenceLink(t, c.firing, c.resolved)
		for _, alert := range c.firing {
			if !silences(t, link, alert) {
				t.Errorf("%s: %s does not cover %q", name, link, alert)
			}
		}
		for _, alert := range c.spared {
			if silences(t, link, alert) {
				t.Errorf("%s: %s also covers %q", name, link, alert)
			}
		}
	}

	if link := silenceLink(t, members(strings.Repeat("m", 5000)), nil); !strings.HasSuffix(link, "/#/alerts?receiver=slack") {
		t.Errorf("a name that fits in no link gives %.200s", link)
	}
}
