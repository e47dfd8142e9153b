package ctl

import (
	"errors"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func selectByObject(cmd *kingpin.CmdClause) chooserFactory {
	var objects undelete.ByObject
	cli.SetFlag(cmd, &objects.Namespace, "namespace", "", "Select this Kubernetes namespace and its contents. "+
		"With --resource, select only that resource's objects in this namespace.",
		parseSelector).PlaceHolder("NAMESPACE")
	cli.SetFlag(cmd, &objects.Resource, "resource", "", "Select objects of this Kubernetes resource, such as deployments, "+
		"crd or widgets.example.com, and everything that was deleted along with them.", parseSelector).PlaceHolder("RESOURCE")
	cli.SetFlag(cmd, &objects.Name, "name", "", "With --resource, select only the object with this name.", parseSelector).PlaceHolder("NAME")
	cli.SetFlag(cmd, &objects.Prefix, "etcd-prefix", "", "Select only objects stored by the API server that uses this --etcd-prefix. "+
		"Default: the only such prefix in the database.", parseSelector).PlaceHolder("PREFIX")

	return func() (undelete.Chooser, error) {
		if objects == (undelete.ByObject{}) {
			return nil, nil
		}
		return objects, objects.Check()
	}
}

// parseSelector rejects an empty value, which may come from an unset shell variable and would widen the selection.
func parseSelector(text string) (string, error) {
	if text == "" {
		return "", errors.New("must not be empty")
	}
	return text, nil
}
