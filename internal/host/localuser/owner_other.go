//go:build !linux

package localuser

import (
	"errors"
	"net/netip"
)

func owner(_, _ netip.AddrPort) (int, error) { return 0, errors.ErrUnsupported }
