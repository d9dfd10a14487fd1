//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

func TestWhatIsWrongIsSaid(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	admin := strings.Replace(url, pgtest.User+":"+pgtest.Password, "%s", 1)
	exec1(t, url, "CREATE ROLE poor LOGIN PASSWORD 'pw'")
	for name, tt := range map[string]struct {
		url  string
		want error
		says string
	}{
		"a wrong password":    {fmt.Sprintf(admin, pgtest.User+":wr0ng"), store.ErrDenied, "check the user, the password"},
		"no such database":    {strings.Replace(url, "/test", "/none", 1), store.ErrInvalid, "create the database"},
		"no right to a table": {fmt.Sprintf(admin, "poor:pw"), store.ErrDenied, "tenure schema postgres"},
		"no server":           {"postgres://a:s3cret@127.0.0.1:1/x?connect_timeout=1", store.ErrUnavailable, "refused"},
		"no URL":              {"postgres://a:s3cret@127.0.0.1:x/x", store.ErrInvalid, "invalid port"},
		"an unknown mode":     {"postgres://a:s3cret@127.0.0.1/x?sslmode=some", store.ErrInvalid, "sslmode"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			st, err := Open(ctx, tt.url, Options{})
			if err == nil {
				_ = st.Close()
			}
			if !errors.Is(err, tt.want) || !strings.Contains(fmt.Sprint(err), tt.says) {
				t.Errorf("got %v, want %v with %q", err, tt.want, tt.says)
			}
			for _, secret := range []string{"wr0ng", "s3cret", ":pw"} {
				if strings.Contains(fmt.Sprint(err), secret) {
					t.Errorf("a password is in %q", err)
				}
			}
		})
	}
}

func TestARefusedLoginNamesAMissingHome(t *testing.T) {
	url := strings.Replace(newDatabase(t), ":"+pgtest.Password+"@", "@", 1)
	t.Setenv("HOME", "")
	if _, err := Open(t.Context(), url, Options{}); !errors.Is(err, store.ErrDenied) || !strings.Contains(err.Error(), "HOME is not set") {
		t.Errorf("got %v", err)
	}
	// An older pgx takes the home folder from the account, and names the file.
	if _, err := dsn.Parse("service=absent"); !regexp.MustCompile(`set HOME|pg_service.conf|absent`).MatchString(fmt.Sprint(err)) {
		t.Errorf("a service: got %v", err)
	}
}

// An administrator makes the tables. Members need the rights that Schema names, and no more.
func TestTablesMadeByAnAdministrator(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(context.Background()) }()
	const schema = `Jobs "of" Ann's`
	name := pgx.Identifier{schema}.Sanitize()
	for _, sql := range []string{
		"CREATE ROLE ann LOGIN PASSWORD 'pw'", Schema(schema), "GRANT USAGE ON SCHEMA " + name + " TO ann",
		"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA " + name + " TO ann",
	} {
		if _, err := conn.Exec(t.Context(), sql, pgx.QueryExecModeSimpleProtocol); err != nil {
			t.Fatalf("%.60s: %v", sql, err)
		}
	}
	st := open(t, strings.Replace(url, pgtest.User+":"+pgtest.Password, "ann:pw", 1), Options{Schema: schema})
	other := open(t, url, Options{})
	l := campaign(t, st, "a", "x")
	if _, err := l.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}); err != nil {
		t.Error(err)
	}
	campaign(t, other, "a", "x") // a schema is a store of its own
	reader := open(t, url, Options{Schema: schema, ReadOnly: true})
	leader, ok, err := tenure.NewView(reader, "x").Read(t.Context())
	if err != nil || !ok || leader.Member != "a" {
		t.Errorf("the leader is %+v, %v, %v", leader, ok, err)
	}
}

func TestTheNameOfASchemaStaysText(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	admin := open(t, url, Options{}).pool.Raw()
	for _, schema := range []string{"a$$b", "$$_$", `my "tenure"`, "two\nlines\rmore", `back\slash'`} {
		if _, err := admin.Exec(t.Context(), Schema(schema)+Rights(schema), pgx.QueryExecModeSimpleProtocol); err != nil {
			t.Errorf("schema %q: %v", schema, err)
			continue
		}
		campaign(t, open(t, url, Options{Schema: schema}), "a", "x")
	}
}

func TestAStandbyIsOnlyForReaders(t *testing.T) {
	t.Parallel()
	primary, standby, _ := pair(t)
	campaign(t, open(t, primary.URL("postgres"), Options{}), "a", "x")
	replayed(t, primary, standby)
	if _, err := Open(t.Context(), standby.URL("postgres"), Options{}); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "standby") {
		t.Errorf("Open returned %v, want an error that names the standby", err)
	}
	reader := open(t, standby.URL("postgres"), Options{ReadOnly: true})
	if leader, ok, err := tenure.NewView(reader, "x").Read(t.Context()); err != nil || !ok || leader.Member != "a" {
		t.Errorf("the leader is %+v, %v, %v", leader, ok, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for ch, err := range reader.Watch(ctx, "later", 0) {
		if err != nil {
			t.Fatal(err)
		}
		if len(ch.Events) > 0 {
			break
		}
		put := store.Tx{Then: []store.Op{store.Put("later", nil, store.NoLease)}}
		if _, err := open(t, primary.URL("postgres"), Options{}).Commit(ctx, put); err != nil {
			t.Fatal(err)
		}
	}
}

// The guard of "tenure run" makes no call for days, and then must not have to log in first.
func TestAnIdleStoreStaysConnected(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t)+"&pool_health_check_period=50ms", Options{})
	st.pool.Raw().Reset() // as when connections reach their age limit
	testenv.Eventually(t, "a new connection", func() bool { return st.pool.Raw().Stat().IdleConns() > 0 })
}

func TestOpenLogsInOnce(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	var n int32
	testenv.Eventually(t, "the end of all logins", func() bool {
		stat := st.pool.Raw().Stat()
		n = stat.TotalConns()
		return stat.ConstructingConns() == 0
	})
	if n != 1 {
		t.Errorf("the pool has %d connections, want 1", n)
	}
}
