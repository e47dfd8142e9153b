package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// printAccess prints who has access to what.
func printAccess(w io.Writer, f *config.File) {
	address, _ := f.ListenAddress()
	access, adminEnabled := f.Access(), f.API().Admin
	anybody := "anyone who can reach " + strings.TrimPrefix(address, "0.0.0.0")

	table := &strings.Builder{}
	row := func(who, may, clusters string) { fmt.Fprintf(table, "%s\t%s\t%s\n", who, may, clusters) }
	row("WHO", "MAY", "CLUSTERS")

	if access.Reading == config.Everybody {
		row(anybody, "read", "all")
	} else {
		row(anybody, "nothing", "")
	}
	if access.Reading == config.Authenticated {
		row("anyone who has logged in or presented a password, token or certificate", "read", "all")
	}

	changers := 0
	for _, b := range access.Bindings {
		may := []string{"read"}
		changes := changeable(f, &b)
		if b.Role.Includes(config.Operator) && adminEnabled && len(changes) > 0 {
			may = append(may, "change "+strings.Join(changes, ", "))
			changers++
		}
		if b.Role.Includes(config.Admin) {
			may = append(may, "see the audit log")
			if b.All() {
				may = append(may, "reload")
			}
		}
		row(strings.Join(subjects(&b), ", "), strings.Join(may, "; "), clustersOf(&b))
	}

	if changers == 0 {
		row("nobody", "change anything", whyClosed(access, adminEnabled))
	}

	if u := f.ExternalURL(); u == nil || !etcd.Loopback("http://"+address) || etcd.Loopback(u.String()) {
		row("programs on this host", "reload; send alerts", "")
	} // otherwise a proxy on this host makes all requests look local

	fmt.Fprint(w, display.Aligned(table.String()))
	fmt.Fprintln(w, "If serve runs with --web.config.file, callers also need the password or certificate that this file requires.")
}

func subjects(b *config.Binding) []string {
	list := slices.Clone(b.Users)
	for _, g := range b.Groups {
		list = append(list, "group "+g)
	}
	return list
}

func clustersOf(b *config.Binding) string {
	if b.All() {
		return "all"
	}
	list := slices.Clone(b.Clusters)
	for _, label := range slices.Sorted(maps.Keys(b.Labels)) {
		list = append(list, label+"="+b.Labels[label])
	}
	return strings.Join(list, ", ")
}

// changeable lists the clusters of a binding that have credentials for modifying them.
func changeable(f *config.File, b *config.Binding) []string {
	var names []string
	for _, c := range f.Clusters() {
		if _, ok := c.ForOperations(); ok && b.Covers(c.Name, c.Labels) {
			names = append(names, c.Name)
		}
	}
	return names
}

// whyClosed names the first missing prerequisite.
func whyClosed(access config.Access, adminEnabled bool) string {
	switch {
	case !adminEnabled:
		return "(api.enable_admin is false)"
	case !slices.ContainsFunc(access.Bindings, func(b config.Binding) bool { return b.Role.Includes(config.Operator) }):
		return "(api.auth.bindings has no operator)"
	}
	return "(none of the operators' clusters has operations credentials)"
}
