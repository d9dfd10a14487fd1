//go:build unix

package pgstore

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestPollsSlowDownUntilTheNextActivity(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var a activity
		for _, c := range []struct{ quiet, gap time.Duration }{
			{0, pollInterval}, {time.Hour, slowestPoll}, {500 * time.Millisecond, pollInterval}, {2 * time.Second, 200 * time.Millisecond},
		} {
			a.note()
			time.Sleep(c.quiet) // virtual time
			if got := a.gap(); got != c.gap {
				t.Errorf("after %v of quiet the gap is %v, want %v", c.quiet, got, c.gap)
			}
		}
	})
}

func TestAQuietWatchBehindAPoolerReadsTheLogOnlyAfterACommit(t *testing.T) {
	t.Parallel()
	direct := newDatabase(t)
	other := open(t, direct, Options{})
	st, reads := countingReads(t, strings.Replace(direct, server(t).Addr(), testenv.Own(t, server(t).Pool).Addr, 1))
	next := watchKeys(t, st)
	feed := st.feed.Reader()
	longAgo := time.Now().Add(-time.Hour)
	testenv.Eventually(t, "polls without a read of the log", func() bool {
		feed.activity.latest.Store(&longAgo)
		before := reads.Load()
		time.Sleep(2 * slowestPoll) // nothing must happen
		return reads.Load() == before
	})

	rev := inTables(other, put(t, other, "unwatched"))
	testenv.Eventually(t, "the commit of another handle", func() bool { return feed.tail.Upto() >= rev })
	if gap := feed.activity.gap(); gap != slowestPoll {
		t.Errorf("a change that no watch wants has shortened the gap to %v", gap)
	}
	put(t, other, "k after the quiet")
	if key := next(); key != "k after the quiet" {
		t.Errorf("the watch has shown %q", key)
	}
	testenv.Eventually(t, "fast polls after a watched change", func() bool { return feed.activity.latest.Load().After(longAgo) })
}

// beforeValues is a tracer that runs before each read of the log that asks for values.
type beforeValues func()

func (f beforeValues) TraceQueryStart(ctx context.Context, _ *pgx.Conn, data pgx.TraceQueryStartData) context.Context {
	hasKeys := func(arg any) bool { keys, _ := arg.([]string); return len(keys) > 0 }
	if strings.Contains(data.SQL, "row_number()") && slices.ContainsFunc(data.Args, hasKeys) {
		f()
	}
	return ctx
}

func (beforeValues) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

// A quiet poll has three statements. Behind a pooler that rotates through three connections, the last one, which reads the values, can reach
// the same lagging standby every time. So the feed must stop being quiet even if that read returns nothing.
func TestAQuietFeedSpeedsUpBeforeItReadsTheValues(t *testing.T) {
	t.Parallel()
	direct := newDatabase(t)
	other := open(t, direct, Options{})
	var feed atomic.Pointer[feedLoop]
	var active atomic.Pointer[time.Time] // the feed's latest activity when it last asked for values
	tracer := beforeValues(func() {
		if f := feed.Load(); f != nil {
			active.Store(f.activity.latest.Load())
		}
	})
	url := strings.Replace(direct, server(t).Addr(), testenv.Own(t, server(t).Pool).Addr, 1)
	st, err := New(t.Context(), programPool(t, url, func(p *pgxpool.Config) { p.ConnConfig.Tracer = tracer }), Options{})
	must(t, err)
	testenv.CloseAtEnd(t, st)
	next := watchKeys(t, st)
	f := st.feed.Reader()
	rev := inTables(other, put(t, other, "unwatched"))
	testenv.Eventually(t, "the commit of another handle", func() bool { return f.tail.Upto() >= rev })
	feed.Store(f)
	longAgo := time.Now().Add(-time.Hour)
	f.activity.latest.Store(&longAgo)

	_, err = other.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k after the quiet", []byte("a value"), store.NoLease)}})
	must(t, err)
	if key := next(); key != "k after the quiet" {
		t.Errorf("the watch has shown %q", key)
	}
	if at := active.Load(); at == nil || !at.After(longAgo) {
		t.Errorf("during the read of the values, the latest activity was at %v; want a recent time", at)
	}
}
