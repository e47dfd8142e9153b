package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// ReleasesAsOf is the date on which the tables in this file and in upgrades.go were last compared with etcd's
// releases. The other sources (etcd's changelogs, announcements and upgrade guides, and kubeadm's constants)
// date from 2026-08-20.
const ReleasesAsOf = "2027-01-01"

// ReleasesCovered holds the newest release of each supported minor version whose fixes the tables cover.
var ReleasesCovered = []cluster.Release{{3, 5, 37}, {3, 6, 18}, {3, 7, 5}}

// Defect is an etcd bug that can lose or leak data, or silently stall clients. Within each minor version
// listed in Fixed, it affects the releases before the fix, but none before Since.
type Defect struct {
	Fixed []cluster.Release // the first fixed release of each minor version, in ascending order
	Since cluster.Release   // the first affected release, or zero if unknown
	Text  string
	Link  string
	// MayCause lists the findings that the bug can produce.
	MayCause []ID
	// Defragmenting is true if the bug occurs during a defragmentation. Remedies do not defragment the
	// affected releases.
	Defragmenting bool
	// Urgent is true if etcd's maintainers advise against running the affected releases at all.
	Urgent bool
}

const (
	authOnlyNote = " This only matters if authentication is enabled."
	pullURL      = "https://github.com/etcd-io/etcd/pull/"
	advisoryURL  = "https://github.com/etcd-io/etcd/security/advisories/"
	sourceURL    = "https://github.com/etcd-io/etcd/blob/"
)

// StreamLimit is the maximum number of streams per TLS connection in releases affected by LimitedStreams.
const StreamLimit = 250

// LimitedStreams is the bug that limits the streams per TLS connection. It makes the gRPC gateway hang,
// because the gateway sends all its clients' requests over one connection.
var LimitedStreams = Defect{
	Fixed: []cluster.Release{{3, 4, 20}, {3, 5, 5}}, Link: pullURL + "14169",
	Text: "A TLS connection carries at most 250 streams. All clients of the gRPC gateway share one connection, so their requests hang once they have that many watches.",
}

var divergenceFindings = []ID{DataInconsistent, MemberDataDiffers}

// divergenceOr returns the MayCause list for a bug that can either make the data diverge or crash a member.
func divergenceOr(crash ID) []ID { return append([]ID{crash}, divergenceFindings...) }

// Defects lists the known bugs. They come from etcd's changelog for each release with a fix (such as
// CHANGELOG/CHANGELOG-3.5.md), and the first entry comes from CHANGELOG/README.md. Entries that link to the
// fixed code were found by comparing versions of the go.etcd.io/etcd/server/v3 module. The Since values come
// from tests/robustness/README.md. Bugs that only crash a member or exhaust its resources are omitted.
var Defects = []Defect{
	{Fixed: []cluster.Release{{3, 5, 3}}, Urgent: true, MayCause: divergenceFindings, Text: "A member that is killed under load can lose transactions that the others have.", Link: "https://github.com/etcd-io/etcd/issues/13766"},
	{Fixed: []cluster.Release{{3, 4, 4}}, Defragmenting: true, MayCause: divergenceOr(CorruptDatabase), Text: "A defragmentation after an interrupted one can corrupt the database.", Link: pullURL + "11613"},
	{Fixed: []cluster.Release{{3, 4, 8}}, MayCause: divergenceFindings, Text: "A restart can leave members with different data." + authOnlyNote, Link: pullURL + "11652"},
	LimitedStreams,
	{Fixed: []cluster.Release{{3, 4, 21}, {3, 5, 5}}, MayCause: []ID{RevisionWentBack}, Text: "A single-member cluster can lose acknowledged writes if it crashes.", Link: pullURL + "14424"},
	{Fixed: []cluster.Release{{3, 5, 6}}, Defragmenting: true, MayCause: divergenceOr(MissingSnapshot), Text: "A crash during a defragmentation can leave members with different revisions.", Link: pullURL + "14733"},
	{Fixed: []cluster.Release{{3, 4, 22}, {3, 5, 6}}, MayCause: divergenceFindings, Text: "A member that recovers from a snapshot can end up with different data from the rest." + authOnlyNote, Link: pullURL + "14648"},
	{Fixed: []cluster.Release{{3, 4, 25}, {3, 5, 8}}, Text: "Watches over TLS can starve under heavy reads. Only --listen-client-http-urls, which comes with the fix, prevents this.", Link: pullURL + "15452"},
	{Fixed: []cluster.Release{{3, 4, 25}, {3, 5, 8}}, Text: "A watch can go back in time when its member catches up from a snapshot.", Link: pullURL + "15515"},
	{Fixed: []cluster.Release{{3, 4, 25}, {3, 5, 8}}, Text: "Passwords are not cleared after a login, and can leak (CVE-2021-28235)." + authOnlyNote, Link: pullURL + "15653"},
	{Fixed: []cluster.Release{{3, 4, 26}, {3, 5, 9}}, Text: "A user can list the keys attached to a lease without permission to read them." + authOnlyNote, Link: pullURL + "15815"},
	{Fixed: []cluster.Release{{3, 4, 31}, {3, 5, 13}}, Text: "A leader that was cut off can delete keys whose leases are still being renewed.", Link: pullURL + "17425"},
	{Fixed: []cluster.Release{{3, 4, 31}, {3, 5, 13}}, Text: "A lagging watcher can lose events during a compaction, without an error.", Link: pullURL + "17612"},
	{Fixed: []cluster.Release{{3, 4, 32}, {3, 5, 14}}, MayCause: []ID{RevisionWentBack, MemberDataDiffers}, Text: "The revision can decrease if a member crashes during a compaction.", Link: pullURL + "17865"},
	{Fixed: []cluster.Release{{3, 4, 34}, {3, 5, 16}}, Text: "A compaction at the revision of a deletion can hide that deletion from watchers.", Link: pullURL + "18474"},
	{Fixed: []cluster.Release{{3, 5, 17}}, MayCause: divergenceOr(TransactionFailed), Text: "A transaction with writes can be applied partially.", Link: pullURL + "18799"},
	{Fixed: []cluster.Release{{3, 4, 36}, {3, 5, 18}}, Text: "A watch that begins at a revision that is being compacted can miss a deletion.", Link: pullURL + "19249"},
	{Fixed: []cluster.Release{{3, 4, 38}, {3, 5, 22}, {3, 6, 2}}, Text: "A watch that begins at a future revision can return earlier events.", Link: pullURL + "20290"},
	{Fixed: []cluster.Release{{3, 4, 38}, {3, 5, 23}, {3, 6, 5}}, Defragmenting: true, MayCause: divergenceOr(CorruptDatabase), Text: "The database can be corrupted if a snapshot arrives during a defragmentation.", Link: pullURL + "20653"},
	{Fixed: []cluster.Release{{3, 4, 42}, {3, 5, 28}, {3, 6, 9}}, Since: cluster.Release{3, 4, 20}, Text: "A member whose process was paused can return stale data as current.", Link: pullURL + "21417"},
	{Fixed: []cluster.Release{{3, 4, 42}, {3, 5, 28}, {3, 6, 9}}, Text: "Some calls do not check permissions (CVE-2026-33413)." + authOnlyNote, Link: advisoryURL + "GHSA-q8m4-xhhv-38mg"},
	{Fixed: []cluster.Release{{3, 4, 42}, {3, 5, 28}, {3, 6, 9}}, Text: "Nested transactions bypass key permissions (CVE-2026-33343)." + authOnlyNote, Link: advisoryURL + "GHSA-rfx7-8w68-q57q"},
	{Fixed: []cluster.Release{{3, 4, 44}, {3, 5, 30}, {3, 6, 11}}, Text: "A write in a transaction can read a key without permission, through PrevKv, or attach a lease." + authOnlyNote, Link: pullURL + "21681"},
	{Fixed: []cluster.Release{{3, 5, 32}, {3, 6, 13}}, Text: "With --listen-client-http-urls, the gRPC listener accepts certificates that are on the revocation list.", Link: advisoryURL + "GHSA-3wh4-j44w-pg92"},
	{Fixed: []cluster.Release{{3, 5, 33}, {3, 6, 14}, {3, 7, 1}}, Text: "A user who can read one key can watch all keys after it." + authOnlyNote, Link: advisoryURL + "GHSA-xg4h-6gfc-h4m8"},
	{Fixed: []cluster.Release{{3, 5, 35}, {3, 6, 15}, {3, 7, 2}}, MayCause: []ID{MissingSnapshot}, Text: "A machine crash can lose a snapshot that a member has just received.", Link: sourceURL + "v3.7.2/server/etcdserver/api/snap/db.go"},
	{Fixed: []cluster.Release{{3, 5, 36}}, Text: "After an alarm is raised, requests can be applied without checking permissions." + authOnlyNote, Link: sourceURL + "v3.5.36/server/etcdserver/apply.go"},
	// This bug is not marked Defragmenting. It requires the machine to crash before the renamed file reaches
	// the disk, which is a smaller risk than being unable to defragment a full database.
	{Fixed: []cluster.Release{{3, 5, 37}, {3, 6, 18}, {3, 7, 5}}, MayCause: []ID{MissingSnapshot}, Text: "A machine crash soon after a defragmentation can bring back the old database file, without later writes.", Link: sourceURL + "v3.7.5/server/storage/backend/backend.go"},
	{Fixed: []cluster.Release{{3, 5, 37}, {3, 6, 18}, {3, 7, 5}}, Text: "A crafted request with an empty range end can reach all keys after the one that it names.", Link: sourceURL + "v3.7.5/server/etcdserver/txn/delete.go"},
}

// FixedIn returns the first release of r's minor version that fixes the bug. The result is unknown if r is
// not affected.
func (d Defect) FixedIn(r cluster.Release) cluster.Opt[cluster.Release] {
	i := slices.IndexFunc(d.Fixed, func(f cluster.Release) bool { return f.Minor() == r.Minor() && r.Compare(f) < 0 })
	if i < 0 || r.Compare(d.Since) < 0 {
		return cluster.Opt[cluster.Release]{}
	}
	return cluster.Known(d.Fixed[i])
}

// DefragmentationRisk describes what can go wrong if a member of the given version is defragmented, or
// returns "" if no known bug makes that unsafe. A version that cannot be parsed or is older than 3.4 counts
// as a risk.
func DefragmentationRisk(version string) string {
	r, ok := cluster.ParseRelease(version)
	if !ok || r.Compare(cluster.Release{3, 4}) < 0 {
		return "It is not known whether this version can be defragmented safely."
	}
	for _, d := range Defects {
		if fixed, affected := d.FixedIn(r).Get(); d.Defragmenting && affected {
			return fmt.Sprintf("%s Fixed in %s.", d.Text, fixed)
		}
	}
	return ""
}

// DefragmentationCaution returns a warning for anyone who defragments the members by hand, or "" if remedies
// would defragment their versions too.
func DefragmentationCaution(members []cluster.Member) string {
	for _, m := range members {
		if m.Status == nil {
			continue
		}
		if risk := DefragmentationRisk(m.Status.Version); risk != "" {
			return fmt.Sprintf("%s runs etcd %s: %s Upgrade before you defragment or, if that cannot wait, save a backup first.",
				m.Label, cmp.Or(cluster.SafeLabel(m.Status.Version), "of an unknown version"), risk)
		}
	}
	return ""
}
