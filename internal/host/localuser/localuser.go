// Package localuser finds out which user has opened a loopback connection. Every user of a host can reach a loopback port, so a server
// without a login would otherwise serve them all.
package localuser

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
)

// Check returns an error unless conn, an accepted TCP connection, comes from root or from this process's user. Only Linux reveals that, and
// not in every sandbox. Elsewhere Check accepts every connection.
func Check(conn net.Conn) error {
	client, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return err
	}
	server, err := netip.ParseAddrPort(conn.LocalAddr().String())
	if err != nil {
		return err
	}
	switch uid, err := owner(client, server); {
	case errors.Is(err, errors.ErrUnsupported):
	case err != nil:
		return fmt.Errorf("cannot tell which user is connected from %v: %w", client, err)
	case uid != 0 && uid != os.Geteuid():
		return fmt.Errorf("user %d may not connect to a process of user %d", uid, os.Geteuid())
	}
	return nil
}
