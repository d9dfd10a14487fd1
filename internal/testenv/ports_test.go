package testenv

import (
	"net"
	"testing"
)

func TestPortsAreGivenOnce(t *testing.T) {
	t.Parallel()
	given := map[int]bool{}
	for range blockSize { // needs more than one block
		ports, err := FreePorts(3)
		if err != nil {
			t.Fatal(err)
		}
		for _, port := range ports {
			if given[port] {
				t.Errorf("port %d was given twice", port)
			}
			given[port] = true
		}
	}
	block.Lock()
	defer block.Unlock()
	for _, lock := range block.locks {
		port := lock.Addr().(*net.TCPAddr).Port
		if l, err := listen(port); err == nil {
			_ = l.Close()
			t.Errorf("another process can take the block at %d", port)
		}
	}
}
