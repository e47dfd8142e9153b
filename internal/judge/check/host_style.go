package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// withHostSettingStyle wraps a check's steps, which name etcd's settings as flags, and rewrites the settings into the
// form that this host uses. The other members were most likely installed in the same way.
func withHostSettingStyle(general stepsFunc) stepsFunc {
	return func(s *Situation, f Finding) []display.Step {
		if exact := s.correctURLs(f); exact != nil {
			return exact
		}

		style := s.style(f.Member)
		steps := slices.Clone(general(s, f))
		for i := range steps {
			steps[i].Text = style.Rewrite(steps[i].Text)
		}
		return steps
	}
}

// localMember returns the given member if it is on this host, or else the first member on this host, or nil
// if there is none.
func (s *Situation) localMember(label string) *host.Member {
	if m := s.onThisHost(label); m != nil {
		return m
	}
	if s.Host != nil && len(s.Host.Members) > 0 {
		return s.Host.Members[0]
	}
	return nil
}

func (s *Situation) style(label string) host.Style { return host.StyleOf(s.localMember(label), s.site) }

func (in *inspection) style() host.Style { return host.StyleOf(in.Member, in.Site) }
