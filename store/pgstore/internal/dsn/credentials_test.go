//go:build unix

package dsn

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestFilesDoNotReplaceWhatTheProgramHasSet(t *testing.T) {
	t.Parallel()
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	others, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	conf, err := pgx.ParseConfig(fmt.Sprintf("host=a password=old sslmode=verify-full sslrootcert=%s sslcert=%s sslkey=%s", certs.CA, certs.Client, certs.ClientKey))
	testenv.Check(t, err)
	own, err := others.TLS(true)
	testenv.Check(t, err)
	conf.Password, conf.TLSConfig = "own", own
	now := conf.Copy()
	Following(conf)(now)
	if now.Password != "own" || !now.TLSConfig.RootCAs.Equal(own.RootCAs) || !sameCertificates(now.TLSConfig, own) {
		t.Error("a login has the password or the certificates of the address")
	}
}
