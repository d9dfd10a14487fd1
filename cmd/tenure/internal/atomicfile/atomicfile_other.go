//go:build !unix

package atomicfile

import (
	"errors"
	"os"
)

// Write always fails.
func Write(string, []byte, os.FileMode) error {
	return errors.New("this system cannot replace a file atomically")
}
