package faulttest

import (
	"slices"
	"time"
)

const (
	closedAfter        = 30 * time.Minute // the last repair
	closedAfterRemoval = 15 * time.Minute
)

// checkResolvedMeansRepaired requires an open incident from the page for a fault until its repair, or its own silence.
func (j judge) checkResolvedMeansRepaired(f fault) {
	reports := func(a sentAlert) bool { return j.reports(a, f) }
	fresh := func(a sentAlert) bool { return reports(a) && a.StartsAt.Sub(epoch) >= f.from }
	ofCluster := func(a sentAlert) bool { return a.names(f.owner) }

	paged := false
	for at := f.from; f.active(at) && !j.dismissed(at, reports); at += scrapeEvery {
		paged = paged || j.rings(at, fresh)
		if !paged {
			continue
		}

		required := openUntilRepair
		if j.dismissed(at, ofCluster) {
			required = outlastsSilence
		}
		j.require(required, j.rings(at, ofCluster), "at %v, no incident is left for %v", at, f)
	}
}

// checkPageOutlastsExporter requires that the exporter's own page for a fault stays when its address is gone.
func (j judge) checkPageOutlastsExporter(f fault) {
	allKilled := f.trouble == killed && len(f.hit) == j.voters()
	reports := func(a sentAlert) bool {
		unreachable := allKilled && pageFor(f.owner, "cluster_unreachable")(a)
		return !a.native() && (unreachable || j.reports(a, f))
	}
	fresh := func(a sentAlert) bool { return reports(a) && a.StartsAt.Sub(epoch) >= f.from }

	paged := false
	for _, m := range j.moments(f.owner, f.from, f.to) {
		if !f.active(m.at) || j.dismissed(m.at, reports) {
			return
		}

		_, moved := m.done(exportersMoved, m.ownerOfExporters(f.owner))
		switch {
		case m.vanishing && m.howMany(m.exporterRuns) == 0:
			if paged {
				j.require(outlastsVanishing, j.rings(m.at, reports), "at %v, no page is left for %v", m.at, f)
			}
		case moved && paged:
			j.require(outlastsMove, j.rings(m.at, reports), "at %v, no page is left for %v", m.at, f)
		default:
			paged = j.rings(m.at, fresh)
		}
	}
}

// aboutData is true for pages that may outlast a removal, which brings no data back.
func (a sentAlert) aboutData() bool {
	return slices.Contains([]string{"member_data_differs", "data_inconsistent", "revision_went_back"}, a.Labels["kind"])
}

// endsOnRemoval is false for native pages, because their rules only see that targets vanish.
func (a sentAlert) endsOnRemoval() bool { return !a.native() && !a.aboutData() }

// checkReplacementEndsPages relies on the plots: when a member is replaced, no other one has a fault.
func (j judge) checkReplacementEndsPages(cluster string) {
	c, ok := j.planned(memberReplaced, cluster)
	if ok && j.exporterRules {
		j.checkEnds(endsWithMember, c, func(a sentAlert) bool { return a.names(cluster) && !a.aboutData() })
	}
}

func (j judge) checkRemovalEndsPages(cluster string) {
	c, ok := j.planned(clusterRemoved, cluster)
	if !ok {
		return
	}

	required := endsWithCluster
	if move, moved := j.planned(exportersMoved, j.ownerOfExporters(cluster)); moved {
		required = endsWithSuccessor
		c.at += max(move.handover, 0)
	}
	j.checkEnds(required, c, func(a sentAlert) bool { return a.names(cluster) && a.endsOnRemoval() })
}

func (j judge) checkEnds(r requirement, c change, such func(sentAlert) bool) {
	if !j.rings(c.at, such) {
		return
	}

	for at := c.at + closedAfterRemoval; at <= j.end(); at += scrapeEvery {
		left := alertNames(j.ringing(at), such)
		j.require(r, len(left) == 0, "at %v, %v is still open", at, left)
	}
}

func (j judge) checkIncidentsClose() {
	if len(j.events) == 0 {
		return
	}

	left := alertNames(j.ringing(j.end()), func(a sentAlert) bool {
		_, removed := j.planned(clusterRemoved, a.Labels["cluster"])
		return !removed || a.endsOnRemoval()
	})
	j.require(incidentsClose, len(left) == 0, "%v is still open", left)
}
