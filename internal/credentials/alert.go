package credentials

import (
	"errors"
	"net"
	"strings"
)

// RefusesCertificate reports whether a server has ended the handshake because of the client's certificate. Package tls has no
// values for the alerts that it receives.
func RefusesCertificate(err error) bool {
	alert, ok := errors.AsType[*net.OpError](err)
	return ok && alert.Op == "remote error" && strings.Contains(alert.Err.Error(), "certificate")
}
