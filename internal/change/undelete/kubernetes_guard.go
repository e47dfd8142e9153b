package undelete

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete/cascade"
)

// guardKubernetes adds refusals and advice to a Choice made by [ByKey] if any of its values were written by
// Kubernetes.
func (c *Choice) guardKubernetes(ctx context.Context, r Request) error {
	written, err := c.kubernetesValues(ctx)
	if err != nil || len(written.Keys) == 0 {
		return err
	}
	planes, err := controlPlanes(ctx, r)
	if err != nil {
		return err
	}

	var missing []cascade.Object
	for keys := slices.Sorted(maps.Keys(written.Keys)); len(keys) > 0; {
		plane := planeOf(keys[0], planes)
		history, live, err := historyOf(ctx, r.Live, plane)
		if err != nil {
			return err
		}

		var objects []cascade.Object
		for _, key := range keys {
			if plane.Contains(key) && !live.Find(key).Exists() {
				objects = append(objects, cascade.Object{Key: key, Name: nameOf(key, plane), Version: written.Keys[key][0]})
			}
		}
		c.addMessages(cascade.CheckEncryption(history, plane, objects, r.Force))
		missing, keys = append(missing, objects...), slices.DeleteFunc(keys, plane.Contains)
	}
	if len(missing) == 0 {
		return nil
	}

	c.Lists = append(c.Lists, sensitiveList(cascade.Sensitive(missing)))
	c.addMessages([]string{cascade.DirectWriteWarning}, nil)
	c.Advice = append(c.Advice, "These keys are Kubernetes objects. Deleting a namespace, a CRD or an owner takes many revisions. "+
		"Select with --namespace, or with --resource and --name, "+
		"to restore all affected objects in an order that keeps Kubernetes from deleting them again.")
	if terminating := slices.DeleteFunc(missing, func(o cascade.Object) bool { return !o.Terminating }); len(terminating) > 0 {
		c.Advice = append(c.Advice, fmt.Sprintf("Kubernetes will delete objects again if they have a deletionTimestamp: %s, such as %s.",
			display.Count(len(terminating), "key"), displayKeys(terminating[:1])[0]))
	}
	return nil
}

// kubernetesValues returns the chosen versions that Kubernetes wrote.
func (c *Choice) kubernetesValues(ctx context.Context) (*cascade.History, error) {
	written := &cascade.History{}
	for _, stage := range c.Stages {
		for _, e := range stage.Entries {
			value, err := e.Version.Value()
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return nil, err
			}
			if kubernetes.WroteValue([]byte(e.Key), kubernetes.Parse(value)) {
				written.Add(e.Key, value, cascade.Version{Revision: e.Version.Revision})
			}
		}
	}
	return written, nil
}

// planeOf returns the innermost control plane that contains key. If there is none, the key's first path
// segment is assumed to be the prefix.
func planeOf(key string, planes []kubernetes.ControlPlane) kubernetes.ControlPlane {
	for _, plane := range slices.Backward(planes) { // An enclosing prefix sorts before the prefixes nested in it.
		if plane.Contains(key) {
			return plane
		}
	}
	if slash := strings.IndexByte(key[1:], '/'); slash >= 0 {
		return kubernetes.ControlPlane{key[:slash+2]}
	}
	return kubernetes.ControlPlane{key}
}

// nameOf returns the name of the object stored under key. If the key has an unknown layout, its directory is
// used as the resource name. [cascade.CheckEncryption] then finds no encryption key in use for that resource.
func nameOf(key string, plane kubernetes.ControlPlane) kubernetes.Name {
	if name, ok := plane.Name(key); ok {
		return name
	}
	return kubernetes.Name{Resource: kubernetes.Resource{Name: path.Dir(key)}, Name: path.Base(key)}
}
