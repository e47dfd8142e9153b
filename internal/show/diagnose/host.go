package diagnose

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Host describes the machine on which the diagnosis ran.
type Host struct {
	Summary string       `json:"summary"`
	Members []HostMember `json:"members"`
	Notes   []string     `json:"notes"` // what could not be checked, and why
}

// HostMember is an etcd member on the local machine. Unknown values are omitted from the JSON.
type HostMember struct {
	Name       string        `json:"name"`
	Platform   platform.Name `json:"platform,omitempty"`
	Definition string        `json:"definition,omitempty"`
	PID        int           `json:"pid,omitempty"` // omitted if the member is not running
	Version    string        `json:"version,omitempty"`
	DataDir    string        `json:"data_dir,omitempty"`
	Disk       string        `json:"disk,omitempty"`
	FreeBytes  *int64        `json:"free_bytes,omitempty"`
}

// hostOf returns the host part of the report, or nil if the host was not inspected.
func hostOf(in Input) *Host {
	if in.Host == nil {
		return nil
	}

	h := &Host{Summary: in.Host.Summary(in.Config), Members: []HostMember{}, Notes: append([]string{}, in.Host.Notes...)}
	if len(in.Host.Members) > 0 && in.Host.NoEtcd != "" {
		h.Notes = append(h.Notes, in.Host.NoEtcd)
	}

	unread := slices.Clone(in.Host.Denied)
	for _, m := range in.Host.Members {
		h.Members = append(h.Members, hostMemberOf(m))
		if !m.Quotable() {
			h.Notes = append(h.Notes, "The settings of "+m.Describe()+" were not checked: they contain text that is not safe to display.")
		}
		for _, note := range m.Notes {
			h.Notes = append(h.Notes, m.Name()+": "+note)
		}
		for _, p := range m.Paths() {
			if p.Denied {
				unread = append(unread, p.OnHost)
			} else if p.Unchecked != "" && m.Quotable() {
				h.Notes = append(h.Notes, strings.TrimSpace(p.Name+" was not checked: "+p.Unchecked+"."))
			}
		}
	}
	if len(unread) > 0 {
		h.Notes = append(h.Notes, "This user cannot read "+strings.Join(unread, ", ")+". Run with sudo for a complete check.")
	}
	return h
}

func hostMemberOf(m *host.Member) HostMember {
	shown := HostMember{Name: m.Name(), Platform: m.Site.Name, Definition: m.Definition, Version: m.Version}
	if m.Quotable() {
		shown.DataDir = m.Data.OnHost
	}
	if m.Process != nil {
		shown.PID = m.Process.PID
	}
	if disk, known := m.Data.Disk.Get(); known {
		shown.Disk, shown.FreeBytes = disk.Device+" at "+disk.MountPoint+" ("+disk.Type+")", &disk.Free
	}
	return shown
}

func (r Report) hostSection() display.Section {
	s := display.Section{Title: "This host"}
	if r.Host == nil {
		return s
	}

	for _, m := range r.Host.Members {
		if m.FreeBytes != nil {
			s.Add(m.Name + " stores its data in " + m.DataDir + ", on " + m.Disk + ", with " + display.Bytes(float64(*m.FreeBytes)) + " free.")
		}
	}
	s.Add(r.Host.Notes...)
	return s
}

// HealthDecidedByHost reports whether a finding from the host already determines the cluster's health, so that
// observing for longer would not change the result.
func (r Report) HealthDecidedByHost() bool {
	return slices.ContainsFunc(r.Findings, func(f check.Finding) bool {
		return f.Source == check.Host && (f.ID == check.MemberStopped || f.Severity == cluster.SeverityUnknown)
	})
}
