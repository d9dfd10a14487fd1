//go:build !unix

package unit

// Main fails, because this system has no systemd.
func Main([]string) int { return 1 }
