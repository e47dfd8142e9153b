// Package remedy decides what to do about common problems of clusters.
//
// A [config.Policy] says in which situation to do what. [Decide] compares it with a
// [Case], which contains everything that is known, and returns a [Proposal]. It is pure,
// so that the same decision can be tested, explained, and repeated for recorded history.
// The plans come from package ops, and are checked there again. What no policy can
// loosen is in guards.go, and the limits in time are in limits.go. Nothing else decides when a
// remedy runs: the [Controller] carries out every proposal that nothing holds back.
package remedy
