//go:build unix

package pgstore

import (
	"context"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// standBy counts the bytes of a handle beside the commits of another one.
func standBy(t *testing.T, url string, opts Options, sizes ...int) {
	t.Helper()
	gateway := testenv.ProxyTo(t, server(t).Addr())
	writer, bystander := open(t, url, Options{}), open(t, strings.Replace(url, server(t).Addr(), gateway.Addr, 1), opts)
	must(t, operatetest.PaysOnlyForItsWatches(t.Context(), writer, bystander, gateway.Replied, sizes...))
}

func TestABystanderReceivesNoForeignValues(t *testing.T) {
	t.Parallel()
	for name, opts := range map[string]Options{"listening": {}, "polling": {OneConnection: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			standBy(t, newDatabase(t), opts, 1000, 4000, 100_000)
		})
	}
}

func TestTheNotificationOfASeatNeedsNoRead(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	st := open(t, url, Options{})
	lease, err := st.Grant(t.Context(), testenv.Patience)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	conn, err := pgx.Connect(ctx, url)
	must(t, err)
	defer func() { _ = conn.Close(ctx) }()
	put(t, st, "first")
	must(t, subscribe(ctx, conn, exec1(t, url, secretSQL)))
	for size, want := range map[int]int{1024: 1024, 1025: 0} {
		_, err = st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("seat", make([]byte, size), lease.ID)}})
		must(t, err)
		for seen := false; !seen; {
			n, err := conn.WaitForNotification(ctx)
			must(t, err)
			ch, ok := decode(n.Payload)
			if !ok {
				t.Fatalf("the notification is %q", n.Payload)
			}
			e := ch.Events[0].Entry
			seen = e.Key == "seat"
			if seen && (len(e.Value) != want || e.Lease != lease.ID) {
				t.Errorf("for %d bytes the notification has %d, on lease %d", size, len(e.Value), e.Lease)
			}
		}
	}
}
