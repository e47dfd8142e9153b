package promcheck

import (
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// siteAlerts predicts the labels of the bundled alerts from the configuration alone.
type siteAlerts struct {
	config *config.File
	sets   []*setFacts
	// read has the labels that the routes or inhibition rules read.
	read []string
	// ofRules and ofClusters have the names of the labels that some rule sets, and that some cluster has.
	ofRules, ofClusters labels
}

func newSiteAlerts(c *config.File, f *facts, read []string) siteAlerts {
	s := siteAlerts{config: c, sets: f.sets, read: read, ofRules: labels{}, ofClusters: labels{}}
	for _, set := range f.sets {
		for _, r := range set.writers[alertsMetric] {
			maps.Copy(s.ofRules, r.fixedLabels)
		}
	}
	for _, one := range c.Clusters() {
		maps.Copy(s.ofClusters, one.Labels)
	}
	return s
}

// of returns a cluster's alerts. It assumes that etcd's own targets name the cluster as the configuration does.
func (s siteAlerts) of(c config.Cluster) (all []possibleAlert) {
	series := mergeLabels(c.Labels, labels{s.config.Prometheus().Label(): c.Name})
	hasVolume := slices.ContainsFunc(s.config.DataVolumes(), func(v config.DataVolume) bool { return v.Cluster == c.Name })

	for _, set := range s.sets {
		for _, r := range set.writers[alertsMetric] {
			isLeftOut := r.isHelper() && !s.config.HelperAlerts() || set.name == rulefile.DataVolume && !hasVolume
			if !isLeftOut {
				all = append(all, s.alert(set.ruleSet, r, series))
			}
		}
	}
	return all
}

// pagesOfAnyCluster returns the pages, with wildcards for the labels that depend on the cluster.
func (s siteAlerts) pagesOfAnyCluster() (all []possibleAlert) {
	for _, set := range s.sets {
		for _, r := range filter(set.writers[alertsMetric], (*rule).isCritical) {
			all = append(all, s.alert(set.ruleSet, r, nil))
		}
	}
	return all
}

// alert returns the alert that a rule raises for series with the given labels, or for any series if those are nil.
// The labels that cannot be known are wildcards.
func (s siteAlerts) alert(set *ruleSet, r *rule, series labels) possibleAlert {
	a := possibleAlert{rule: r, labels: maps.Clone(r.fixedLabels)}
	for _, name := range s.read {
		fixed, isFixed := r.fixedLabels[name]
		_, isOfRules := s.ofRules[name]
		_, isOfClusters := s.ofClusters[name]
		namesCluster := name == s.config.Prometheus().Label() && s.config.HasExplicitEndpoints()

		isKnown := true
		switch {
		case isFixed:
			isKnown = !strings.Contains(fixed, "{{")
		case namesCluster || isOfClusters:
			if set.canHaveLabel(r, name) {
				a.labels[name], isKnown = series[name], series != nil
			}
		case slices.Contains(faultLabels, name):
			isKnown = !set.canHaveLabel(r, name)
		default:
			isKnown = isOfRules
		}

		if !isKnown {
			delete(a.labels, name)
			a.wildcardLabels = append(a.wildcardLabels, name)
		}
	}
	return a
}

// isDropped reports whether a label is one of a cluster's that the rules do not keep.
func (s siteAlerts) isDropped(name string) bool {
	isOurs := slices.Contains([]string{"severity", "origin", "kind", "type"}, name)
	return s.ofClusters[name] != "" && !isOurs && !slices.Contains(s.config.Prometheus().Keep, name)
}
