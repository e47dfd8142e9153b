package operator

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// assignFaults gives a fault to the targets that the problems of a configuration are about. It returns
// false if all have one already. The configuration has own other clusters before the targets.
func (v *volume) assignFaults(problems config.Problems, base []byte, own int, targets []*target) bool {
	written := configured(targets)
	found := false
	for _, p := range problems {
		if t, key := owner(p.Key, own, written); t != nil {
			t.fault, found = errors.Join(t.fault, errors.New(t.explain(key, p.Message))), true
		}
	}
	if found || len(written) == 0 {
		return len(written) > 0
	}

	found = v.bisect(base, written)
	if found {
		return true
	}

	// No target is wrong by itself, so the configuration allows no more clusters.
	written[len(written)-1].fault = errors.New(withoutVersion(problems.Error()))
	return true
}

// bisect gives a fault to the targets that make a configuration invalid by themselves, and reports
// whether there is one. Some problems name no key, such as a typographic quote in an endpoint.
func (v *volume) bisect(base []byte, targets []*target) bool {
	files, _, err := configuration(base, targets)
	if err == nil {
		_, err = v.check(files)
	}
	problems, invalid := errors.AsType[config.Problems](err)
	if !invalid {
		return false
	}

	if len(targets) == 1 {
		t := targets[0]
		for _, p := range problems {
			t.fault = errors.Join(t.fault, errors.New(t.explain(cmp.Or(p.Key, "an endpoint or the username"), p.Message)))
		}
		return true
	}

	half := len(targets) / 2
	first, second := v.bisect(base, targets[:half]), v.bisect(base, targets[half:])
	return first || second
}

// assignWarnings gives the warnings of the configuration to the targets that they are about.
func assignWarnings(warnings []config.Warning, own int, targets []*target) {
	written := configured(targets)
	for _, w := range warnings {
		if t, key := owner(w.Key, own, written); t != nil {
			t.remarks = append(t.remarks, "Warning: "+t.explain(key, w.Message)+".")
		}
	}
}

// configured returns the targets that are in the configuration.
func configured(targets []*target) []*target {
	return slices.DeleteFunc(slices.Clone(targets), func(t *target) bool { return t.fault != nil })
}

// element matches a key in an element of the list of clusters.
var element = regexp.MustCompile(`^clusters\[(\d+)\]\.?(.*)`)

// owner returns the target that a key of the configuration belongs to, or nil, and the rest of the key.
func owner(key string, own int, written []*target) (*target, string) {
	m := element.FindStringSubmatch(key)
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

// directory matches the path of a version of the volume, which is another one each time.
var directory = regexp.MustCompile(`\S*/version-\d+/`)

func withoutVersion(message string) string { return directory.ReplaceAllString(message, "") }

// otherCluster matches the name of a cluster in a message about another one.
var otherCluster = regexp.MustCompile(`the cluster "[^"]*"`)

// explain says what is wrong in terms of the object: files are parts of its Secret. Its readers
// must not learn the names of other tenants.
func (t *target) explain(key, message string) string {
	message = otherCluster.ReplaceAllString(message, "another cluster")
	if named := withoutVersion(message); named != message && t.secret != nil {
		return fmt.Sprintf("the Secret %s: %s", t.secret.Name, strings.ReplaceAll(named, t.secret.path(t.label(), ""), ""))
	}
	return key + ": " + withoutVersion(message)
}
