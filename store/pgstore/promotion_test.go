//go:build unix

package pgstore

import (
	"bytes"
	_ "embed"
	"errors"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

//go:embed testdata/schema-4f5664b.sql
var lastSchema string

const secretSQL = `SELECT secret FROM "tenure".channel_1`

func takeSeat(t *testing.T, st *Store) error {
	_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.SeatKey("job"), nil, store.NoLease)}})
	return err
}

// use grants a lease, which makes the wait after a failover an hour long, and closes the store. It returns the last revision.
func use(t *testing.T, st *Store) store.Revision {
	t.Helper()
	_, err := st.Grant(t.Context(), time.Hour)
	must(t, err)
	rev := put(t, st, "k")
	must(t, st.Close())
	return rev
}

// expectFailover checks that st waits, and that its revisions have jumped from last to the clock. It returns the time of the loss.
func expectFailover(t *testing.T, st *Store, last store.Revision) (lostAt time.Time) {
	t.Helper()
	now := store.Revision(time.Now().UnixMicro())
	if err := takeSeat(t, st); !errors.Is(err, handlestate.ErrFailedOver) {
		t.Errorf("a seat was written with the error %v, want a wait", err)
	}
	ctx, safety := failover.AskSafety(t.Context())
	l, err := st.List(ctx, store.Keys("k"))
	must(t, err)
	if l.Revision <= max(last, now) {
		t.Errorf("revision %d follows %d at the time %d", l.Revision, last, now)
	}
	raw, err := database{st}.List(t.Context(), store.Keys(revisions.JumpKey, revisions.RecordKey))
	must(t, err)
	jump := raw.Entry(revisions.JumpKey)
	if jump == nil {
		t.Fatal("no jump is recorded")
	}
	before, _ := strconv.ParseInt(string(jump.Value), 10, 64)
	if store.Revision(before) > inTables(st, last) || jump.Modified <= inTables(st, now) {
		t.Errorf("the jump is recorded as %d to %d", before, jump.Modified)
	}
	return safety().LostAt
}

func expectNoFailover(t *testing.T, st *Store, last store.Revision) {
	t.Helper()
	if err := takeSeat(t, st); err != nil {
		t.Errorf("a seat was refused: %v", err)
	}
	if rev := put(t, st, "k"); rev > last+100 {
		t.Errorf("revision %d follows %d", rev, last)
	}
}

func databaseOf(url string) string {
	name, _, _ := strings.Cut(path.Base(url), "?")
	return name
}

func TestRestoredDumpCountsAsFailover(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	st := open(t, url, Options{})
	put(t, st, "k") // the dump knows of no lease
	dump, err := server(t).Tool(t.Context(), "pg_dump", "--clean", url).Output()
	must(t, err)
	secret := exec1(t, url, secretSQL)
	if bytes.Contains(dump, []byte(secret)) {
		t.Error("the dump contains the secret")
	}
	for range 2 { // a fixed jump would repeat
		last, began := put(t, st, keyspace.MemberKey("lost")), time.Now() // a session's key does not wait
		must(t, st.Close())
		restore := server(t).Tool(t.Context(), "psql", "-Xq", "-v", "ON_ERROR_STOP=1", url)
		restore.Stdin = bytes.NewReader(dump)
		if out, err := restore.CombinedOutput(); err != nil {
			t.Fatalf("psql: %v: %s", err, out)
		}
		st = open(t, url, Options{})
		if lostAt := expectFailover(t, st, last); lostAt.Before(began) || !isDated(t, st) {
			t.Errorf("the restore began at %v, and the loss is dated %v", began, lostAt)
		}
		if exec1(t, url, secretSQL) == secret {
			t.Error("the restore has kept the secret")
		}
	}
}

// isDated reports whether the driver has recorded the time of the last failover.
func isDated(t *testing.T, st *Store) bool {
	t.Helper()
	l, err := database{st}.List(t.Context(), store.Keys(revisions.JumpKey, revisions.LostKey))
	must(t, err)
	return len(l.Entries) == 2 && l.Entries[0].Modified == l.Entries[1].Modified
}

// Two new servers give a dump's tables the same OIDs. The refresh at the end of the restore is then the only sign of it.
func TestRestoreWithTheSameOIDs(t *testing.T) {
	t.Parallel()
	for _, writtenSince := range []bool{false, true} { // as on a subscriber whose view was filled before the switch
		url := newDatabase(t)
		last := use(t, open(t, url, Options{}))
		administer(t, url, "REFRESH MATERIALIZED VIEW tenure.origin_1")
		if writtenSince {
			administer(t, url, "UPDATE tenure.state SET revision = revision")
		}
		st := open(t, url, Options{})
		expectFailover(t, st, last)
		if isDated(t, st) == writtenSince {
			t.Errorf("written since the refresh: %v; dated: %[1]v", writtenSince)
		}
	}
}

func TestCopyOfATemplateCountsAsFailover(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	last, name := use(t, open(t, url, Options{})), databaseOf(url)+"_copy"
	administer(t, server(t).URL("postgres"), "CREATE DATABASE "+name+" TEMPLATE "+databaseOf(url))
	copied := server(t).URL(name)
	role, its := newRole(t, copied)
	administer(t, copied, grantsFor(role))
	st := open(t, its, Options{})
	expectFailover(t, st, last)
	if isDated(t, st) || exec1(t, copied, secretSQL) == exec1(t, url, secretSQL) {
		t.Error("the copy has a date, or the secret of the original")
	}
}

func TestMaintenanceIsNoFailover(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	role, its := newRole(t, url)
	reader, _ := newRole(t, url)
	administer(t, url, "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;"+lastSchema+grantsFor(role)+
		"ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO "+reader)
	running, reads := countingReads(t, its)
	_, err := running.Grant(t.Context(), time.Hour)
	must(t, err)
	next := watchKeys(t, running)
	testenv.Eventually(t, "the member hears the secret channel of the old tables", func() bool {
		before := reads.Load()
		put(t, running, "k")
		return next() == "k" && reads.Load() == before
	})
	for _, sql := range []string{Schema(DefaultSchema), Schema(DefaultSchema), "VACUUM FULL tenure.state, tenure.origin_1", "REFRESH MATERIALIZED VIEW tenure.channel_1"} {
		last := put(t, running, "other")
		testenv.Eventually(t, "the statement", func() bool { return tryScript(t, url, sql) == nil })
		expectNoFailover(t, running, last)
	}
	if exec1(t, url, "SELECT count(*)::text FROM tenure.log WHERE revision < 0") != "0" {
		t.Error("the old secret is still in the log")
	}
	if exec1(t, url, "SELECT has_table_privilege('"+reader+"', 'tenure.channel_1', 'SELECT')::text") != "false" {
		t.Error("a role that may not read the log may read the secret")
	}
	administer(t, url, "REVOKE SELECT ON tenure.origin_1 FROM "+role)
	openFails(t, its, Options{}, store.ErrDenied, `SELECT ON "tenure".origin_1`)
}

// Each case has a schema, so that one promotion serves all. No process remembers the old primary.
func TestWhichPromotionsWait(t *testing.T) {
	t.Parallel()
	primary, standby, url := pair(t)
	on := func(schema string) Options { return Options{Schema: schema, Synchronous: true} }
	role, its := newRole(t, primary.URL("postgres"))
	administer(t, primary.URL("postgres"), lastSchema+grantsFor(role))
	last := map[string]store.Revision{"old tables": use(t, open(t, its, Options{}))}
	for _, schema := range []string{"was async", "recovered"} {
		use(t, open(t, url, on(schema)))
	}
	synchronize(t, primary)
	for _, schema := range []string{"sync", "recovered", "is async", "restored"} {
		last[schema] = use(t, open(t, url, on(schema)))
	}
	last["was async"] = use(t, open(t, url+"&synchronous_commit=local", on("was async")))
	last["plain"] = use(t, open(t, url, Options{Schema: "plain"}))
	administer(t, primary.URL("postgres"), "REFRESH MATERIALIZED VIEW restored.origin_1")
	replayed(t, primary, standby)
	primary.Kill()
	killed := time.Now()
	must(t, standby.Promote(t.Context()))

	expectFailover(t, open(t, strings.Replace(its, primary.Addr(), standby.Addr(), 1), Options{}), last["old tables"])
	expectFailover(t, open(t, url, on("is async")), last["is async"])
	st := open(t, url, Options{Schema: "plain"})
	if lostAt := expectFailover(t, st, last["plain"]); lostAt.Before(killed) || !isDated(t, st) {
		t.Errorf("the old primary ended at %v, and the loss is dated %v", killed, lostAt)
	}

	must(t, primary.Follow(t.Context(), standby))
	synchronize(t, standby)
	url = standby.URL("postgres")
	for _, schema := range []string{"was async", "restored"} {
		expectFailover(t, open(t, url, on(schema)), last[schema])
	}
	for _, schema := range []string{"sync", "recovered"} {
		if err := takeSeat(t, open(t, url, on(schema))); err != nil {
			t.Errorf("%s: %v", schema, err)
		}
	}
}

func TestFenceThroughAnUnusedHandle(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	term, pool := campaign(t, open(t, url, Options{}), "a", "x"), userPool(t, url)
	must(t, open(t, url, Options{}).Tx(t.Context(), pool, term, func(pgx.Tx) error { return nil }))
	guard, err := tenure.GuardOf(term)
	must(t, err)
	must(t, pgx.BeginFunc(t.Context(), pool, func(tx pgx.Tx) error {
		return open(t, url, Options{}).Fence(t.Context(), tx, guard.Cond(), term.Until())
	}))
}
