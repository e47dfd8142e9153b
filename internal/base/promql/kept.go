package promql

import "iter"

// Kept yields the cluster labels that are listed in s.Keep, in that order. These labels are attached to all
// of the cluster's series. Empty values are skipped because, with honor_labels, an empty label would remove
// the target label of the same name.
func (s Site) Kept(labels map[string]string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for _, name := range s.Keep {
			if value := labels[name]; value != "" && !yield(name, value) {
				return
			}
		}
	}
}
