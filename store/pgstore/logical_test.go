//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// logicalSchema needs quotes both as a name and as a text.
const logicalSchema = `It's "ours"`

// logicalPair returns two servers with a store in logicalSchema.
func logicalPair(t *testing.T) (publisher, subscriber *pgtest.Server) {
	t.Helper()
	publisher, subscriber = pgtest.New(t, "-c", "wal_level=logical"), pgtest.New(t, "-c", "wal_retrieve_retry_interval=100ms")
	administer(t, publisher.URL("postgres"), Schema(logicalSchema))
	subscriber.Subscribe(t, publisher)
	return publisher, subscriber
}

// urlAfter returns the URL of a server with another address before its own.
func urlAfter(first string, second *pgtest.Server) string {
	return strings.Replace(second.URL("postgres"), second.Addr(), first+","+second.Addr(), 1) + "&connect_timeout=30"
}

func TestSubscriberTakesNoWrites(t *testing.T) {
	t.Parallel()
	publisher, subscriber := logicalPair(t)
	opts, url := Options{Schema: logicalSchema}, subscriber.URL("postgres")
	openFails(t, url, opts, store.ErrUnavailable, "logical subscriber")
	st := open(t, urlAfter(subscriber.Addr(), publisher), opts)
	if port := portOf(t, st); port != publisher.Port {
		t.Fatalf("the member uses port %d, want the publisher's %d", port, publisher.Port)
	}
	lease, err := st.Grant(t.Context(), time.Hour)
	testenv.Check(t, err)
	last := put(t, st, "k")
	testenv.Eventually(t, "the subscriber has the commit", func() bool {
		return exec1(t, url, within(`SELECT count(*)::text FROM "tenure".entries WHERE key = 'k'`, logicalSchema)) == "1"
	})

	// A member of release 0.11.0 does not check at its login, and a pooler can move a connection afterwards.
	for _, sql := range []string{
		fmt.Sprintf(`UPDATE "tenure".leases SET pulse = 1 WHERE id = %d`, int64(lease.ID)),
		`SELECT "tenure".promoted_1('', '', 0)`,
	} {
		err := tryScript(t, url, within(sql, logicalSchema))
		if !pgerr.HasCode(err, pgerr.ReadOnlyServer) || !strings.Contains(new(Store).classify(err).Error(), "use the publisher") {
			t.Errorf("%s: got %v", sql, err)
		}
	}

	role, its := newRole(t, url)
	administer(t, url, within(grantsFor(role), logicalSchema))
	openFails(t, its, opts, store.ErrUnavailable, "logical subscriber")
	administer(t, url, "REVOKE SELECT ON pg_subscription_rel FROM PUBLIC")
	_, err = subscriber.SQL(t.Context(), "ALTER SUBSCRIPTION everything DISABLE", "ALTER SUBSCRIPTION everything SET (slot_name = NONE)", "DROP SUBSCRIPTION everything")
	testenv.Check(t, err)
	dropped := time.Now()
	if lostAt := expectFailover(t, open(t, its, opts), last); lostAt.Before(dropped) {
		t.Errorf("the loss is dated %v, before the end of the subscription at %v", lostAt, dropped)
	}
	if exec1(t, url, within(secretSQL, logicalSchema)) == exec1(t, publisher.URL("postgres"), within(secretSQL, logicalSchema)) {
		t.Error("the former subscriber has the publisher's secret")
	}
}

func TestAWatchOnASubscriberSeesEachChange(t *testing.T) {
	t.Parallel()
	publisher, subscriber := logicalPair(t)
	writer := open(t, publisher.URL("postgres"), Options{Schema: logicalSchema})
	reader := open(t, subscriber.URL("postgres"), Options{Schema: logicalSchema, ReadOnly: true})
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	seen := 0
	for ch, err := range reader.Watch(ctx, "k", put(t, writer, "start")) {
		testenv.Check(t, err)
		if seen += len(ch.Events); seen == 3 {
			return
		}
		put(t, writer, "k")
	}
	t.Errorf("the watch has ended after %d changes", seen)
}

func TestATrialStopsNoSubscription(t *testing.T) {
	t.Parallel()
	publisher, subscriber := logicalPair(t)
	ctx, from, to := warn.AsTrial(t.Context()), publisher.URL("postgres"), subscriber.URL("postgres")
	put := func(st *Store) error {
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}})
		return err
	}
	refusal := func(err error) bool { return err != nil && strings.Contains(err.Error(), "an empty database") }
	try := func(url, schema string, refused bool) {
		t.Helper()
		st, err := Open(ctx, url, Options{Schema: schema})
		if err == nil {
			err = errors.Join(put(st), st.Close())
		}
		if refused && !refusal(err) || !refused && err != nil {
			t.Fatalf("got %v; want a refusal: %v", err, refused)
		}
	}
	try(to, logicalSchema, true)
	try(from, "absent", true)
	try(to, "local", false)
	for _, srv := range []*pgtest.Server{publisher, subscriber} {
		administer(t, srv.URL("postgres"), "CREATE DATABASE empty")
		try(srv.URL("empty"), logicalSchema, false)
	}
	// The manual prepares a subscriber like this for the first member.
	administer(t, to, Schema(DefaultSchema)+"DELETE FROM tenure.state")
	testenv.Check(t, put(open(t, from, Options{})))
	try(from, logicalSchema, false)
	testenv.Eventually(t, "the subscription goes on", func() bool {
		return exec1(t, to, within(`SELECT count(*)::text FROM "tenure".entries WHERE key = 'a'`, logicalSchema)) == "1"
	})

	administer(t, to, "ALTER SUBSCRIPTION everything DISABLE")
	try(to, logicalSchema, true)
	if exec1(t, from, "SHOW server_version_num") >= "15" {
		administer(t, from, "DROP PUBLICATION everything; CREATE SCHEMA one; CREATE PUBLICATION one FOR TABLES IN SCHEMA one")
		try(from, "one", true)
		try(from, "another", false)
	}

	way := testenv.ProxyTo(t, publisher.Addr())
	st, err := Open(ctx, strings.Replace(from, publisher.Addr(), way.Addr, 1), Options{Schema: logicalSchema})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	way.Retarget(subscriber.Addr())
	way.Break()
	testenv.Eventually(t, "a running trial refuses the subscriber", func() bool { return refusal(put(st)) })
}
