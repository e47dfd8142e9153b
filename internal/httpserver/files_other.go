//go:build !unix

package httpserver

// maxFiles returns 0, because the open file limit is unknown on this platform.
func maxFiles() int { return 0 }
