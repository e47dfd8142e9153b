package cascade

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// encryptionKeyUse records which encryption keys the cluster uses for one resource. Each resource can have its own
// providers, so a key name seen on one resource proves nothing about another.
type encryptionKeyUse struct {
	liveKeys map[string]bool // encryption keys of existing objects; "" stands for unencrypted
	newest   Version         // the last value that was written, even if it has been deleted since
}

// CheckEncryption refuses objects that the API server may be unable to decrypt, because a single such object
// makes every list request for its resource fail. With force, it only warns.
//
// An encryption key counts as in use if an existing object of the same resource is encrypted with it. If all
// objects of the resource were deleted, it is enough that the last value written used the key, provided that
// this write came after the cluster's last compaction. An older write may predate a key rotation, and a
// backup proves nothing about the current configuration.
func CheckEncryption(cluster *History, plane kubernetes.ControlPlane, objects []Object, force bool) (advice, refusals []string) {
	uses := encryptionKeyUses(cluster, plane)
	byKey := map[string][]Object{}
	for _, o := range objects {
		id := o.Resource.String() + " " + o.EncryptionKey
		byKey[id] = append(byKey[id], o)
	}

	for _, id := range slices.Sorted(maps.Keys(byKey)) {
		resource, key := byKey[id][0].Resource, byKey[id][0].EncryptionKey
		use := uses[resource]
		how := fmt.Sprintf("encrypted with the key %q", key)
		if key == "" {
			how = "not encrypted"
		}
		subject := fmt.Sprintf("%s (%s)", how, listNames(byKey[id]))

		switch {
		case use.liveKeys[key] && strings.HasPrefix(key, "kms:v1:"):
			advice = append(advice, "Some values are "+subject+". That provider is in use, but KMS v1 does not store which key of the KMS it used: that key must still exist")
		case use.liveKeys[key], key == "" && len(use.liveKeys) == 0 && use.newest.EncryptionKey == "":
		case len(use.liveKeys) == 0 && use.newest.Revision > cluster.Compacted && use.newest.EncryptionKey == key:
			advice = append(advice, fmt.Sprintf("Some values are %s. No existing object confirms that this setting is still in use, "+
				"but it was used for the last write of %s, at revision %d. "+
				"Do not proceed if the API server's encryption configuration has changed since", subject, resource, use.newest.Revision))
		case force:
			advice = append(advice, "Some "+describeUnusedKey(subject, resource, use)+". If that happens, delete their keys with etcdctl")
		default:
			remedy := ". Use --force if the encryption configuration of every API server still supports these values"
			if len(use.liveKeys) == 0 {
				remedy += fmt.Sprintf(", or create any object of the resource %s to reveal the current key, and repeat this command", resource)
			}
			refusals = append(refusals, "some "+describeUnusedKey(subject, resource, use)+remedy)
		}
	}
	return advice, refusals
}

func describeUnusedKey(subject string, resource kubernetes.Resource, use encryptionKeyUse) string {
	inUse := lists.Map(slices.Sorted(maps.Keys(use.liveKeys)), func(key string) string { return fmt.Sprintf("%q", cmp.Or(key, "identity")) })
	return fmt.Sprintf("values are %s, but no existing object is stored that way (in use: %s). "+
		"If the API server cannot read one of these values, it cannot list any %s",
		subject, cmp.Or(strings.Join(inUse, ", "), "unknown"), resource)
}

func encryptionKeyUses(cluster *History, plane kubernetes.ControlPlane) map[kubernetes.Resource]encryptionKeyUse {
	uses := map[kubernetes.Resource]encryptionKeyUse{}
	for key, versions := range cluster.Keys {
		name, isObject := plane.Name(key)
		if !isObject {
			continue
		}

		use := uses[name.Resource]
		if use.liveKeys == nil {
			use.liveKeys = map[string]bool{}
		}
		if now, exists := cluster.At(key, never); exists {
			use.liveKeys[now.EncryptionKey] = true
		}
		for _, v := range versions {
			if !v.Deleted && v.Revision > use.newest.Revision {
				use.newest = v
			}
		}
		uses[name.Resource] = use
	}
	return uses
}
