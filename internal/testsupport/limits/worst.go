package limits

import (
	"strconv"
	"strings"
)

// These constants describe the largest deployment whose output must fit within every limit: the members per
// cluster, the number of clusters and the length of their names.
const (
	WorstCaseMembers  = 5
	WorstCaseClusters = 100
	NameLength        = 63
)

// ClusterLabel is the label that identifies the etcd cluster when users already use "cluster" for something else.
const ClusterLabel = "etcd_cluster"

// KeptLabels returns the value of prometheus.keep_labels in the worst case.
func KeptLabels() []string {
	return []string{"cluster", "team", "environment"}
}

// LongNames returns count different names of NameLength characters. They start
// with prefix and differ only at the end, as generated names do.
func LongNames(prefix string, count int) []string {
	names := make([]string, count)
	for i := range names {
		suffix := "-" + strconv.Itoa(i)
		names[i] = prefix + strings.Repeat("x", NameLength-len(prefix)-len(suffix)) + suffix
	}

	return names
}
