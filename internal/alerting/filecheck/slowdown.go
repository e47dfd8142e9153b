//go:build !race

package filecheck

// slowdown is the factor by which the check timeout is extended. It is 1 without the race detector.
const slowdown = 1
