package operator

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// markInvalidTargets finds the targets that caused the configuration problems and marks them as invalid. It returns
// false if no valid target was left to mark. own is the number of clusters from the base configuration, which
// precede the targets in the cluster list.
func (v *volume) markInvalidTargets(problems config.Problems, base []byte, own int, targets []*target) bool {
	written := validTargets(targets)
	found := false
	for _, p := range problems {
		if t, key := targetForKey(p.Key, own, written); t != nil {
			t.invalidErr, found = errors.Join(t.invalidErr, errors.New(t.statusMessage(key, p.Message))), true
		}
	}
	if found || len(written) == 0 {
		return len(written) > 0
	}

	// If every target is valid on its own, the configuration must have more clusters than it allows.
	if !v.bisect(base, written) {
		written[len(written)-1].invalidErr = errors.New(stripVersionDir(problems.Error()))
	}
	return true
}

// bisect finds and marks the targets that make a configuration invalid on their own, and reports whether it
// found any. It is needed because some errors, such as a typographic quote in an endpoint, do not name the
// configuration key, and so cannot be traced to a target.
func (v *volume) bisect(base []byte, targets []*target) bool {
	_, _, err := v.check(base, targets)
	problems, invalid := errors.AsType[config.Problems](err)
	if !invalid {
		return false
	}

	if len(targets) == 1 {
		t := targets[0]
		for _, p := range problems {
			t.invalidErr = errors.Join(t.invalidErr, errors.New(t.statusMessage(cmp.Or(p.Key, "an endpoint or the username"), p.Message)))
		}
		return true
	}

	half := len(targets) / 2
	first, second := v.bisect(base, targets[:half]), v.bisect(base, targets[half:])
	return first || second
}

// assignWarnings attaches each configuration warning to the target that it concerns.
func assignWarnings(warnings []config.Warning, own int, targets []*target) {
	written := validTargets(targets)
	for _, w := range warnings {
		if t, key := targetForKey(w.Key, own, written); t != nil {
			t.warnings = append(t.warnings, "Warning: "+t.statusMessage(key, w.Message)+".")
		}
	}
}

// validTargets returns the targets that are not marked as invalid. Only these are written to the configuration.
func validTargets(targets []*target) []*target {
	return slices.DeleteFunc(slices.Clone(targets), func(t *target) bool { return t.invalidErr != nil })
}

// clusterKeyPattern matches a configuration key such as clusters[3].tls, and captures the index and the rest of the key.
var clusterKeyPattern = lazyregexp.New(`^clusters\[(\d+)\]\.?(.*)`)

// targetForKey returns the target that a configuration key belongs to, and the part of the key after the list index.
// It returns nil if the key belongs to no target.
func targetForKey(key string, own int, written []*target) (*target, string) {
	m := clusterKeyPattern.FindStringSubmatch(key)
	if m == nil {
		return nil, ""
	}
	i, err := strconv.Atoi(m[1])
	i -= own
	if err != nil || i < 0 || i >= len(written) {
		return nil, ""
	}
	return written[i], m[2]
}

// versionDirPattern matches the path of a version directory in the volume, which changes with every write.
var versionDirPattern = lazyregexp.New(`\S*/version-\d+/`)

func stripVersionDir(message string) string { return versionDirPattern.ReplaceAllString(message, "") }

// otherClusterPattern matches a reference to another cluster by name in a configuration message.
var otherClusterPattern = lazyregexp.New(`the cluster "[^"]*"`)

// statusMessage rewrites a configuration message for the object's status. It replaces file paths with the keys of
// the Secret, and removes other clusters' names, which must not be disclosed to this tenant.
func (t *target) statusMessage(key, message string) string {
	message = otherClusterPattern.ReplaceAllString(message, "another cluster")
	if named := stripVersionDir(message); named != message && t.secret != nil {
		return fmt.Sprintf("the Secret %s: %s", t.secret.Name, strings.ReplaceAll(named, t.secret.path(t.clusterName(), ""), ""))
	}
	return key + ": " + stripVersionDir(message)
}
