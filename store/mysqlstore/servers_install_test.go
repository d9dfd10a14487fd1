//go:build unix

package mysqlstore_test

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/mysqlstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

// rigOpen opens a URL until the test ends.
func rigOpen(t *testing.T, url string, opts storeurl.Options) store.Store {
	t.Helper()
	st, _, err := opts.Open(t.Context(), url, mysqlstore.Driver())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	return st
}

// rigAwait repeats a call while the store is unavailable.
func rigAwait(t *testing.T, try func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	var last error
	if err := store.Await(ctx, try, func(err error) { last = err }); err != nil {
		t.Fatal(errors.Join(err, last))
	}
}

func rigPut(t *testing.T, st store.Store, value string) {
	t.Helper()
	rigAwait(t, func(ctx context.Context) error {
		_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("key", []byte(value), store.NoLease)}})
		return err
	})
}

func rigGet(t *testing.T, st store.Store) (value string) {
	t.Helper()
	rigAwait(t, func(ctx context.Context) error {
		listing, err := st.List(ctx, store.Keys("key"))
		for _, entry := range listing.Entries {
			value = string(entry.Value)
		}
		return err
	})
	return value
}

// rigLead opens a URL, leads for a moment and closes the store. It does not wait out a first error.
func rigLead(t *testing.T, url string) error {
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	st, err := storeurl.Open(ctx, url, mysqlstore.Driver())
	if err != nil {
		return err
	}
	defer st.Close()
	if _, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("first", nil, store.NoLease)}}); err != nil {
		return err
	}
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: rigTTL})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "job", func(context.Context, tenure.Term) error { return nil }, tenure.LeadOptions{})
}

func rigLeads(t *testing.T, url string) {
	t.Helper()
	if err := rigLead(t, url); err != nil {
		t.Errorf("%s: %v", url, err)
	}
}

// rigFails checks that a member gets an error with one of some words, and of a kind if that is not nil.
func rigFails(t *testing.T, url string, kind error, words ...string) string {
	t.Helper()
	err := rigLead(t, url)
	text := fmt.Sprint(err)
	t.Log(text)
	if err == nil || kind != nil && !errors.Is(err, kind) || strings.Contains(text, mysqltest.Password) ||
		!slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) }) {
		t.Errorf("%s: %v; want an error (%v) with one of %q, and without the password", url, err, kind, words)
	}
	return text
}

func TestSettingsOfTheServerChangeNothing(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	server := mysqltest.New(t)
	settings := []string{
		"autocommit = 0", "sql_mode = ''", "sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'", "sql_mode = 'TRADITIONAL,PAD_CHAR_TO_FULL_LENGTH'",
		"sql_safe_updates = 1", "sql_select_limit = 0", "completion_type = CHAIN", "default_storage_engine = MyISAM", "max_prepared_stmt_count = 0",
		"binlog_format = ROW", "init_connect = 'SET NAMES gbk'", "init_connect = 'SET autocommit = 0'", "max_allowed_packet = 1048576",
		"init_connect = 'SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE'", "init_connect = 'SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED'",
	}
	if server.IsMariaDB() {
		settings = append(settings, "sql_mode = 'ORACLE'", "sql_mode = 'EMPTY_STRING_IS_NULL,SIMULTANEOUS_ASSIGNMENT'")
	} else {
		settings = append(settings, "sql_require_primary_key = 1")
	}
	var bytes strings.Builder
	for c := range 256 {
		bytes.Write([]byte{0xbf, byte(c)})
	}
	for i, setting := range settings {
		t.Run(setting, func(t *testing.T) {
			testenv.Representative(t, i < 3)
			server.Must(t, "DROP DATABASE app", "CREATE DATABASE app", "SET GLOBAL "+setting)
			variable := strings.Fields(setting)[0]
			defer server.Must(t, "SET GLOBAL "+variable+" = DEFAULT")
			writer, reader := rigOpen(t, server.URL(), storeurl.Options{}), rigOpen(t, server.URL(), storeurl.Options{})
			for _, value := range []string{"first", bytes.String(), `'\`} {
				rigPut(t, writer, value)
				if got := rigGet(t, reader); got != value {
					t.Errorf("another member reads %q, want %q", got, value)
				}
			}
			rigLeads(t, server.URL())
		})
	}
}

func TestReplicasThatWouldMissWritesAreRefused(t *testing.T) {
	t.Parallel()
	rigFails(t, mysqltest.New(t, "--binlog-format=STATEMENT").URL(), store.ErrUnsupported, "ROW")
}

func TestAConnectionThatTheServerHasClosedCostsNoRequest(t *testing.T) {
	t.Parallel()
	server := mysqltest.New(t)
	server.Must(t, "SET GLOBAL init_connect = 'SET wait_timeout = 1'") // root is exempt, so a stall cannot end its session
	st := rigOpen(t, server.URL(), storeurl.Options{})
	for _, idle := range []func(){
		func() { server.Must(t, "DO SLEEP(1.5)") },
		func() {
			testenv.Check(t, server.Disconnect(t.Context(), mysqltest.User))
			testenv.Eventually(t, "the server has closed the connections", func() bool {
				return server.Must(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'app'") == "0"
			})
		},
	} {
		idle()
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("key", nil, store.NoLease)}})
		testenv.Check(t, err)
	}
}

// The administrator runs each GRANT that an error names, and nothing else.
func TestTheGrantInAnErrorIsEnough(t *testing.T) {
	t.Parallel()
	server := mysqltest.New(t)
	for i, rights := range []string{
		"USAGE ON app.*", "SELECT ON app.*", "USAGE ON app.*", "SELECT ON app.*", "SELECT, INSERT ON app.*", "SELECT, INSERT, DELETE ON app.*",
		"INSERT, UPDATE, DELETE ON app.tenure_registers",
	} {
		user := fmt.Sprint("user", i)
		if i < 2 { // the others find the table
			server.Must(t, "DROP DATABASE app", "CREATE DATABASE app")
		}
		server.Must(t, fmt.Sprintf("CREATE USER %s IDENTIFIED BY '%s'", user, mysqltest.Password), "GRANT "+rights+" TO "+user)
		url := mysqltest.URL(user, server.Addr())
		grant := regexp.MustCompile("GRANT .*? TO [^ ;,)]+").FindString(rigFails(t, url, store.ErrDenied, "GRANT"))
		server.Must(t, grant)
		rigLeads(t, url)
	}
	server.Must(t, "CREATE USER reader IDENTIFIED BY '"+mysqltest.Password+"'", "GRANT SELECT ON app.* TO reader")
	rigPut(t, rigOpen(t, server.URL(), storeurl.Options{}), "value")
	if got := rigGet(t, rigOpen(t, mysqltest.URL("reader", server.Addr()), storeurl.Options{ReadOnly: true})); got != "value" {
		t.Errorf("an account with SELECT reads %q", got)
	}
}

func TestRefusedLoginsNameTheirCause(t *testing.T) {
	t.Parallel()
	server := mysqltest.New(t)
	for user, clause := range map[string]string{"locked": "ACCOUNT LOCK", "expired": "PASSWORD EXPIRE", "busy": "WITH MAX_USER_CONNECTIONS 2"} {
		server.Must(t, fmt.Sprintf("CREATE USER %s IDENTIFIED BY '%s' %s", user, mysqltest.Password, clause), "GRANT ALL ON app.* TO "+user)
	}
	rigFails(t, mysqltest.URL("nobody", server.Addr()), store.ErrDenied, "password")
	rigFails(t, mysqltest.URL("locked", server.Addr()), store.ErrDenied, "locked")
	rigFails(t, mysqltest.URL("expired", server.Addr()), store.ErrDenied, "expired", "SET PASSWORD")
	rigFails(t, mysqltest.URL(mysqltest.Admin, server.Addr())+"typo", nil, "CREATE DATABASE")
	rigLeads(t, mysqltest.URL("busy", server.Addr()))
}

func TestAServerThatRequiresTLS(t *testing.T) {
	t.Parallel()
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	others, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	server := mysqltest.New(t, mysqltest.TLSArgs(certs)...)
	server.Must(t, "CREATE USER certified IDENTIFIED BY '"+mysqltest.Password+"' REQUIRE X509", "GRANT ALL ON app.* TO certified")
	trusting := "?ssl-mode=VERIFY_IDENTITY&ssl-ca=" + url.QueryEscape(certs.CA)
	for _, params := range []string{"", "?ssl-mode=REQUIRED", "?tls=skip-verify", trusting} {
		rigLeads(t, server.URL()+params)
	}
	rigFails(t, server.URL()+"?ssl-mode=DISABLED", store.ErrDenied, "TLS", "ssl-mode")
	rigFails(t, server.URL()+"?tls=true", store.ErrInvalid, "cacert")
	rigFails(t, server.URL()+"?ssl-ca="+url.QueryEscape(others.CA), store.ErrInvalid, "cacert")
	certified := mysqltest.URL("certified", server.Addr()) + trusting
	rigFails(t, certified, store.ErrDenied, "denied")
	rigLeads(t, certified+"&ssl-cert="+url.QueryEscape(certs.Client)+"&ssl-key="+url.QueryEscape(certs.ClientKey))
}
