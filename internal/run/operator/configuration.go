package operator

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
)

// target is an EtcdCluster together with the contents of the Secret that it references.
type target struct {
	v1alpha1.EtcdCluster

	secret      *secret     // nil if no Secret is referenced or it was never read
	readFailure readFailure // why the last read of the Secret failed
	invalidErr  error       // why the cluster is not monitored; nil if it is

	// The remaining fields are set when the target is published.
	warnings    []string  // configuration warnings about this cluster
	version     int       // the first configuration version with the target's current settings
	publishedAt time.Time // when that version was published
}

// clusterName returns the cluster's name in etcd-monitor, which is namespace/name.
func (t *target) clusterName() string { return t.Namespace + "/" + t.Name }

// secretName returns the name of the Secret that an EtcdCluster references, or "" if there is none.
func secretName(c *v1alpha1.EtcdCluster) string {
	if s := c.Spec.SecureConfig; s != nil && s.TLSSecret.Name != "" {
		return s.TLSSecret.Name
	}
	name := c.Annotations[v1alpha1.SecretAnnotation]
	return name[strings.LastIndex(name, "/")+1:] // Drop any namespace: Secrets in other namespaces are never read.
}

// externalURLs parses the external URL annotation into a map from member ID to URL.
func externalURLs(c *v1alpha1.EtcdCluster) map[string]string {
	urls := map[string]string{}
	for pair := range strings.SplitSeq(c.Annotations[v1alpha1.ExternalURLAnnotation], ",") {
		if id, url, ok := strings.Cut(strings.TrimSpace(pair), ":"); ok {
			urls[id] = url
		}
	}
	return urls
}

// endpoints returns a cluster's endpoints from its spec, or from its annotations if the spec lists none.
func endpoints(c *v1alpha1.EtcdCluster) []string {
	if len(c.Spec.Endpoints) > 0 {
		return c.Spec.Endpoints
	}
	var list []string
	if address := c.Annotations[v1alpha1.AddressAnnotation]; address != "" {
		list = append(list, address)
	}
	urls := externalURLs(c)
	for _, id := range slices.Sorted(maps.Keys(urls)) {
		list = append(list, urls[id])
	}
	return list
}

var errNoCredentials = errors.New("the Secret contains no credentials: add a ca.crt, tls.crt or username key")

// entry returns the target's entry for the `clusters` list in the configuration. As a side effect, it stores
// the target's credential files in the files map.
func (t *target) entry(files map[string][]byte) (map[string]any, error) {
	entry := map[string]any{"name": t.clusterName(), "endpoints": endpoints(&t.EtcdCluster), "labels": map[string]string{"namespace": t.Namespace}}
	if t.secret == nil {
		return entry, nil
	}

	addFile := func(section, key, from string) {
		content := t.secret.files[from]
		if content == nil {
			return
		}
		name := t.secret.path(t.clusterName(), from)
		files[name] = content
		if entry[section] == nil {
			entry[section] = map[string]string{}
		}
		entry[section].(map[string]string)[key] = name
	}

	addFile("tls", "ca_file", "ca.crt")
	addFile("tls", "cert_file", "tls.crt")
	addFile("tls", "key_file", "tls.key")
	if user := t.secret.Username; user != "" {
		entry["auth"] = map[string]string{"username": user}
		addFile("auth", "password_file", "password")
	}

	if entry["tls"] == nil && entry["auth"] == nil {
		return nil, errNoCredentials
	}
	return entry, nil
}

// configFile is the name of the exporter's configuration file in the volume.
const configFile = "etcd-monitor.yml"

// secretsFile is the file that records which Secret the volume holds for each cluster. Its name cannot
// collide with a namespace directory, because namespace names contain no dots.
const secretsFile = "secrets.json"

// renderFiles returns the files for the volume: the base configuration with the targets appended to its
// cluster list, and the targets' credentials. Invalid targets are omitted. own is the number of clusters that
// base itself defines, which come first in the list.
func renderFiles(base []byte, targets []*target) (files map[string][]byte, own int, err error) {
	files = map[string][]byte{}
	entries, secrets := []map[string]any{}, map[string]*secret{}
	for _, t := range validTargets(targets) {
		var entry map[string]any
		entry, t.invalidErr = t.entry(files)
		if t.invalidErr == nil {
			entries, secrets[t.clusterName()] = append(entries, entry), t.secret
		}
	}
	if files[secretsFile], err = json.Marshal(secrets); err != nil {
		return nil, 0, err
	}

	var document, added yaml.Node
	if err := yaml.Unmarshal(base, &document); err != nil {
		return nil, 0, err
	}
	if err := added.Encode(entries); err != nil {
		return nil, 0, err
	}
	if len(document.Content) != 1 || document.Content[0].Kind != yaml.MappingNode {
		return nil, 0, errors.New("the base configuration is not a YAML mapping")
	}

	top := document.Content[0]
	if i := slices.IndexFunc(top.Content, func(n *yaml.Node) bool { return n.Value == "clusters" }); i >= 0 && i%2 == 0 {
		list := top.Content[i+1]
		own = len(list.Content)
		list.Kind, list.Tag, list.Value = yaml.SequenceNode, "", "" // The value may have been null.
		list.Content = append(list.Content, added.Content...)
	} else {
		top.Content = append(top.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: "clusters"}, &added)
	}

	files[configFile], err = yaml.Marshal(&document)
	return files, own, err
}
