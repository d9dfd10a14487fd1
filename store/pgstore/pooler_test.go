//go:build unix

package pgstore

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// pooled starts PgBouncer in transaction mode before a server, and returns a URL through it.
func pooled(t *testing.T) string {
	t.Helper()
	return strings.Replace(newDatabase(t), server(t).Addr(), testenv.Own(t, server(t).Pool).Addr, 1)
}

// Notifications do not pass a pooler in transaction mode. Watches then poll.
func TestWatchesBehindATransactionPooler(t *testing.T) {
	t.Parallel()
	url := pooled(t)
	if st, err := Open(t.Context(), url, Options{}); err == nil { // a pooler that knows prepared statements
		_ = st.Close()
	} else if !strings.Contains(err.Error(), "is this a transaction pooler?") {
		t.Errorf("the error does not name the cause: %v", err)
	}
	st := open(t, url+"&default_query_exec_mode=exec", Options{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	seen := make(chan store.Revision, 100)
	go func() {
		for b, err := range store.Follow(ctx, st, "a", nil) {
			if err != nil {
				return
			}
			if len(b.Events) > 0 {
				seen <- b.Revision
			}
		}
	}()
	var slowest time.Duration
	for i := range 4 {
		began := time.Now()
		if _, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("a", []byte{byte(i)}, store.NoLease)}}); err != nil {
			t.Fatal(err)
		}
		if _, err := st.List(ctx, store.Keys("a")); err != nil { // as a heartbeat does
			t.Fatal(err)
		}
		select {
		case <-seen:
		case <-ctx.Done():
			t.Fatal("a change was never seen")
		}
		slowest = max(slowest, time.Since(began))
	}
	t.Log("the slowest change took", slowest)
}
