package connpool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

func TestTwoFatalErrorsInOnePacketOnlyCloseTheConnection(t *testing.T) {
	t.Parallel()
	client, pooler := net.Pipe()
	defer client.Close()
	go func() { _, _ = io.Copy(io.Discard, pooler) }()
	go func() {
		backend := pgproto3.NewBackend(nil, pooler)
		backend.Send(&pgproto3.AuthenticationOk{})
		backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		for range 2 {
			backend.Send(&pgproto3.ErrorResponse{Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: "08P01"})
		}
		_ = backend.Flush() // otherwise the login fails
	}()
	conf, err := pgconn.ParseConfig("host=127.0.0.1 sslmode=disable passfile=''")
	testenv.Check(t, err)
	conf.DialFunc = func(context.Context, string, string) (net.Conn, error) { return client, nil }
	closeOnce(conf)
	conn, err := pgconn.ConnectConfig(t.Context(), conf)
	testenv.Check(t, err)

	batch := conn.StartPipeline(t.Context())
	testenv.Check(t, batch.Sync())
	if err := batch.Close(); err == nil || !conn.IsClosed() {
		t.Fatalf("got %v, want an error and a closed connection", err)
	}
	if err := errors.Join(io.EOF, fmt.Errorf("ping: %w", conn.Ping(t.Context()))); !pgerr.ConnClosed(err) {
		t.Errorf("connClosed does not know %q", err)
	}
}
