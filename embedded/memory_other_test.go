//go:build !linux

package embedded_test

import "testing"

// memoryDir returns a folder on the disk, because only Linux has a usual one in memory.
func memoryDir(t *testing.T) string {
	t.Helper()
	return t.TempDir()
}
