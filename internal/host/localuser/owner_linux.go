package localuser

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"syscall"
)

// The kernel looks a socket up by its two addresses; see sock_diag(7). Reading /proc/net/tcp instead would take a tenth of a second on a
// host with many connections.

const (
	sockDiagByFamily = 20
	established      = 1
)

// socketID is struct inet_diag_sockid. Ports and addresses are in network order.
type socketID struct {
	Ports     [2][2]byte
	Addresses [2][16]byte
	Interface uint32
	Cookie    [2]int32
}

// request is struct inet_diag_req_v2, with its header.
type request struct {
	Header           syscall.NlMsghdr
	Family, Protocol uint8
	_                [6]byte
	ID               socketID
}

// socket is struct inet_diag_msg.
type socket struct {
	Family, State uint8
	_             [2]byte
	ID            socketID
	_             [3]uint32
	User, Inode   uint32
}

// owner returns the user of the socket that connects client to server.
func owner(client, server netip.AddrPort) (int, error) {
	s, err := find(client, server)
	if err == nil && (s.State != established || s.Inode == 0) { // a socket that has been closed shows user 0
		return 0, errors.New("it has closed its socket")
	}
	if err != nil {
		// A kernel without the module tcp_diag answers as if there were no such socket, so ask for our own listener, too.
		_, own := find(server, netip.AddrPortFrom(server.Addr(), 0))
		if slices.Contains([]error{syscall.ENOENT, syscall.EPROTONOSUPPORT, syscall.EAFNOSUPPORT, syscall.EOPNOTSUPP, syscall.EPERM, syscall.EACCES}, own) {
			return 0, errors.ErrUnsupported
		}
	}
	return int(s.User), err
}

// find returns the socket with the given local and remote address.
func find(local, remote netip.AddrPort) (s socket, err error) {
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, syscall.NETLINK_INET_DIAG)
	if err != nil {
		return s, err
	}
	defer func() { _ = syscall.Close(fd) }()
	r := request{Family: syscall.AF_INET6, Protocol: syscall.IPPROTO_TCP, ID: socketID{Cookie: [2]int32{-1, -1}}}
	r.Header = syscall.NlMsghdr{Len: uint32(binary.Size(r)), Type: sockDiagByFamily, Flags: syscall.NLM_F_REQUEST} //nolint:gosec // 72 bytes
	if local.Addr().Is4() {
		r.Family = syscall.AF_INET
	}
	for i, end := range []netip.AddrPort{local, remote} {
		binary.BigEndian.PutUint16(r.ID.Ports[i][:], end.Port())
		copy(r.ID.Addresses[i][:], end.Addr().AsSlice())
	}
	message, _ := binary.Append(nil, binary.NativeEndian, r) // cannot fail, because r has a fixed size
	if _, err := syscall.Write(fd, message); err != nil {
		return s, err
	}
	reply := make([]byte, 4096)
	if _, err := syscall.Read(fd, reply); err != nil { // the kernel has answered during the write
		return s, err
	}
	var header syscall.NlMsghdr
	n, _ := binary.Decode(reply, binary.NativeEndian, &header) // cannot fail, because reply is large enough
	if header.Type == syscall.NLMSG_ERROR {
		return s, syscall.Errno(-binary.NativeEndian.Uint32(reply[n:]))
	}
	_, err = binary.Decode(reply[n:], binary.NativeEndian, &s)
	return s, err
}
