package config

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"reflect"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Changed reports whether the content of the file at path differs from what f was loaded
// from. A file that cannot be read, for example because it is being replaced, counts as
// unchanged, and so does a pipe.
func (f *File) Changed(path string) bool {
	data, err := textfile.ReadRegular(path, MaxFile)
	return err == nil && sha256.Sum256(data) != f.c.checksum
}

// Hash returns a short hexadecimal hash of the file content that f was loaded from.
func (f *File) Hash() string { return hex.EncodeToString(f.c.checksum[:hashLength]) }

// HashOf returns the value that [File.Hash] would return for a file with the given content.
func HashOf(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:hashLength])
}

const hashLength = 8

// KeysNeedingRestart lists the keys whose values differ in next and whose change takes effect only after a restart.
func (f *File) KeysNeedingRestart(next *File) []string {
	var changed []string
	for _, k := range keys {
		if k.needsRestart && !reflect.DeepEqual(f.c.doc.settings[k.path].value, next.c.doc.settings[k.path].value) {
			changed = append(changed, k.path)
		}
	}
	return changed
}

// KeysNeedingRender returns the keys whose changes reach Prometheus only with newly rendered rules.
func KeysNeedingRender(previous, next *File) []string {
	inRules := func(f *File) map[string]any {
		return map[string]any{
			"data_volume":   f.DataVolumes(), // The rules also contain these clusters' names and labels.
			customRulesKey:  lists.MapNonNil(f.CustomRules(), CustomRule.String),
			helperAlertsKey: [2]bool{f.HelperAlerts(), f.HelperAlerts() || f.WatchdogHasReceiver()},
			nativeLimitsKey: f.Prometheus().Limits,
		}
	}

	before, after := inRules(previous), inRules(next)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(before)), func(key string) bool { return reflect.DeepEqual(before[key], after[key]) })
}

// AfterReload returns the configuration that is in effect when a process that started with f has reloaded
// next. The keys that need a restart keep their values.
func (f *File) AfterReload(next *File) *File {
	doc := *next.c.doc
	doc.settings = maps.Clone(doc.settings)
	for _, path := range f.KeysNeedingRestart(next) {
		doc.settings[path] = f.c.doc.settings[path]
	}

	active := *next.c
	active.doc = &doc
	return &File{&active}
}
