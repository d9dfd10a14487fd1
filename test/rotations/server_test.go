//go:build unix

package rotations

import (
	"context"
	"crypto/rand"
	"fmt"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// server is what an administrator can do with a store's server. It demands TLS, with the files that it got at its start.
type server struct {
	// create adds a user with the rights for its store, remove deletes it, and revoke takes a right from it.
	create, remove, revoke func(login)
	setSecret              func(old, next login)
	// reload applies all changes of users and files, and closes all connections.
	reload func()
	// client writes the files of a login, except those for TLS. The URL must end with "?" or "&".
	client func(home string, l login) settings
	// badLogin and noRight are patterns for the server's refusals.
	badLogin, noRight string
	// certificateIsUser says that a client shows a certificate or a secret, and never both.
	certificateIsUser bool
}

// login is all that a member needs for its store.
type login struct {
	store, user, secret string
	trusts              string         // authorities, in PEM
	shows               *testenv.Certs // has the client certificate
	byCertificate       bool           // if the server lets it choose
}

// settings are fixed at the start of a process.
type settings struct {
	url string
	env []string
}

// configure writes all files of a login.
func (s server) configure(t *testing.T, home string, l login) settings {
	c := s.client(home, l)
	c.env = append(c.env, "HOME="+home)
	c.url += "cacert=" + write(t, home+"/ca.pem", l.trusts)
	if l.byCertificate || !s.certificateIsUser {
		c.url += "&cert=" + write(t, home+"/app.pem", read(t, l.shows.Client)) + "&certkey=" + write(t, home+"/app-key.pem", read(t, l.shows.ClientKey))
	}
	return c
}

// randomSecret returns a UUID, because Consul takes no other token.
func randomSecret() string {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

type restartable interface {
	Kill()
	Run(context.Context) error
}

func restart(t *testing.T, s restartable) {
	s.Kill()
	testenv.Check(t, s.Run(t.Context()))
}
