package ops

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Ctl returns the prefix of the ctl commands that appear in messages and plans. Any given endpoints replace the
// user's endpoints.
func (f *Facts) Ctl(endpoints []string) string { return f.Printed.At(endpoints...).Ctl() }

func (f *Facts) ctl(endpoints ...string) string { return f.Ctl(endpoints) }

// quotedCommand formats a ctl command in backticks, for use in a message.
func (f *Facts) quotedCommand(words ...string) string {
	return "`" + f.ctl() + " " + strings.Join(words, " ") + "`"
}

// memberCommand formats a "ctl member" command in backticks. It carries over the operator's --trust flag if the
// command needs it.
func (f *Facts) memberCommand(verb, member string, more ...string) string {
	if f.TrustedMember != "" && f.dataDiffers() && verb != "promote" && verb != "update" {
		more = append(slices.Clone(more), "--trust="+display.ShellQuote(f.TrustedMember))
	}
	return f.quotedCommand(append([]string{"member", verb, display.ShellQuote(member)}, more...)...)
}

func peerURLsFlag(urls []string) string {
	return "--peer-urls=" + display.ShellQuote(strings.Join(urls, ","))
}

// memberArg returns the argument that identifies a member in a command. This is its label, or its ID if it
// has never started and so has no name.
func memberArg(m *cluster.Member) string {
	if !m.Started {
		return m.ID.String()
	}
	return m.Label
}

// describeMember returns a member's label. For a member that has never started, it returns the ID, followed by the
// name it was added with and its peer URLs.
func (f *Facts) describeMember(m *cluster.Member) string {
	if m.Started {
		return m.Label
	}
	var more []string
	if name := f.AddedNames[m.ID]; name != "" {
		more = append(more, cluster.SafeLabel(name))
	}
	for _, u := range cluster.FindMember(f.List, m.ID).PeerURLs {
		more = append(more, cluster.SafeEndpoint(u))
	}
	return m.ID.String() + " (" + strings.Join(more, ", ") + ")"
}

// findMember finds a member by its label, its name, one of its peer URLs, or its ID. The ID may be
// hexadecimal, as etcdctl prints it, or decimal, as in etcdctl's JSON output. A member that has never started
// is also found by the name it was added with.
func (f *Facts) findMember(name string) (*cluster.Member, error) {
	found := f.membersWhere(func(m *cluster.Member) bool { return f.hasName(m, name) })
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		all := lists.Map(f.Members, func(m cluster.Member) string { return f.describeMember(&m) })
		return nil, noMemberError{fmt.Errorf("the cluster has no member %q; its members are %s", name, strings.Join(all, ", "))}
	}

	withID := func(m *cluster.Member) string {
		if m.Started {
			return m.ID.String() + " (" + m.Label + ")"
		}
		return f.describeMember(m)
	}
	return nil, fmt.Errorf("several members are called %q: specify one by ID: %s", name, strings.Join(lists.Map(found, withID), ", "))
}

// noMemberError is returned by findMember if no member matches the name.
type noMemberError struct{ error }

// hasName reports whether name identifies m in any of the forms that findMember accepts.
func (f *Facts) hasName(m *cluster.Member, name string) bool {
	l := cluster.FindMember(f.List, m.ID)
	if name == "" {
		return false
	}
	if name == m.Label || name == l.Name || name == f.AddedNames[m.ID] {
		return true
	}
	for _, base := range []int{10, 16} {
		if id, err := strconv.ParseUint(name, base, 64); err == nil && cluster.ID(id) == m.ID {
			return true
		}
	}
	return slices.ContainsFunc(l.PeerURLs, func(u string) bool { return cluster.SameEndpoint(u, name) })
}
