//go:build unix

package mysqlstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestPollIsQuickOnlyAfterAChangeOrOnDemand(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		seatWatches       int64
		poll, quiet, want time.Duration
	}{
		{1, 0, 0, 25 * ms}, {1, 0, time.Hour, 125 * ms}, {0, 0, 0, 250 * ms},
		{1, 25 * ms, time.Hour, 25 * ms}, {0, 25 * ms, 0, 250 * ms},
		{1, time.Second, 0, time.Second}, {0, time.Second, 0, time.Second},
	} {
		r := registers{opts: Options{poll: c.poll}}
		r.seatWatches.Store(c.seatWatches)
		if got := r.pollInterval(c.quiet); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

// A busy machine can only lower the count.
func TestAnIdleHandleSendsFewPolls(t *testing.T) {
	t.Parallel()
	for params, most := range map[string]int64{"": 16, "&poll=400ms": 2} {
		var sent atomic.Int64
		proxy := storeenv.BalanceMySQL(t, func(_ int, statement string) string {
			if strings.Contains(statement, literal("absent")) {
				sent.Add(1)
			}
			return statement
		}, server(t))
		r := opened(t, proxy.URL+"?name="+rand.Text()+params).registers
		r.seatWatches.Add(1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		err := r.Changed(ctx, "absent", "")
		cancel()
		if n := sent.Load(); n > most || err == nil {
			t.Errorf("with %q: %d polls in a second, %v; want at most %d", params, n, err, most)
		}
	}
}

func TestAnExhaustedQuotaIsNamedWithItsRemedy(t *testing.T) {
	t.Parallel()
	for quota, remedy := range map[string]string{"queries": "poll=", "updates": "TTL", "connections": "fewer processes"} {
		name, url := isolated(t, "")
		st := opened(t, url)
		server(t).Must(t, "ALTER USER "+name+" WITH MAX_"+strings.ToUpper(quota)+"_PER_HOUR 3")
		var err error
		grant := func() error {
			st.registers.pool.retire(st.registers.pool.generation()) // limits apply to new connections
			_, err = st.Grant(t.Context(), time.Hour)
			return err
		}
		testenv.Eventually(t, "the quota is used up", func() bool { return errorNumber(grant()) == errUserLimit })
		wantError(t, err, store.ErrUnavailable, "hourly quota of "+quota)
		wantError(t, err, store.ErrUnavailable, remedy)
		if quota == "queries" {
			_, atStart := OpenURL(t.Context(), url)
			wantError(t, atStart, store.ErrUnavailable, "ALTER USER '"+name+"'@")
		}
		_, statement, _ := strings.Cut(err.Error(), "must run: ")
		server(t).Must(t, statement)
		testenv.Check(t, grant())
	}
}

func TestBinaryLogHasOnlyTheRows(t *testing.T) {
	t.Parallel()
	srv := mysqltest.New(t)
	size := func() int {
		n, err := strconv.Atoi(strings.Fields(srv.Must(t, "SHOW BINARY LOGS"))[1])
		testenv.Check(t, err)
		return n
	}
	r, book := opened(t, srv.URL()).registers, bytes.Repeat([]byte{0, 0xff}, 10000)
	before := size()
	if opened(t, srv.URL()); size() != before {
		t.Errorf("a start has logged %d bytes", size()-before)
	}
	_, at, err := r.Load(t.Context(), regstore.Book)
	testenv.Check(t, err)
	at, err = r.Swap(t.Context(), regstore.Book, at, book)
	testenv.Check(t, err)
	before = size()
	for _, want := range []error{nil, regstore.ErrRefused} {
		if _, err := r.Swap(t.Context(), regstore.Book, at, book); !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	}
	if logged := size() - before; logged > 2*len(book)+2000 {
		t.Errorf("a swap of %d bytes and a refused one have logged %d", len(book), logged)
	}
}

func TestAProxyMayRefuseCompoundStatements(t *testing.T) {
	t.Parallel()
	proxy := storeenv.BalanceMySQL(t, func(_ int, statement string) string { return strings.TrimSuffix(statement, "END IF") }, server(t))
	st := opened(t, proxy.URL+"?name="+rand.Text())
	testenv.Check(t, errors.Join(put(t.Context(), st, "a"), put(t.Context(), st, "b")))
}

func TestAStartReadsTheBookOnce(t *testing.T) {
	t.Parallel()
	name := "?name=" + rand.Text()
	testenv.Check(t, put(t.Context(), opened(t, server(t).URL()+name), "k"))
	var reads atomic.Int64
	proxy := storeenv.BalanceMySQL(t, func(_ int, statement string) string {
		if strings.Contains(statement, literal(regstore.Book)) {
			reads.Add(1)
		}
		return statement
	}, server(t))
	st := opened(t, proxy.URL+name)
	if n := reads.Load(); n != 1 {
		t.Errorf("%d reads", n)
	}
	testenv.Check(t, put(t.Context(), opened(t, server(t).URL()+name), "later"))
	if l, err := st.List(t.Context(), store.Keys("k", "later")); err != nil || len(l.Entries) != 2 {
		t.Errorf("the first listing has %v, %v", l.Entries, err)
	}
}

// statementsOfAStart opens a store that has been used before, through a proxy that applies edit. It returns the statements after the login.
func statementsOfAStart(t *testing.T, edit func(statement string) string) (*Store, []string) {
	t.Helper()
	name := "?name=" + rand.Text()
	testenv.Check(t, put(t.Context(), opened(t, server(t).URL()+name), "k"))
	var sent testenv.Output
	proxy := storeenv.BalanceMySQL(t, func(_ int, statement string) string {
		_, _ = sent.Write([]byte(statement + "\x00"))
		return edit(statement)
	}, server(t))
	st := opened(t, proxy.URL+name)
	return st, strings.FieldsFunc(sent.String(), func(r rune) bool { return r == 0 })
}

func TestAStartSendsFiveStatements(t *testing.T) {
	t.Parallel()
	st, sent := statementsOfAStart(t, func(statement string) string { return statement })
	if len(sent) != 5 || st.registers.stampFor(regstore.Book) == "" {
		t.Errorf("the stamp is %q after these statements:\n%s", st.registers.stampFor(regstore.Book), strings.Join(sent, "\n"))
	}
}

func TestAStartAsksSeparatelyIfAProxyInterferes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		old, replacement string
		stamped          bool
	}{
		{" /*M!", " /*", true},                          // the proxy drops comments
		{"/*M! , wsrep", "/*M! , unknown", true},        // MariaDB was built without Galera
		{"CURRENT_USER(), (", "unsupported(), (", true}, // the proxy refuses the early read
		{"NOT LIKE", "UNSUPPORTED", false},              // the proxy refuses a write that checks the stamp
	} {
		st, _ := statementsOfAStart(t, func(statement string) string { return strings.Replace(statement, c.old, c.replacement, 1) })
		testenv.Check(t, st.registers.do(t.Context(), func(ctx context.Context, conn *conn) error {
			settings, err := conn.readSettings(ctx, "SESSION")
			if wait := settings["wsrep_sync_wait"]; conn.knowsGalera() && wait != "7" {
				t.Errorf("without %q: wsrep_sync_wait is %q", c.old, wait)
			}
			return err
		}))
		if stamp := st.registers.stampFor(regstore.Book); (stamp != "") != c.stamped {
			t.Errorf("without %q: the stamp is %q", c.old, stamp)
		}
		testenv.Check(t, put(t.Context(), st, "k"))
	}
}
