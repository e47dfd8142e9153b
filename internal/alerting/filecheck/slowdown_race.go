//go:build race

package filecheck

// slowdown extends the check timeout, because the race detector makes the program many times slower. Without
// it, valid files could exceed checkTimeout on a busy machine.
const slowdown = 20
