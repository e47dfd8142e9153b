package store

import (
	"slices"
	"sort"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Point is the state of a cluster at one time.
type Point struct {
	At      time.Time     // start of the round
	Values                // values of the cluster itself
	Members []MemberPoint // ordered by ID
}

// MemberPoint is the state of one member in a Point.
type MemberPoint struct {
	ID cluster.ID
	Values
}

// All returns the values of the cluster, with ID 0, followed by those of its members.
func (p *Point) All() []MemberPoint {
	return append([]MemberPoint{{Values: p.Values}}, p.Members...)
}

// growthInterval is how often growth is re-estimated. An estimate reads the whole history, which is too
// expensive to do for every point.
const growthInterval = 25 * time.Second

// Point builds a point from the latest verdict and the recent disk latencies, adds it to the history and
// returns it. It returns false if there has been no round since the last point. It also updates the growth
// estimates.
func (m *Memory) Point(disks map[cluster.ID]cluster.Disk) (Point, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	v := &m.latest
	if v.Start.IsZero() || !v.Start.After(m.lastPointAt) {
		return Point{}, false
	}

	before, rows := m.points.newest.rows, pack(PointOf(v, disks))
	m.points.push(v.Start, rows)
	m.lastPointAt = v.Start

	members := rows[1:]
	startsOver := func(r row) bool { return r.shrunkSince(before) || m.hasShortGrowthHistory(r) }
	if v.Start.Sub(m.estimatedAt) >= growthInterval || slices.ContainsFunc(members, startsOver) {
		m.estimateGrowth(members)
		m.estimatedAt = v.Start
	}
	return unpack(v.Start, rows), true
}

// shrunkSince reports whether the member's database is smaller than in before. It also returns true if the
// size was unknown and has become known, as the database may have shrunk meanwhile.
func (r row) shrunkSince(before []row) bool {
	return slices.ContainsFunc(before, func(was row) bool { return was.id == r.id && r.packedValues[Size] < was.packedValues[Size] })
}

// hasShortGrowthHistory reports whether a member is reporting its size, but its growth estimate covers less than
// cluster.GrowthMinSpan.
func (m *Memory) hasShortGrowthHistory(r row) bool {
	s := m.members.get(r.id)
	return s != nil && r.packedValues[Size] != packedUnknown && s.growth.Or(cluster.Growth{}).Over < cluster.GrowthMinSpan
}

// estimateGrowth updates the growth of the members.
func (m *Memory) estimateGrowth(members []row) {
	sizes := make(map[cluster.ID][]cluster.SizePoint, len(members))
	for _, r := range members {
		if m.members.get(r.id) != nil {
			sizes[r.id] = make([]cluster.SizePoint, 0, m.points.n)
		}
	}

	for at, rows := range m.points.all {
		for _, r := range rows {
			if list, ok := sizes[r.id]; ok && r.packedValues[Size] != packedUnknown && r.packedValues[InUse] != packedUnknown {
				sizes[r.id] = append(list, cluster.SizePoint{At: at, Size: int64(r.packedValues[Size]) * pageSize, InUse: int64(r.packedValues[InUse]) * pageSize})
			}
		}
	}

	for id, list := range sizes {
		m.members.get(id).growth = cluster.GrowthOf(list)
	}
}

// Refill inserts points from earlier processes before those of this process, as far as capacity allows. They
// must be sorted by time.
func (m *Memory) Refill(points []Point) {
	m.mu.Lock()
	defer m.mu.Unlock()
	own := m.points
	m.points = deltaRing{max: own.max}
	for first := range own.all {
		points = points[:sort.Search(len(points), func(i int) bool { return !points[i].At.Before(first) })]
		break
	}
	for _, p := range points {
		m.points.push(p.At, pack(p))
	}
	if own.n == 0 {
		m.lastPointAt = m.points.newest.at
	}
	for at, rows := range own.all {
		m.points.push(at, slices.Clone(rows))
	}
}

// Points returns the points after since, oldest first.
func (m *Memory) Points(since time.Time) []Point {
	m.mu.Lock()
	defer m.mu.Unlock()
	var list []Point
	for at, rows := range m.points.all {
		if at.After(since) {
			list = append(list, unpack(at, rows))
		}
	}
	return list
}

// PointOf combines a verdict with the disk latencies.
func PointOf(v *cluster.Verdict, disks map[cluster.ID]cluster.Disk) Point {
	p := Point{At: v.Start, Values: Values{Up: boolToNumber(cluster.Known(v.Up)), Confirmed: boolToNumber(v.HasQuorum)}, Members: make([]MemberPoint, min(len(v.Members), maxMembers))}
	for i := range p.Members {
		s := metricSource{Member: &v.Members[i], status: &cluster.Status{}}
		if s.Status != nil {
			s.status, s.disk = s.Status, disks[s.ID]
		}
		p.Members[i].ID = s.ID
		for f := range Metrics {
			p.Members[i].Values[f] = Metrics[f].of(s)
		}
	}
	return p
}

func pack(p Point) []row {
	rows := make([]row, 1+len(p.Members))
	for i, m := range p.All() {
		rows[i] = row{m.ID, m.pack()}
	}
	return rows
}

func unpack(at time.Time, rows []row) Point {
	p := Point{At: at, Values: rows[0].unpack(), Members: make([]MemberPoint, len(rows)-1)}
	for i, r := range rows[1:] {
		p.Members[i] = MemberPoint{r.id, r.unpack()}
	}
	return p
}
