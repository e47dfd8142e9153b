package operator

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// blame gives a fault to the targets that problems are about. If they are about none, the
// configuration may allow no more clusters, and the last one gets it. It returns false if all have
// one already. The configuration has own other clusters before the targets.
func blame(problems config.Problems, own int, targets []*target) bool {
	written := configured(targets)
	found := false
	for _, p := range problems {
		if t, key := owner(p.Key, own, written); t != nil {
			t.fault, found = errors.Join(t.fault, errors.New(t.explain(key, p.Message))), true
		}
	}

	if !found && len(written) > 0 {
		written[len(written)-1].fault, found = errors.New(withoutVersion(problems.Error())), true
	}
	return found
}

// remark gives the warnings of the configuration to the targets that they are about.
func remark(warnings []config.Warning, own int, targets []*target) {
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
	if i -= own; err != nil || i < 0 || i >= len(written) {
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
