package testenv

import (
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"testing"
)

// All ports are below the range from which the system assigns ports. Before a server listens on a
// port of that range, the system may give the port to any connection or proxy.
//
// Ports come in blocks, because tests of several packages run at the same time and choose ports
// before their servers listen. A process owns a block for as long as it listens on the first port
// of the block.
const (
	lowestPort  = 10_000
	highestPort = 32_000
	blockSize   = 100
)

// block is the part of this process's block that is still unused.
var block struct {
	sync.Mutex
	locks     []net.Listener // held until the process ends
	next, end int
}

// FreePorts returns ports of the loopback interface that are not in use. It returns each port only
// once, and other running processes get other ports from it.
func FreePorts(n int) ([]int, error) {
	block.Lock()
	defer block.Unlock()
	var ports []int
	for len(ports) < n {
		if block.next == block.end {
			if err := takeBlock(); err != nil {
				return nil, err
			}
		}
		port := block.next
		block.next++
		if l, err := listen(port); err == nil && l.Close() == nil {
			ports = append(ports, port)
		}
	}
	return ports, nil
}

// Addresses returns n addresses of the loopback interface with ports of FreePorts.
func Addresses(tb testing.TB, n int) []string {
	tb.Helper()
	ports, err := FreePorts(n)
	Check(tb, err)
	var all []string
	for _, port := range ports {
		all = append(all, Address(port))
	}
	return all
}

// Address returns the address of a port of the loopback interface.
func Address(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

func takeBlock() (err error) {
	const blocks = (highestPort - lowestPort) / blockSize
	for range 10 * blocks {
		first := lowestPort + rand.IntN(blocks)*blockSize
		l, failed := listen(first)
		if failed == nil {
			block.locks = append(block.locks, l)
			block.next, block.end = first+1, first+blockSize
			return nil
		}
		err = failed
	}
	return errors.Join(errors.New("no block of ports is free"), err)
}

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", Address(port))
}
