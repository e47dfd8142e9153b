package filecheck

import (
	"errors"
	"fmt"
	htmltemplate "html/template"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	texttemplate "text/template"
	"time"

	"github.com/prometheus/alertmanager/alert"
	"github.com/prometheus/alertmanager/template"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
)

// maxTemplateBytes is the maximum size of all template files together, in bytes.
const maxTemplateBytes = 2 << 20

// checkTemplates executes every template with realistic alerts. Glob patterns that match no file are reported
// only if the templates have another problem, because Alertmanager accepts such patterns and
// kube-prometheus-stack sets one by default.
func (c *amChecker) checkTemplates(top *yaml.Node) {
	list, before := yamlnode.Get(top, "templates"), len(c.problems)
	var globs, files []string
	unmatched := map[int]string{}
	for i, n := range yamlnode.Present(list) {
		glob := n.Value
		if !filepath.IsAbs(glob) {
			glob = filepath.Join(c.dir, glob)
		}
		found, err := filepath.Glob(glob)
		switch {
		case err != nil:
			c.addProblem(n, yamlnode.IndexPath("templates", i), "%s: %s", n.Value, err)
		case len(found) > 0:
			globs, files = append(globs, glob), append(files, found...)
		case strings.ContainsAny(n.Value, "*?["):
			unmatched[i] = glob
		default:
			c.addProblem(n, yamlnode.IndexPath("templates", i), "%s: file not found", glob)
		}
	}

	if err := checkTemplateFiles(files); err != nil {
		c.addProblem(list, "templates", "%s", err)
		return
	}

	c.executeTemplates(top, func(o template.Option) (*template.Template, error) { return template.FromGlobs(globs, o) })
	if len(c.problems) > before {
		for i, glob := range unmatched {
			c.addProblem(yamlnode.Items(list)[i], yamlnode.IndexPath("templates", i), "%s: file not found", glob)
		}
	}
}

// checkTemplateFiles rejects non-regular and oversized files, which Alertmanager's parser might never finish reading.
func checkTemplateFiles(files []string) error {
	var size int64
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			return err
		}
		if !info.Mode().IsRegular() {
			return fmt.Errorf("%s: not a regular file", file)
		}

		size += info.Size()
		if size > maxTemplateBytes {
			return fmt.Errorf("%s: the template files exceed the combined limit of %d MiB", file, maxTemplateBytes>>20)
		}
	}
	return nil
}

// literalSecretKeys lists the secrets that Alertmanager does not treat as templates. A template error would quote them.
var literalSecretKeys = []string{"auth_password", "auth_secret", "bearer_token", "client_secret", "credentials", "password", "secrets"}

func isTemplate(n *yaml.Node, key string) bool {
	return strings.Contains(n.Value, "{{") && !slices.Contains(literalSecretKeys, key)
}

// executeTemplates loads the template files, then runs every template in the receivers with sample notifications.
func (c *amChecker) executeTemplates(top *yaml.Node, load func(template.Option) (*template.Template, error)) {
	var defined definedTemplates
	t, err := load(func(text *texttemplate.Template, html *htmltemplate.Template) { defined = definedTemplates{text, html} })
	if err != nil {
		c.addProblem(yamlnode.Get(top, "templates"), "templates", "%s", err)
		return
	}
	t.ExternalURL = &url.URL{Scheme: "http", Host: "alertmanager.example.com"}

	receivers := yamlnode.Get(top, "receivers")
	if receivers == nil {
		return
	}

	// Many receivers may call the same endless template, and each would wait for the deadline.
	stopped := false
	yamlnode.Walk(receivers, yaml.ScalarNode, "receivers", "", func(n *yaml.Node, path, key string) {
		if stopped || !isTemplate(n, key) {
			return
		}
		for _, s := range sampleNotifications(t) {
			err := runTemplate(func(out io.Writer) error { return defined.execute(out, n.Value, key == "html", s.data) })
			if errors.Is(err, errRunaway) {
				c.addProblem(n, path, "%s; the remaining templates were not run", err)
				stopped = true
				return
			}
			if err != nil {
				c.suspects.addProblem(n, path, "the template fails with %s: %s", s.name, trimTemplateError(err))
				return
			}
		}
	})
}

// trimTemplateError returns a template error's message without the redundant "template:" prefix and, for an unnamed
// template, its position.
func trimTemplateError(err error) string {
	s := strings.TrimPrefix(err.Error(), "template: ")
	if before, after, ok := strings.Cut(s, ": "); ok && strings.HasPrefix(before, ":") {
		return after
	}
	return s
}

// sampleNotification is a sample notification with which templates are tested.
type sampleNotification struct {
	name string
	data *template.Data
}

// sampleNotifications returns realistic notifications: a single alert, several alerts with few common labels, an alert
// with only a name, and a resolved alert.
func sampleNotifications(t *template.Template) []sampleNotification {
	since := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	full := model.Alert{
		StartsAt: since, GeneratorURL: "http://prometheus.example.com/graph?g0.expr=up",
		Labels: model.LabelSet{
			"alertname": "EtcdMemberDown", "cluster": "prod", "member": "m0", "severity": "warning",
			"kind": "member_down", "origin": "exporter", "type": "cluster_health",
		},
		Annotations: model.LabelSet{
			"summary": "Member m0 of etcd cluster prod is down.", "description": "m0 has not responded for three minutes.",
			"runbook_url": rulefile.RunbookBaseURL + "EtcdMemberDown.md", "dashboard_url": "/d/etcd-monitor-cluster?var-cluster=prod",
		},
	}
	bare := model.Alert{StartsAt: since, Labels: model.LabelSet{"alertname": "Bare"}}
	ended := full
	ended.EndsAt = since.Add(time.Minute)

	group := model.LabelSet{"alertname": "EtcdMemberDown", "cluster": "prod"}
	notification := func(group model.LabelSet, alerts ...model.Alert) *template.Data {
		var received []*alert.Alert
		for _, a := range alerts {
			received = append(received, alert.New(a, since, false)) // alert.New must be used, as it computes the alert's fingerprint.
		}
		return t.Data("sample", group, nil, "", received...)
	}
	return []sampleNotification{
		{name: "an alert", data: notification(group, full)},
		{name: "several alerts", data: notification(nil, full, bare, ended)},
		{name: "an alert without labels", data: notification(nil, bare)},
		{name: "a resolved alert", data: notification(group, ended)},
	}
}
