//go:build unix

package connpool

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestASlowLoginHasTimeForItsCheck(t *testing.T) {
	t.Parallel()
	url := server(t).URL("postgres")
	conf, err := pgxpool.ParseConfig(url)
	testenv.Check(t, err)
	NotePoolers(conf, "", false)
	testenv.Check(t, conf.BeforeConnect(t.Context(), conf.ConnConfig))
	login, cancel := context.WithTimeout(t.Context(), 2*HostTimeout)
	defer cancel()
	conn, err := pgconn.Connect(t.Context(), url)
	testenv.Check(t, err)
	defer conn.Close(t.Context())
	<-login.Done() // the login has taken all of its time
	testenv.Check(t, conf.ConnConfig.ValidateConnect(login, conn))
}
