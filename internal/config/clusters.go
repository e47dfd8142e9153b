package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// cluster builds the cluster configured at path, and records its problems.
func (d *document) cluster(path string) Cluster {
	c := decode[Cluster](d, path)
	c.Operations = d.operations(path + ".operations")
	c.Backups = d.backups(path)
	if c.ScheduledDefrag {
		c.Defragment = d.defragment()
	}
	if _, exists := d.sections[path]; !exists && d.hasProblem(path) {
		return c // the YAML value is not a mapping; that error is already recorded
	}

	_, c.DiscoveryChosen = d.settings[path+".discover_members"]
	c.DiscoverMembers = d.boolOrDefault(path+".discover_members", !c.Auth.Enabled())
	c.Endpoints = d.parseURLs(path+".endpoints", func(e string) (string, error) { return parseSingleEndpoint(e, c.TLS.Enabled) })
	c.MetricsURLs = d.parseURLs(path+".metrics_urls", metricsURL)
	c.NoMemberMetrics = !d.boolOrDefault(path+".member_metrics", true)
	c.Thresholds = d.thresholds(path)
	c.Site.Name = platform.Name(get[string](d, path+".platform"))

	if d.hasBlockingProblem(path, c) {
		return c
	}
	d.validateCluster(path, c)
	d.warnPlaintextEndpoints(path, c)
	d.checkFiles(path)
	return c
}

// parseURLs converts the elements of a list to canonical URLs without duplicates. It warns if
// two of them are different spellings of the same address.
func (d *document) parseURLs(path string, parse func(string) (string, error)) []string {
	s := d.settings[path]
	list, _ := s.value.([]string)
	var out []string
	var items []Origin
	seen, before := map[string]bool{}, map[string]string{}
	ok := true

	for i, e := range list {
		u, err := parse(e)
		if err != nil {
			d.fail(s.itemOrigin(i), path, "%s", err)
			ok = false
			continue
		}

		address := addressKey(u)
		if first, twice := before[address]; twice {
			d.warn(s.itemOrigin(i), path, "%s is the same address as %s, which is also in the list", Quote(e), Quote(first))
		} else {
			before[address] = e
		}
		if !seen[u] {
			seen[u] = true
			out, items = append(out, u), append(items, s.itemOrigin(i))
		}
	}

	if ok && s.value != nil {
		s.value, s.itemOrigins = out, items
		d.settings[path] = s
	}
	return out
}

// warnPlaintextEndpoints warns about plain HTTP endpoints in a cluster for which certificates are configured.
func (d *document) warnPlaintextEndpoints(path string, c Cluster) {
	file := "ca_file"
	if c.TLS.CAFile == "" {
		file = "cert_file"
	}
	if c.TLS.CAFile == "" && c.TLS.CertFile == "" {
		return
	}
	name := "tls." + file
	if at := d.settings[path+"."+name].origin; at.Source != InFile {
		name = at.Name
	}
	others := "although other endpoints do"
	if !slices.ContainsFunc(c.Endpoints, usesTLS) {
		others = "although members may advertise https"
	}
	for i, e := range c.Endpoints {
		if !usesTLS(e) {
			d.warnNoEffect(d.settings[path+".endpoints"].itemOrigin(i), path+".endpoints", "%s does not use TLS, %s: %s is ignored for this endpoint", e, others, name)
		}
	}
}

// parseSingleEndpoint parses a single endpoint and rejects a comma-separated list.
func parseSingleEndpoint(e string, secure bool) (string, error) {
	list, err := ParseEndpoints([]string{e}, secure)
	switch {
	case err != nil:
		return "", err
	case len(list) > 1:
		return "", fmt.Errorf("%s contains %d endpoints: write them as separate list elements", Quote(e), len(list))
	}
	return list[0], nil
}

// metricsURL parses the URL of a member's metrics, with or without the path /metrics.
func metricsURL(e string) (string, error) {
	return parseSingleEndpoint(strings.TrimSuffix(strings.TrimSuffix(e, "/"), "/metrics"), false)
}

// thresholds returns the thresholds of the cluster at path in base units, including inherited ones.
func (d *document) thresholds(path string) Thresholds {
	t := Thresholds{}
	for _, l := range thresholdSpecs {
		if s := d.settings[d.effectivePath(path+".thresholds."+l.keyName())]; s.value != nil {
			t[l.name] = l.inBaseUnits(s.value)
		}
	}
	return t
}

// effectivePath returns the path of the setting that takes effect for path. It differs from path only for a
// cluster's thresholds. For those, flags and environment variables take precedence, followed by the cluster's
// own value and then by monitoring.thresholds.
func (d *document) effectivePath(path string) string {
	_, name, is := strings.Cut(path, ".thresholds.")
	shared := "monitoring.thresholds." + name
	if all, ok := d.settings[shared]; is && ok && (d.settings[path].value == nil || all.origin.Source > InFile) {
		return shared
	}
	return path
}

// hasBlockingProblem reports whether the cluster has a problem that would cause misleading
// errors in further checks.
func (d *document) hasBlockingProblem(path string, c Cluster) bool {
	if len(c.Endpoints) == 0 && (len(get[[]string](d, path+".endpoints")) > 0 || d.hasProblem(path+".endpoints")) {
		return true
	}
	if !c.TLS.Enabled && d.settings[path+".tls.enabled"].origin.Source == InFile {
		for _, e := range c.Endpoints {
			if strings.HasPrefix(e, "https://") {
				d.fail(d.settings[path+".tls.enabled"].origin, path+".tls.enabled", "is false, but endpoint %s is https", e)
				return true
			}
		}
	}
	return false
}

// hasProblem reports whether an error has been recorded for path or for a key under it.
func (d *document) hasProblem(path string) bool {
	return slices.ContainsFunc(d.problems, func(p Problem) bool { return strings.HasPrefix(p.Key, path) })
}
