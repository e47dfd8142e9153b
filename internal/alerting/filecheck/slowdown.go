//go:build !race

package filecheck

// slowdown is how many times longer the checks take than in a released program.
const slowdown = 1
