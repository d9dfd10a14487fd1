// Package localuser finds out which user has opened a loopback connection. Every user of a host can reach a loopback port, so a server
// without a login would otherwise serve them all.
package localuser

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"strconv"
)

// Check returns an error unless conn, an accepted TCP connection, comes from root or from this process's user. Only Linux reveals that, so
// Check accepts every connection on other systems.
func Check(conn net.Conn) error {
	if runtime.GOOS != "linux" {
		return nil
	}
	client, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return err
	}
	server, err := netip.ParseAddrPort(conn.LocalAddr().String())
	if err != nil {
		return err
	}
	switch uid, ok := owner(client, server); {
	case !ok:
		return fmt.Errorf("cannot tell from /proc/net/tcp which user is connected from %v", client)
	case uid != 0 && uid != os.Geteuid():
		return fmt.Errorf("user %d may not connect to a process of user %d", uid, os.Geteuid())
	}
	return nil
}

// owner returns the user of the socket that connects client to server.
func owner(client, server netip.AddrPort) (uid int, ok bool) {
	for range 3 { // the kernel can skip a socket while others are being closed
		for _, size := range []int{net.IPv4len, net.IPv6len} { // an IPv6 socket can connect to an IPv4 address
			if size == net.IPv4len && !client.Addr().Is4() {
				continue
			}
			table, _ := os.ReadFile(tables[size]) // a host without IPv6 has no such table
			if uid, ok = find(table, format(client, size)+" "+format(server, size)); ok {
				return uid, true
			}
		}
	}
	return 0, false
}

var tables = map[int]string{net.IPv4len: "/proc/self/net/tcp", net.IPv6len: "/proc/self/net/tcp6"}

// format returns an address of the given size as the kernel's table prints it.
func format(a netip.AddrPort, size int) (text string) {
	ip := a.Addr().As16()
	for i := len(ip) - size; i < len(ip); i += 4 {
		text += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(ip[i:]))
	}
	return fmt.Sprintf("%s:%04X", text, a.Port())
}

// find returns the user in the table's row for an established connection with the given ends. A socket that has been closed shows user 0,
// so it must not count.
func find(table []byte, ends string) (uid int, ok bool) {
	_, row, _ := bytes.Cut(table, []byte(": "+ends+" 01 "))
	row, _, _ = bytes.Cut(row, []byte("\n"))
	const user, inode = 3, 5 // columns after the state
	fields := bytes.Fields(row)
	if len(fields) <= inode || string(fields[inode]) == "0" {
		return 0, false
	}
	uid, err := strconv.Atoi(string(fields[user]))
	return uid, err == nil
}
