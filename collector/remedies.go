package collector

var remedyProposed = gauge("etcd_monitor_remedy_proposed",
	"Whether a remediation policy would act on the cluster now: 1 if nothing is blocking it, otherwise 0. "+
		"Absent while the policy's conditions are not met.", "cluster", "policy")

var remedyFailed = gauge("etcd_monitor_remedy_failed",
	"Whether the policy's last remedy failed, regardless of which etcd-monitor instance ran it. "+
		"Stays 1 for five minutes, and after that for as long as the problem persists. "+
		"Present for policies that may act or that propose a remedy.", "cluster", "policy")

var remediesTotal = counter("etcd_monitor_remedies_total",
	"Remedies completed by this etcd-monitor instance, by result: helped or failed. Present for policies that may act.",
	"cluster", "policy", "result")

var lockAbandoned = gauge("etcd_monitor_operation_lock_left_behind",
	"Whether another process has held the operations lock for 15 minutes and has therefore probably crashed. "+
		"Present if remediation is enabled and the lock can be read with the operations credentials.", "cluster")

var remedyFamilies = []*family{remedyProposed, remedyFailed, remediesTotal, lockAbandoned}

// Remedy is the state of a remediation policy on a cluster.
type Remedy struct {
	Cluster, Policy string
	Held            bool // the proposed remedy is blocked
	Failed          bool // the last attempt failed
	Idle            bool // the policy proposes no remedy
	// Results counts the remedies that this process has run, keyed by result.
	Results map[string]int
}

// ShowRemedies registers the remediation metrics. Call it at most once.
func (e *Exporter) ShowRemedies(list func() []Remedy) {
	e.selfRegistry.MustRegister(&selfCollector{[]*family{remedyProposed, remedyFailed, remediesTotal}, func(add addFunc) {
		for _, r := range list() {
			if !r.Idle {
				add(remedyProposed, boolToFloat(!r.Held), r.Cluster, r.Policy)
			}
			add(remedyFailed, boolToFloat(r.Failed), r.Cluster, r.Policy)
			for result, count := range r.Results {
				add(remediesTotal, float64(count), r.Cluster, r.Policy, result)
			}
		}
	}})
}

// ShowLocks adds the metric that shows whether a cluster's operations lock has been abandoned. The leftBehind
// function returns an entry for each cluster whose lock state is known. Call ShowLocks at most once.
func (e *Exporter) ShowLocks(leftBehind func() map[string]bool) {
	e.selfRegistry.MustRegister(&selfCollector{[]*family{lockAbandoned}, func(add addFunc) {
		for cluster, abandoned := range leftBehind() {
			add(lockAbandoned, boolToFloat(abandoned), cluster)
		}
	}})
}
