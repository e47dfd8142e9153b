// Package ops changes clusters: it defragments, compacts, adds and removes
// members, and repairs. Every operation follows the same sequence: check, plan,
// act, verify.
//
// An [Operation] derives a [Plan] from [Facts], without side effects. A plan is
// data: it can be printed, and a dry run ends there. [Cluster.Run] takes the
// cluster's lock. Before each [Step] it checks the cluster again, then it does
// the step and waits until the cluster has recovered. It stops at the first
// problem. It never abandons a member in the middle of a step: once work on a
// member has begun, it waits for the end.
package ops
