package platform

import (
	"encoding/binary"
	"encoding/hex"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// This file generates the [Script] lines that keep a step from running on the wrong machine, or on the wrong directory.

// Resident describes how to recognise the machine of a member. Any of the evidence may be missing.
type Resident struct {
	Name string
	// IDs are the member IDs that the data on its machine may have.
	IDs []uint64
	// PeerURLs are its addresses after the plan.
	PeerURLs []string
	// Step names the machines of its own step, as that step's outline does. It is "" if there is no such step.
	Step string
}

// Machines says whom a step is for. The zero value allows every machine.
type Machines struct {
	DataDir string
	// Where completes the sentence "Run this step only on".
	Where string
	// Own are the members that the step is for. It refuses the machines of Others.
	Own, Others []Resident
	// KeepsData is true if the plan continues with a member's data. That data then outweighs an address, because
	// it may have been carried to another machine.
	KeepsData bool
	// PlanID lets the operator overrule a doubtful refusal, for that plan. It is "" if the step needs its member's
	// data, which no confirmation can replace.
	PlanID string
}

// Require returns script lines that fail if more speaks for the machine being another member's than its own. The
// evidence is the member ID in the data, and the machine's addresses. A new machine behind NAT has neither, and an
// address that two members share speaks for both.
func (m Machines) Require() []string {
	if len(m.Others) == 0 {
		return nil
	}

	hosts := peerHosts
	if slices.ContainsFunc(peerHosts(slices.Concat(m.Own, m.Others)...), isLoopback) { // Every machine has such an address.
		hosts = func(...Resident) []string { return nil }
	}
	evidence := func(name string, members ...Resident) []string {
		return []string{name, encodeIDs(idsOf(members)...), strings.Join(hosts(members...), " ")}
	}

	dataWeight := "1"
	if m.KeepsData {
		dataWeight = "2"
	}

	own := "a member of this step"
	if len(m.Own) == 1 {
		own = m.Own[0].Name
	}

	lines := []string{Call(requireMachine, append([]string{m.DataDir, dataWeight, m.Where, m.PlanID}, evidence(own, m.Own...)...)...)}
	for _, other := range m.Others {
		lines[len(lines)-1] += ` \`
		lines = append(lines, Call(" ", append(evidence(other.Name, other), fileNameFor(other.Step)+".sh", other.Step)...))
	}
	return lines
}

const requireMachine = "require_machine"

func idsOf(members []Resident) (ids []uint64) {
	for _, m := range members {
		ids = append(ids, m.IDs...)
	}
	return ids
}

// hostPattern matches the hosts that are safe as unquoted words. URLs come from members, so they are untrusted.
var hostPattern = lazyregexp.New(`^[\w:][\w.:-]*$`)

// peerHosts returns the hosts in the members' peer URLs. Addresses are spelled as ip(8) prints them.
func peerHosts(members ...Resident) (hosts []string) {
	for _, m := range members {
		for _, peer := range m.PeerURLs {
			u, err := url.Parse(peer)
			if err != nil || strings.HasPrefix(u.Scheme, "unix") {
				continue
			}

			host := u.Hostname()
			if address, err := netip.ParseAddr(host); err == nil {
				host = address.Unmap().WithZone("").String()
			}
			if hostPattern.MatchString(host) {
				hosts = append(hosts, host)
			}
		}
	}
	return hosts
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.IsLoopback()
}

// BelongsToCondition returns a shell condition that is true if dataDir belongs to one of the given members.
func BelongsToCondition(dataDir string, members ...uint64) string {
	return HoldsMemberCondition(dataDir+"/member", members...)
}

// HoldsMemberCondition is like [BelongsToCondition], for the directory that contains wal. It relies on each WAL file
// beginning with a checksum and the member ID (see Create and cut in etcd's wal.go).
func HoldsMemberCondition(dir string, members ...uint64) string {
	return Call("holds_member", dir, encodeIDs(members...))
}

// encodeIDs returns a regular expression that matches any of the IDs in a hex dump of a WAL file.
func encodeIDs(ids ...uint64) string {
	encoded := lists.Map(ids, func(id uint64) string { return hex.EncodeToString(binary.AppendUvarint(nil, id)) })
	return strings.Join(encoded, "|")
}

// WithAssumedDataDir returns a copy of s that records that the user has not chosen its data directory, which the
// given flag would do.
func WithAssumedDataDir(s Site, flag string) Site {
	s.dataDirFlag = flag
	return s
}

// RequireDataDir returns script lines that fail if the machine shows that its etcd uses another directory than dataDir
// or alsoRight. A running etcd counts if it is in the site's unit or has one of the IDs, because a host may have two
// clusters. It returns nil if the user has chosen the directory, which may be new on purpose.
func RequireDataDir(s Site, dataDir string, ids []uint64, alsoRight ...string) []string {
	if s.dataDirFlag == "" {
		return nil
	}

	exceptions := lists.Map(alsoRight, func(dir string) string { return `same_path "$other_dir" ` + quoted(dir) })
	return append(findOtherDir(s, dataDir, ids), refuseOtherDir(s, dataDir, exceptions...)...)
}

// FollowDataDir is like [RequireDataDir], for a step that only moves away the data of the given members. It accepts
// another directory with their data or none, which the lines in move then move aside. Those must follow the stop.
func FollowDataDir(s Site, dataDir string, members []uint64) (check, move []string) {
	if s.dataDirFlag == "" {
		return nil, nil
	}

	ids := encodeIDs(members...)
	check = slices.Concat(
		findOtherDir(s, dataDir, nil), []string{Call("find_data_elsewhere", dataDir, ids)},
		refuseOtherDir(s, dataDir, `[ ! -e "$other_dir/member" ]`, `holds_member "$other_dir/member" `+quoted(ids)))
	return append(check, `[ -z "$other_dir" ] || require_room_to_move "$other_dir"`), []string{"move_other_data"}
}

// FollowOwnDir is like [RequireDataDir] for a member that is to be restored in $own_dir. The lines change that
// variable to the directory that the member uses, and fail if it may be another cluster's.
func FollowOwnDir(s Site, plannedDir string, m Resident, runningIDs []uint64) []string {
	if s.dataDirFlag == "" {
		return nil
	}
	return append(findOtherDir(s, OwnDir, runningIDs),
		Call("find_data_to_replace", OwnDir, encodeIDs(m.IDs...), s.unit(), s.dataDirFlag),
		Call("follow_other_dir", encodeIDs(m.IDs...), m.Name),
		`[ -z "$other_dir" ] || `+Call("fail_with_other_dir", OwnDir, s.dataDirFlag),
		Call("require_own_data", plannedDir, encodeIDs(m.IDs...), strings.Join(peerHosts(m), " ")))
}

// OwnDir stands for a data directory that differs between machines. [WithOwnDir] replaces it with $own_dir. It needs
// no quotes, so the paths that begin with it get none.
const OwnDir = "/.own-dir-of-this-machine"

// WithOwnDir returns the script lines with $own_dir in place of [OwnDir].
func WithOwnDir(lines []string) []string {
	for i, line := range lines {
		lines[i] = strings.ReplaceAll(line, OwnDir, `"${own_dir:?}"`)
	}
	return lines
}

// refuseOtherDir returns the lines that fail if $other_dir is set. The exceptions are shell conditions on it.
func refuseOtherDir(s Site, dataDir string, exceptions ...string) []string {
	isRight := strings.Join(append([]string{`[ -z "$other_dir" ]`}, exceptions...), " || ")
	return display.If("! { "+isRight+"; }", Call("fail_with_other_dir", dataDir, s.dataDirFlag))
}

func findOtherDir(s Site, dataDir string, ids []uint64) []string {
	return []string{defineConfiguredDirs(s), Call("find_other_dir", dataDir, encodeIDs(ids...), s.unit())}
}

// defineConfiguredDirs returns the shell function configured_dirs, which prints the data directories in etcd's
// settings. The step defines it, so that a plan has no commands of another platform.
func defineConfiguredDirs(s Site) string {
	source := ":"
	switch {
	case s.manifest() != "":
		source = Call("dirs_in_manifest", s.manifest())
	case s.unit() != "":
		source = Call("dirs_in_unit", s.unit())
	}
	return display.Function("configured_dirs", source)
}

// CreateDataDir returns a script line that creates dataDir if it is missing, for the user of the site's unit.
func CreateDataDir(s Site, dataDir string) string {
	create := "install -d -m 700"
	if s.unit() != "" {
		create += ` -o "$(` + Call("unit_user", s.unit()) + `)"`
	}
	return Call("test -d", dataDir) + " || " + Call(create, dataDir)
}

// Roles divides the machines of a recovery into that of the survivor, whose data it keeps, and the rest.
type Roles struct {
	DataDir         string
	Founder, Others []Resident // They need no Step.
}

// Survivor returns the survivor's machine. The rest is referred to restStep.
func (r Roles) Survivor(restStep string) Machines {
	if len(r.Founder) == 0 {
		return Machines{}
	}
	where := "the machine of " + r.Founder[0].Name
	return Machines{DataDir: r.DataDir, Where: where, Own: r.Founder, Others: referredTo(restStep, r.Others), KeepsData: true}
}

// Rest returns all other machines. The survivor is referred to survivorStep.
func (r Roles) Rest(survivorStep, planID string) Machines {
	others := referredTo(survivorStep, r.Founder)
	return Machines{DataDir: r.DataDir, Where: "the others", Own: r.Others, Others: others, KeepsData: true, PlanID: planID}
}

// IDs returns the IDs of all members.
func (r Roles) IDs() []uint64 { return idsOf(slices.Concat(r.Founder, r.Others)) }

// RestIDs returns the IDs of all members but the survivor.
func (r Roles) RestIDs() []uint64 { return idsOf(r.Others) }

func referredTo(step string, members []Resident) []Resident {
	members = slices.Clone(members)
	for i := range members {
		members[i].Step = step
	}
	return members
}
