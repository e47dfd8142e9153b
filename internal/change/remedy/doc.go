// Package remedy decides how to fix common problems of etcd clusters.
//
// A [config.Policy] maps a situation to an action. [Decide] evaluates a policy against a [Case], which
// contains everything that is known, and returns a [Proposal]. Decide is a pure function, so a decision can
// be tested, explained, and replayed on recorded history. The plans come from package ops, which checks them
// again. The safety checks that no policy can relax are in guards.go, and the time-based limits are in
// limits.go. Nothing else decides when a remedy runs: the [Controller] carries out every proposal in act mode
// that is not blocked.
package remedy
