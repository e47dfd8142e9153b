// Package ops changes clusters: it defragments and compacts them, adds and removes members, and makes
// repairs. Every operation follows the same sequence: check, plan, act, verify.
//
// An [Operation] derives a [Plan] from [Facts], without side effects. A plan is plain data, so a dry run only
// prints it. [Cluster.Run] takes the cluster lock. For each [Step], it checks the cluster again, executes the
// step and waits until the cluster has recovered. It stops at the first problem. It never abandons a member
// in the middle of a step: once work on a member has begun, Run waits for that work to finish.
package ops
