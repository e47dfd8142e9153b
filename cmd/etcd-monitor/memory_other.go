//go:build !linux

package main

// releaseStartupMemory does nothing on this system.
func releaseStartupMemory() error { return nil }
