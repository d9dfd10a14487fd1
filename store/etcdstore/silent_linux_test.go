package etcdstore

import (
	"net"
	"net/url"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// silent returns another address of this host. Connections there to the endpoint's port get no
// answer, as if the host were down.
func silent(t *testing.T, conf Config) string {
	t.Helper()
	const host = "127.0.0.2"
	u, err := url.Parse(conf.Endpoints[0])
	testenv.Check(t, err)
	testenv.DropDials(t, net.JoinHostPort(host, u.Port()))
	return host
}
