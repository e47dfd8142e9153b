package ctl

import (
	"errors"
	"fmt"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// selection holds the two ways to say which keys undelete restores. A command line must use exactly one of them.
type selection struct {
	keys    undelete.ByKey
	hasKey  bool // An empty KEY is valid with --prefix, and selects all keys.
	objects undelete.ByObject
}

func addSelection(cmd *kingpin.CmdClause) *selection {
	s := &selection{}
	cmd.Arg("KEY", "Key to restore, or a key prefix if --prefix is given.").
		Action(func(*kingpin.ParseContext) error { s.hasKey = true; return nil }).StringVar(&s.keys.Key)
	cmd.Flag("prefix", "Select all keys that begin with KEY.").BoolVar(&s.keys.Prefix)

	cli.SetFlag(cmd, &s.objects.Namespace, "namespace", "", "Select this Kubernetes namespace and its contents. "+
		"With --resource, select only that resource's objects in this namespace.", parseNonEmpty).PlaceHolder("NAMESPACE")
	cli.SetFlag(cmd, &s.objects.Resource, "resource", "", "Select objects of this Kubernetes resource, such as deployments, "+
		"crd or widgets.example.com, and everything that was deleted along with them.", parseNonEmpty).PlaceHolder("RESOURCE")
	cli.SetFlag(cmd, &s.objects.Name, "name", "", "With --resource, select only the object with this name.", parseNonEmpty).PlaceHolder("NAME")
	cli.SetFlag(cmd, &s.objects.Prefix, "etcd-prefix", "", "Select only objects stored by the API server that uses this --etcd-prefix. "+
		"Default: the only such prefix in the database.", parseNonEmpty).PlaceHolder("PREFIX")
	return s
}

// parseNonEmpty rejects an empty value, which may come from an unset shell variable. It would widen the selection, or
// take the values from the cluster's history instead of a backup.
func parseNonEmpty(text string) (string, error) {
	if text == "" {
		return "", errors.New("must not be empty")
	}
	return text, nil
}

func (s *selection) chooser() (undelete.Chooser, error) {
	const ways = "with KEY, or with --namespace, --resource and --name"

	switch hasObjects := s.objects != (undelete.ByObject{}); {
	case !s.hasKey && s.keys.Prefix:
		return nil, errors.New(`--prefix needs a KEY; use "" to select all keys`)
	case s.hasKey && hasObjects:
		return nil, errors.New("conflicting selections: select what to restore either " + ways)
	case hasObjects:
		return s.objects, s.objects.Check()
	case !s.hasKey:
		return nil, errors.New("select what to restore " + ways)
	case s.keys.Key == "" && !s.keys.Prefix:
		return nil, errors.New("KEY is empty; to select all keys, add --prefix")
	case strings.HasPrefix(s.keys.Key, ops.OwnPrefix):
		return nil, fmt.Errorf("keys under %s are internal to etcd-monitor (its lock, for example) and cannot be restored", ops.OwnPrefix)
	}
	return s.keys, nil
}
