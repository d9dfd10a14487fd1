package nettest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

// A host with a Mirror reaches its own listeners at Near also at the address Far, and then over the mirror.
const (
	Near = "10.1.0.1"
	Far  = "10.1.0.2"
)

// Fate decides what happens to a packet between two ports of TCP. One goroutine makes all calls.
type Fate func(from, to int) (delay time.Duration, lost bool)

// Mirror is a link that delays and loses packets, also in a kernel without netem. It is a TUN device that returns each packet with
// its addresses swapped, which changes no checksum. Delayed packets keep their order.
type Mirror struct {
	device  *os.File
	running sync.WaitGroup
}

type delayed struct {
	packet []byte
	due    time.Time
}

// Mirror gives the host its only mirror.
func (h *Host) Mirror(fate Fate) (m *Mirror, err error) {
	m = &Mirror{}
	h.Do(func() {
		// Otherwise a new connection inherits the round trips of others.
		err = os.WriteFile("/proc/sys/net/ipv4/tcp_no_metrics_save", []byte("1"), 0)
		if err == nil {
			m.device, err = openTUN("mirror")
		}
	})
	if err != nil {
		return nil, fmt.Errorf("make a TUN device: %w", err)
	}
	if err := h.ip("link set dev mirror up txqueuelen 10000\naddress add " + Near + " peer " + Far + " dev mirror"); err != nil {
		return nil, errors.Join(err, m.Close())
	}
	queue := make(chan delayed, 10000)
	m.running.Go(func() { m.reflect(fate, queue) })
	m.running.Go(func() {
		for d := range queue {
			time.Sleep(time.Until(d.due))
			_, _ = m.device.Write(d.packet) // fails after Close
		}
	})
	return m, nil
}

func (m *Mirror) reflect(fate Fate, queue chan<- delayed) {
	defer close(queue)
	const plainIPv4 = 0x45 // with a header of 20 bytes
	for p := make([]byte, 1<<16); ; {
		n, err := m.device.Read(p)
		if err != nil {
			return // closed
		}
		if p[0] != plainIPv4 || p[9] != syscall.IPPROTO_TCP {
			continue
		}
		copy(p[12:], slices.Concat(p[16:20], p[12:16]))
		switch delay, lost := fate(int(binary.BigEndian.Uint16(p[20:])), int(binary.BigEndian.Uint16(p[22:]))); {
		case lost:
		case delay > 0:
			queue <- delayed{slices.Clone(p[:n]), time.Now().Add(delay)}
		default:
			_, _ = m.device.Write(p[:n]) // fails after Close
		}
	}
}

// Close removes the mirror.
func (m *Mirror) Close() error {
	defer m.running.Wait()
	return m.device.Close()
}

func openTUN(name string) (*os.File, error) {
	fd, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	var request [40]byte // struct ifreq
	copy(request[:], name)
	binary.NativeEndian.PutUint16(request[syscall.IFNAMSIZ:], syscall.IFF_TUN|syscall.IFF_NO_PI)
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(fd), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request))); errno != 0 {
		return nil, errors.Join(errno, syscall.Close(fd))
	}
	return os.NewFile(uintptr(fd), name), nil
}
