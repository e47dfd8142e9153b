package page

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// headline is the summary at the top of a page. It describes the cluster's most severe symptom, or states
// that the cluster is healthy.
type headline struct {
	Summary string      // one sentence
	Detail  string      // the rest of the finding's text
	Since   string      // how long the symptom has lasted, or the age of the last event
	Worst   *findingRow // the most severe symptom; nil if the cluster is healthy

	Faults    []findingRow // the other faults, with causes ahead of their effects
	Explained bool         // Faults includes the cause of Worst
}

func headlineOf(health check.Health, events []store.Event, now time.Time) headline {
	faults, _ := check.SplitFaultsAndRemarks(check.Condense(health.Findings))
	h := headline{Faults: findingRows(faults, events, now)}

	i := check.WorstEffect(health, faults)
	if i < 0 {
		h.Summary, h.Detail = cutSentence(health.Summary())
		if len(events) > 0 {
			h.Since = "Last event " + display.Duration(now.Sub(events[len(events)-1].Time)) + " ago."
		}
		return h
	}

	h.Worst = new(h.Faults[i])
	h.Faults = slices.Delete(h.Faults, i, i+1)
	h.Explained = h.Worst.ExplainedBy != ""

	h.Summary, h.Detail = cutSentence(h.Worst.Text)
	if h.Worst.Lasts != "" {
		h.Since = "F" + h.Worst.Lasts[1:] + "."
	}
	return h
}

// sentenceBreak matches the boundary between two sentences. It requires a capital letter to follow, because a
// certificate's subject may contain "Inc. ".
var sentenceBreak = lazyregexp.New(`\. \p{Lu}`)

// cutSentence splits a text after its first sentence.
func cutSentence(text string) (first, rest string) {
	at := sentenceBreak.FindStringIndex(text)
	if at == nil {
		return text, ""
	}
	return text[:at[0]+len(".")], text[at[0]+len(". "):]
}
