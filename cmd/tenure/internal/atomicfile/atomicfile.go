//go:build unix

// Package atomicfile replaces the contents of a file so that a reader sees either the old or the new ones, even after a power failure.
package atomicfile

import (
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
)

// Write is like os.WriteFile, but atomic. The temporary file's name starts with a dot, so systemd ignores it.
func Write(path string, content []byte, mode os.FileMode) error {
	// Create the temporary file next to the target. Any other directory might be full or belong to another user.
	return renameio.WriteFile(path, content, mode, renameio.WithTempDir(filepath.Dir(path)))
}
