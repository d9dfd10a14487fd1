package natsstore

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// A server with older files gives out the same numbers again.
func TestNotificationsGoOnAfterARestore(t *testing.T) {
	t.Parallel()
	srv := testenv.Own(t, natstest.Start)
	r, err := connect(t.Context(), srv.URL(), Options{AcceptDataLoss: true})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	put := func(value string) {
		testenv.Eventually(t, "a write", func() bool { // the client may be reconnecting
			_, version, err := r.Load(t.Context(), regstore.Book)
			if err == nil {
				_, err = r.Swap(t.Context(), regstore.Book, version, []byte(value))
			}
			return err == nil
		})
	}
	awaitNotice := func(want string) {
		testenv.Eventually(t, "a notification of "+want, func() bool { value, _, _ := r.Peek(regstore.Book); return string(value) == want })
	}
	put("kept")
	backup := t.TempDir()
	testenv.Check(t, srv.Process().Freeze(t.Context()))
	testenv.Check(t, os.CopyFS(backup, os.DirFS(srv.Data())))
	testenv.Check(t, srv.Process().Thaw())
	for range 10 {
		put("lost")
	}
	testenv.Check(t, r.Changed(t.Context(), regstore.Book, "")) // starts to follow
	awaitNotice("lost")

	testenv.Check(t, srv.Erase())
	testenv.Check(t, os.CopyFS(srv.Data(), os.DirFS(backup)))
	testenv.Check(t, srv.Run(t.Context()))
	put("new")
	awaitNotice("new")
}

func TestAReaderShowsAStoreThatHasLostItsData(t *testing.T) {
	t.Parallel()
	srv := testenv.Own(t, natstest.Start)
	writer, err := Open(t.Context(), srv.URL(), Options{})
	testenv.Check(t, err)
	_, err = writer.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
	testenv.Check(t, errors.Join(err, writer.Close()))
	reader, err := Open(t.Context(), srv.URL(), Options{ReadOnly: true})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, reader)
	shows := func(entries int) func() bool {
		return func() bool {
			l, err := reader.List(t.Context(), store.Keys("k"))
			return err == nil && len(l.Entries) == entries
		}
	}
	testenv.Eventually(t, "the reader shows the key", shows(1))
	testenv.Check(t, srv.Erase())
	testenv.Check(t, srv.Run(t.Context()))
	testenv.Eventually(t, "the reader shows the empty store", shows(0))
}

// After a restore, another write gets the number of a lost one. A handle that remembers the lost write must not replace it.
func TestAVersionOfALostHistoryIsRefused(t *testing.T) {
	t.Parallel()
	srv := testenv.Own(t, natstest.Start)
	open := func() *registers {
		r, err := connect(t.Context(), srv.URL(), Options{})
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, r)
		return r
	}
	paused := open()
	lost, err := paused.Swap(t.Context(), "k", "", []byte("lost"))
	testenv.Check(t, err)
	testenv.Check(t, srv.Erase())
	testenv.Check(t, srv.Run(t.Context()))
	other := open()
	kept, err := other.Swap(t.Context(), "k", "", []byte("kept"))
	testenv.Check(t, err)
	if number(kept) != number(lost) || kept == lost {
		t.Errorf("versions %q and %q; want two versions with one number", lost, kept)
	}
	if _, err := paused.Swap(t.Context(), "k", lost, []byte("stale")); !errors.Is(err, regstore.ErrRefused) {
		t.Errorf("a swap from the lost version: %v, want a refusal", err)
	}
	if value, _, err := other.Load(t.Context(), "k"); err != nil || string(value) != "kept" {
		t.Errorf("read %q, %v", value, err)
	}
}

// writeData opens a store, and commits a write that must wait after a failover. It returns the time of the store's last loss, and whether
// the write had to wait.
func writeData(t *testing.T, url string) (lostAt time.Time, waits bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	testenv.Check(t, store.Await(ctx, func(ctx context.Context) error { // a cluster may be electing its leaders
		st, err := OpenURL(ctx, url)
		if err != nil {
			return err
		}
		defer st.Close()
		if _, err := st.Grant(ctx, time.Hour); err != nil {
			return err
		}
		_, err = st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
		if _, waits = errors.AsType[*failover.Error](err); err != nil && !waits {
			return err
		}
		ctx, safety := failover.AskSafety(ctx)
		_, err = st.List(ctx, store.Keys("k"))
		lostAt = safety().LostAt
		return err
	}, nil))
	return lostAt, waits
}

func TestRestartOfTheOnlyServerCountsAsAFailover(t *testing.T) {
	t.Parallel()
	srv := testenv.Own(t, natstest.Start)
	accepting := srv.URL() + "/other?accept=data-loss"
	for _, url := range []string{srv.URL(), srv.URL(), accepting} {
		if lostAt, waits := writeData(t, url); waits || !lostAt.IsZero() {
			t.Errorf("%s: before the restart, waits is %v and the last loss %v", url, waits, lostAt)
		}
	}
	srv.Kill()
	testenv.Check(t, srv.Run(t.Context()))
	late, err := connect(t.Context(), srv.URL(), Options{})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, late)
	_, err = late.Swap(t.Context(), "pulse", "", []byte("x"))
	promoted, ok := errors.AsType[*failover.PromotedError](err)
	if !ok {
		t.Fatalf("the first write after the restart returned %v", err)
	}
	if _, waits := writeData(t, srv.URL()); !waits {
		t.Error("a write did not wait after the restart")
	}
	book, version, err := late.Load(t.Context(), regstore.Book)
	testenv.Check(t, err)
	if err := promoted.SwapBook(t.Context(), string(version), book); !errors.Is(err, regstore.ErrRefused) {
		t.Errorf("recording the restart a second time returned %v, want a refusal", err)
	}
	if _, waits := writeData(t, accepting); waits {
		t.Error("a write waited despite accept=data-loss")
	}
}

func TestClientsOfDifferentServersSeeNoRestart(t *testing.T) {
	t.Parallel()
	hub, leaf := natstest.NewLeaf(t, "edge", "")
	for _, srv := range []*natstest.Server{hub, leaf, hub} {
		if _, waits := writeData(t, srv.URL()+"?domain=hub"); waits {
			t.Errorf("a client of %s waits", srv.Name)
		}
	}
}

func TestClusterWaitsAfterARestoreButNotAfterARollingRestart(t *testing.T) {
	t.Parallel()
	cluster := natstest.New(t, 3, "")
	writeData(t, cluster.URL())
	for _, srv := range cluster {
		srv.Kill()
		testenv.Check(t, srv.Run(t.Context()))
		if lostAt, waits := writeData(t, srv.URL()); waits || !lostAt.IsZero() {
			t.Fatalf("after the restart of %s, waits is %v and the last loss %v", srv.Name, waits, lostAt)
		}
	}
	time.Sleep(2 * clockSkew) // the backup must be older than clockSkew by the servers' clocks
	created := backUpAndRestore(t, cluster.URL(), "KV_tenure")
	if lostAt, waits := writeData(t, cluster.URL()); !waits || lostAt.Sub(created).Abs() > time.Microsecond {
		t.Errorf("after a restore at %v, waits is %v and the last loss %v", created, waits, lostAt)
	}
}

// backUpAndRestore does what "nats stream backup", "rm" and "restore" do. It returns the new stream's time of creation.
func backUpAndRestore(t *testing.T, url, name string) time.Time {
	t.Helper()
	js := admin(t, url)
	conn := js.Conn()
	type reply struct {
		Config  json.RawMessage `json:"config,omitempty"`
		State   json.RawMessage `json:"state,omitempty"`
		Deliver string          `json:"deliver_subject,omitempty"`
		Error   json.RawMessage `json:"error,omitempty"`
	}
	ask := func(subject string, body []byte) (r reply) {
		t.Helper()
		m, err := conn.Request(subject, body, testenv.Patience)
		testenv.Check(t, err)
		if len(m.Data) > 0 && (json.Unmarshal(m.Data, &r) != nil || r.Error != nil) {
			t.Fatalf("%s: %s", subject, m.Data)
		}
		return r
	}
	chunks, err := conn.SubscribeSync(nats.NewInbox())
	testenv.Check(t, err)
	snapshot := ask("$JS.API.STREAM.SNAPSHOT."+name, []byte(`{"no_consumers":true,"deliver_subject":"`+chunks.Subject+`"}`))
	var backup [][]byte // ends with an empty chunk
	for len(backup) == 0 || len(backup[len(backup)-1]) > 0 {
		m, err := chunks.NextMsg(testenv.Patience)
		testenv.Check(t, err)
		backup = append(backup, m.Data)
		_ = m.Respond(nil) // not every chunk wants an acknowledgment
	}
	testenv.Check(t, js.DeleteStream(t.Context(), name))
	request, err := json.Marshal(snapshot)
	testenv.Check(t, err)
	to := ask("$JS.API.STREAM.RESTORE."+name, request).Deliver
	for _, chunk := range backup {
		ask(to, chunk)
	}
	var created time.Time
	testenv.Eventually(t, "the stream is back", func() bool {
		stream, err := js.Stream(t.Context(), name)
		if err == nil {
			created = stream.CachedInfo().Created
		}
		return err == nil
	})
	return created
}

func TestRestartThatIsNoticedLateIsDatedByTheLastWrite(t *testing.T) {
	now := time.Now()
	if got := lostBefore(now.Add(-24*time.Hour), now); now.Sub(got) < 23*time.Hour {
		t.Errorf("a day after the last write, the loss is dated %v ago", now.Sub(got))
	}
	if got := lostBefore(now.Add(-syncInterval), now); !got.Equal(now) {
		t.Errorf("within the sync interval, the loss is dated %v ago", now.Sub(got))
	}
}
