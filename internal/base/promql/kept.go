package promql

import "iter"

// Kept returns those of a cluster's labels that are on all its series, in the order of Keep. Empty ones are
// left out: with honor_labels, an empty label would remove the target's label of that name.
func (s Site) Kept(labels map[string]string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for _, name := range s.Keep {
			if value := labels[name]; value != "" && !yield(name, value) {
				return
			}
		}
	}
}
