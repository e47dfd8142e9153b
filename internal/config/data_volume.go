package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// DataVolume says which file systems hold the data of a cluster's members.
type DataVolume struct {
	Cluster string
	Labels  map[string]string // the cluster's labels
	// Matchers select node_exporter's series of those file systems. They have no braces.
	Matchers string
}

// DataVolumes lists the data volumes of the clusters that have the key data_volume.
// Clusters do not inherit the key, because a shared selector would blame one disk on all of them.
func (f *File) DataVolumes() (all []DataVolume) {
	d := f.c.doc
	for _, path := range d.clusterPaths() {
		matchers, _ := promql.ParseSelector(get[string](d, path+".data_volume")) // Load has checked it.
		if matchers != "" {
			all = append(all, DataVolume{
				Cluster: get[string](d, path+".name"), Labels: get[map[string]string](d, path+".labels"), Matchers: matchers,
			})
		}
	}
	return all
}

// VolumeLabel tells the volumes of a host apart. It is reserved only if a cluster has a data volume, because other
// configurations may already use it.
const VolumeLabel = "mountpoint"

// checkDataVolumes checks the settings that depend on whether any cluster has a data volume.
func (d *document) checkDataVolumes() {
	if !slices.ContainsFunc(d.clusterPaths(), func(path string) bool { return d.hasValue(path + ".data_volume") }) {
		d.warnNoDataVolume()
		return
	}

	for _, path := range d.keysWithLabel(VolumeLabel) {
		d.refuse(path, "the alerts for data_volume use the label "+VolumeLabel+": choose another name")
	}
}

// warnNoDataVolume warns about changes to the alerts that exist only for a data volume.
func (d *document) warnNoDataVolume() {
	for _, r := range get[[]CustomRule](d, customRulesKey) {
		if strings.HasPrefix(r.Alert.Name, "EtcdDataVolume") {
			d.warnNoEffect(d.sections[r.path], r.path, "has no effect: no cluster has the key data_volume")
		}
	}
}

// checkDataVolume accepts only label matchers, because the rules apply them to several metrics.
func checkDataVolume(v any) error {
	text := v.(string)
	if text == "" {
		return nil
	}

	const expected = `is not a selector like {job="node", mountpoint="/var/lib/etcd"}`
	matchers, err := promql.ParseSelector(text)
	switch {
	case err != nil:
		return fmt.Errorf("%s, without a metric name: %w", expected, cmp.Or(errors.Unwrap(err), err))
	case promql.HasComment(text):
		return errors.New(expected + ": remove the comment")
	case matchers == "":
		return errors.New(expected + ": it would select every file system of every host")
	}
	return nil
}
