package alert

import (
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Silence is a silence in Alertmanager, with the same JSON representation.
type Silence struct {
	ID     string `json:"id"`
	Status struct {
		State string `json:"state"` // active, pending or expired
	} `json:"status"`
	Comment   string    `json:"comment"`
	CreatedBy string    `json:"createdBy"`
	StartsAt  time.Time `json:"startsAt"`
	EndsAt    time.Time `json:"endsAt"`
	UpdatedAt time.Time `json:"updatedAt"`
	Matchers  []Matcher `json:"matchers"`

	naming *config.Naming
}

// Matcher is a condition of a silence.
type Matcher struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	IsRegex bool   `json:"isRegex"`
	IsEqual *bool  `json:"isEqual"` // nil means true
}

// Operator returns one of =, !=, =~ and !~.
func (m Matcher) Operator() string {
	equal := m.IsEqual == nil || *m.IsEqual
	switch {
	case equal && m.IsRegex:
		return "=~"
	case equal:
		return "="
	case m.IsRegex:
		return "!~"
	}
	return "!="
}

// String returns the matcher as amtool takes it, such as severity!="critical".
func (m Matcher) String() string { return m.Name + m.Operator() + strconv.Quote(m.Value) }

func (m Matcher) matches(value string) bool {
	found := m.Value == value
	if m.IsRegex {
		re, err := regexp.Compile("^(?:" + m.Value + ")$")
		found = err == nil && re.MatchString(value)
	}
	return found == (m.IsEqual == nil || *m.IsEqual)
}

func (s *Silence) selectsClusters(m Matcher) bool { return m.Name == s.naming.Label() }

// AppliesTo reports whether the silence has a matcher on the cluster label and applies to the given cluster.
// It does not apply if its matchers on the kept labels select another site.
func (s *Silence) AppliesTo(cluster string) bool {
	identity := s.naming.Identity(cluster)
	excludes := func(m Matcher) bool {
		value, known := identity[m.Name]
		return known && !m.matches(value)
	}
	return slices.ContainsFunc(s.Matchers, s.selectsClusters) && !slices.ContainsFunc(s.Matchers, excludes)
}

// Cluster returns the cluster to which the silence is restricted, or "" if it is not restricted to exactly one.
func (s *Silence) Cluster() string {
	for _, m := range s.Matchers {
		if s.selectsClusters(m) && m.Operator() == "=" && s.AppliesTo(m.Value) {
			return m.Value
		}
	}
	return ""
}

// Conditions returns all matchers except those on the cluster label.
func (s *Silence) Conditions() []Matcher {
	return slices.DeleteFunc(slices.Clone(s.Matchers), s.selectsClusters)
}
