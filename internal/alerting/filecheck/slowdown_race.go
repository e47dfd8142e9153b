//go:build race

package filecheck

// The race detector makes a program many times slower.
// Without this factor, it would let valid files exceed maxDuration on a busy machine.
const slowdown = 20
