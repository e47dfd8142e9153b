package platform

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// Step returns a step for this site, to which the caller adds what the action needs.
func (s Site) Step(do step.Action) step.Step {
	site := step.Site{
		Platform: string(s.Name), Unit: s.unit(), Manifest: s.manifest(), ConfigFile: s.ConfigFile, WALDir: s.WALDir,
		DataDir: s.Data(), DataDirIsGiven: s.DataDir != "" && !s.isDataDirAssumed,
	}
	if IsStaticPod(s) {
		site.Parked = Parked
	}
	return step.Step{Do: do, Plan: s.PlanID, Site: site}
}

// SiteOf reverses [Site.Step].
func SiteOf(s step.Site) Site {
	return Site{Name: Name(s.Platform), Unit: s.Unit, Manifest: s.Manifest, DataDir: s.DataDir, ConfigFile: s.ConfigFile, WALDir: s.WALDir}
}

// WithAssumedDataDir returns a copy of s whose steps prefer the data directory that they find on their machine.
func WithAssumedDataDir(s Site) Site {
	s.isDataDirAssumed = true
	return s
}

// StopByHand returns how the operator stops the member, or "" if a step can do it.
func (s Site) StopByHand() string { return instructionIn(s.Name.platform().Stop) }

// StartByHand returns how the operator starts the member, or "" if a step can do it.
func (s Site) StartByHand() string { return instructionIn(s.Name.platform().Start) }

func instructionIn(commands []string) string {
	return strings.TrimPrefix(lists.First(commands, display.IsInstruction), "# ")
}
