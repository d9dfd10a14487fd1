//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
)

// administer runs statements in one transaction.
func administer(t *testing.T, url, sql string) {
	t.Helper()
	testenv.Check(t, tryScript(t, url, sql))
}

func tryScript(t *testing.T, url, sql string) error {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	testenv.Check(t, err)
	defer conn.Close(t.Context())
	_, err = conn.PgConn().Exec(t.Context(), sql).ReadAll()
	return err
}

var roles atomic.Int64

// newRole makes a role without rights, and returns its name and its URL.
func newRole(t *testing.T, url string) (role, its string) {
	t.Helper()
	role = fmt.Sprintf("role%d", roles.Add(1))
	administer(t, url, "CREATE ROLE "+role+" LOGIN PASSWORD 'pw'")
	return role, strings.Replace(url, pgtest.User+":"+pgtest.Password, role+":pw", 1)
}

// grantsFor returns the statements of Rights for a role.
func grantsFor(role string) string {
	return strings.NewReplacer("-- GRANT", "GRANT", "TO app", "TO "+role).Replace(Rights(DefaultSchema))
}

// openFails checks the error of Open, and returns its text.
func openFails(t *testing.T, url string, opts Options, want error, says string) string {
	t.Helper()
	st, err := Open(t.Context(), url, opts)
	if err == nil {
		_ = st.Close()
	}
	passes := errors.Is(want, store.ErrUnavailable)
	if !errors.Is(err, want) || errors.Is(err, store.ErrUnavailable) != passes || !strings.Contains(err.Error(), says) {
		t.Fatalf("got %v, want %v with %q", err, want, says)
	}
	return err.Error()
}

func TestTheOwnerOfASchemaMakesTheTables(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	role, its := newRole(t, url)
	_, remedy, _ := strings.Cut(openFails(t, its, Options{}, store.ErrDenied, "CREATE on database"), "or this: ")
	administer(t, url, remedy)
	campaign(t, open(t, its, Options{}), "a", "x")

	administer(t, url, "CREATE SCHEMA other")
	openFails(t, its, Options{Schema: "other"}, store.ErrDenied, `GRANT CREATE ON SCHEMA "other" TO "`+role)
}

func TestANameThatIsTakenEndsTheStart(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	for schema, object := range map[string]string{
		"log": "TABLE log.log (line text)", "state": "TABLE state.state (format int)", "leases": "TYPE leases.leases AS ENUM ('a')",
		"entries": "VIEW entries.entries AS SELECT 1", "entries_key": "SEQUENCE entries_key.entries_key",
	} {
		administer(t, url, "CREATE SCHEMA "+schema+"; CREATE "+object)
		openFails(t, url, Options{Schema: schema}, store.ErrInvalid, "needs its name: "+schema+";")
		openFails(t, url, Options{Schema: schema, ReadOnly: true}, store.ErrInvalid, "needs its name: "+schema+";")
		if tryScript(t, url, Schema(schema)) == nil {
			t.Errorf("the SQL for administrators accepts %s", object)
		}
	}
	if n := exec1(t, url, "SELECT count(*)::text FROM pg_proc WHERE proname = 'commit_1'"); n != "0" {
		t.Errorf("%s functions are left behind", n)
	}
}

func TestDamagedTablesEndTheStart(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	administer(t, url, Schema("a")+Schema("b")+Schema("c")+"DROP TABLE a.log; DELETE FROM b.state; UPDATE c.state SET format = 2")
	openFails(t, url, Options{Schema: "a"}, store.ErrInvalid, "lacks some tables of its store: log")
	openFails(t, url, Options{Schema: "b"}, store.ErrInvalid, "shows no row")
	openFails(t, url, Options{Schema: "c"}, store.ErrUnsupported, "upgrade this program")
	if tryScript(t, url, Schema("c")) == nil {
		t.Error("the SQL for administrators changes a newer store")
	}
}

func TestAMissingRightIsFoundAtTheStart(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	role, its := newRole(t, url)
	administer(t, url, "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;"+Schema(DefaultSchema)+grantsFor(role))
	for revoked, says := range map[string]string{
		"DELETE ON tenure.log":             `DELETE ON "tenure".log`,
		"UPDATE, DELETE ON tenure.entries": `UPDATE, DELETE ON "tenure".entries`,
		"EXECUTE ON FUNCTION tenure.end_1": `EXECUTE ON FUNCTION "tenure".end_1`,
		"USAGE ON SCHEMA tenure":           `USAGE ON SCHEMA "tenure"`,
	} {
		administer(t, url, "REVOKE "+revoked+" FROM "+role)
		_, remedy, _ := strings.Cut(openFails(t, its, Options{}, store.ErrDenied, says), "run: ")
		administer(t, url, remedy)
	}
	campaign(t, open(t, its, Options{}), "a", "x")

	role, its = newRole(t, url)
	administer(t, url, grantsFor(role)+"REVOKE INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA tenure FROM "+role)
	l, err := open(t, its, Options{ReadOnly: true}).List(t.Context(), store.Prefix(""))
	if err != nil || len(l.Entries) == 0 {
		t.Errorf("a reader got %+v, %v", l, err)
	}
}

func TestAReaderSeesAStoreAppear(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	reader := open(t, url, Options{ReadOnly: true})
	if l, err := reader.List(t.Context(), store.Prefix("")); err != nil || len(l.Entries) > 0 || !strings.Contains(reader.Warning(), "no tables") {
		t.Fatalf("got %+v, %v, and the warning %q", l, err, reader.Warning())
	}
	if exec1(t, url, "SELECT (to_regnamespace('tenure') IS NULL)::text") != "true" {
		t.Fatal("the reader has made the schema")
	}
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	write := sync.OnceFunc(func() { put(t, open(t, url, Options{}), "a") })
	for b, err := range store.Follow(ctx, reader, "a", nil) {
		testenv.Check(t, err)
		if len(b.Events) > 0 {
			return
		}
		write()
	}
	t.Fatal("the watch has ended")
}

func TestAStrictDefaultIsolationFailsNoRequest(t *testing.T) {
	t.Parallel()
	for name, param := range map[string]string{"serializable": "", "repeatable read": "&default_query_exec_mode=exec"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url := newDatabase(t)
			running := open(t, url+param, Options{Schema: "running"})
			administer(t, url, "ALTER DATABASE "+exec1(t, url, "SELECT current_database()::text")+" SET default_transaction_isolation = '"+name+"'")
			running.pool.Retire() // as when its connections reach their age limit
			const writers, commits = 3, 20
			write := func(st *Store) {
				for range commits {
					if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}); err != nil {
						t.Error(err)
						return
					}
				}
			}
			var all sync.WaitGroup
			for range writers {
				all.Go(func() { write(running) })
				all.Go(func() { // these also make their tables at the same time
					st, err := Open(t.Context(), url+param, Options{})
					if err != nil {
						t.Error(err)
						return
					}
					defer st.Close()
					write(st)
				})
			}
			all.Wait()
			for _, schema := range []string{"tenure", "running"} {
				if got := exec1(t, url, "SELECT revision::text FROM "+schema+".state"); got != fmt.Sprint(writers*commits+1) { // one more founds the store
					t.Errorf("schema %s has %s commits, want %d", schema, got, writers*commits+1)
				}
			}
		})
	}
}

func TestErrorsOfALoginAreSorted(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	role, its := newRole(t, url)
	administer(t, url, "ALTER ROLE "+role+" CONNECTION LIMIT 0")
	openFails(t, its, Options{}, store.ErrUnavailable, "connection limit")
	_, its = newRole(t, url)
	administer(t, url, "REVOKE CONNECT ON DATABASE "+exec1(t, url, "SELECT current_database()::text")+" FROM PUBLIC")
	openFails(t, its, Options{}, store.ErrDenied, "CONNECT privilege")
	openFails(t, url+"&no_such_setting=1", Options{}, store.ErrInvalid, "no_such_setting")
}

func TestErrorsOfAStatementAreSorted(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	st := open(t, url, Options{})
	for code, want := range map[string]error{
		"P0001": store.ErrInvalid, "23514": store.ErrInvalid, "42703": store.ErrInvalid, "0A000": store.ErrUnsupported,
		"54000": store.ErrTooLarge, "42501": store.ErrDenied, "40001": store.ErrUnavailable, "53200": store.ErrUnavailable,
		"57014": store.ErrUnavailable, "55P03": store.ErrUnavailable, "XX000": store.ErrUnavailable, "ZZ999": store.ErrUnavailable,
	} {
		_, err := st.pool.Raw().Exec(t.Context(), `CREATE OR REPLACE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS
			$$ BEGIN RAISE SQLSTATE '`+code+`'; END $$;
			DROP TRIGGER IF EXISTS refuse ON tenure.leases;
			CREATE TRIGGER refuse BEFORE INSERT ON tenure.leases EXECUTE FUNCTION refuse()`)
		testenv.Check(t, err)
		_, err = st.Grant(t.Context(), time.Minute)
		if !errors.Is(err, want) || errors.Is(err, store.ErrUnavailable) != errors.Is(want, store.ErrUnavailable) {
			t.Errorf("SQLSTATE %s: got %v, want %v", code, err, want)
		}
	}
}
