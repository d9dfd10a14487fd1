//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// A stall keeps the server waiting for its client in the middle of a statement, for as long as pause lasts.
type stall func(ctx context.Context, tx pgx.Tx, pause func()) error

func inResult(ctx context.Context, tx pgx.Tx, pause func()) error {
	rows, err := tx.Query(ctx, "SELECT repeat('x', 10000) FROM generate_series(1, 10000)")
	if err != nil {
		return err
	}
	rows.Next()
	pause()
	rows.Close()
	return rows.Err()
}

func inCopy(ctx context.Context, tx pgx.Tx, pause func()) error {
	_, err := tx.CopyFrom(ctx, pgx.Identifier{"accounts"}, []string{"id"}, pgx.CopyFromFunc(func() ([]any, error) {
		pause()
		return nil, nil
	}))
	return err
}

// stuck is a transaction that has changed an account, and stalls.
type stuck struct {
	pid    int
	resume func() error // returns the result of the transaction
}

const accountsSQL = "CREATE TABLE accounts (id int, owner text); INSERT INTO accounts SELECT generate_series(0, 9), 'nobody'; GRANT ALL ON accounts TO PUBLIC"

// getStuck returns when a transaction stalls. run runs a function in a fenced transaction.
func getStuck(t *testing.T, account int, how stall, run func(func(pgx.Tx) error) error) (s stuck) {
	t.Helper()
	ctx, stalled, resumed, result := t.Context(), make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		result <- run(func(tx pgx.Tx) error {
			if err := tx.QueryRow(ctx, "UPDATE accounts SET owner = 'old' WHERE id = $1 RETURNING pg_backend_pid()", account).Scan(&s.pid); err != nil {
				return err
			}
			return how(ctx, tx, func() { close(stalled); <-resumed })
		})
	}()
	select {
	case <-stalled:
	case err := <-result:
		t.Fatalf("the transaction has ended: %v", err)
	}
	s.resume = sync.OnceValue(func() error { close(resumed); return <-result })
	t.Cleanup(func() { _ = s.resume() })
	return s
}

// fenced runs transactions whose limit is too long to help.
func fenced(t *testing.T, st *Store, pool *pgxpool.Pool, fence fencer, guard tenure.Guard) func(func(pgx.Tx) error) error {
	return func(fn func(pgx.Tx) error) error {
		return pgx.BeginFunc(t.Context(), pool, func(tx pgx.Tx) error {
			if err := fence(st, t.Context(), tx, guard.Cond(), time.Now().Add(time.Hour)); err != nil {
				return err
			}
			return fn(tx)
		})
	}
}

// mortal returns a store that reaches its server through a proxy. A cut stops its renewals, as a freeze would.
func mortal(t *testing.T, address string) (*Store, *testenv.Proxy) {
	t.Helper()
	conf, err := pgx.ParseConfig(address)
	testenv.Check(t, err)
	addr := testenv.Address(int(conf.Port))
	proxy := testenv.ProxyTo(t, addr)
	return open(t, strings.Replace(address, addr, proxy.Addr, 1), Options{}), proxy
}

func join(t testing.TB, st store.Store, opts tenure.Options) *tenure.Member {
	t.Helper()
	m, err := tenure.Join(t.Context(), st, opts)
	testenv.Check(t, err)
	t.Cleanup(func() { _ = m.Close() }) // its terms may have ended in any way
	return m
}

// hasten gives the leases of an hour a TTL of a second. With that TTL from the start, a busy machine could end a term too early.
const hasten = "UPDATE tenure.leases SET ttl = 1e9 WHERE ttl = 3600e9"

func TestALeaderThatStallsInAStatementIsReplaced(t *testing.T) {
	t.Parallel()
	direct := func(t *testing.T) string { return newDatabase(t) }
	ordinaryUser := func(t *testing.T) string {
		address := newDatabase(t)
		role, its := newRole(t, address)
		administer(t, address, Schema(DefaultSchema)+grantsFor(role)+"GRANT CREATE ON SCHEMA public TO "+role)
		return its
	}
	for name, c := range map[string]struct {
		database func(*testing.T) string
		fence    fencer
		opts     Options
	}{
		"direct":                    {direct, (*Store).Fence, Options{}},
		"behind a pooler":           {pooled, (*Store).Fence, Options{}},
		"serializable":              {serializable, (*Store).Fence, Options{}},
		"function":                  {pooled, calledFence, Options{}},
		"ordinary user":             {ordinaryUser, (*Store).Fence, Options{}},
		"no gates":                  {ordinaryUser, ungatedFence, Options{OneConnection: true}},
		"no gates, behind a pooler": {pooled, ungatedFence, Options{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			address := c.database(t)
			administer(t, address, accountsSQL)
			old, proxy := mortal(t, address)
			st, pool := open(t, address, Options{}), userPool(t, address)
			bystander := getStuck(t, 9, inCopy, fenced(t, st, pool, c.fence, campaign(t, st, "bystander", "y").Guard()))
			l, err := join(t, old, tenure.Options{TTL: time.Hour}).Campaign(ctx, "x", tenure.CampaignOptions{})
			testenv.Check(t, err)
			run := fenced(t, old, pool, c.fence, l.Guard())
			dead := []stuck{getStuck(t, 1, inCopy, run), getStuck(t, 2, inResult, run), getStuck(t, 3, inCopy, run)}
			proxy.Cut()
			defer proxy.Heal()

			administer(t, address, hasten)
			st = open(t, address, c.opts)
			next, err := join(t, st, tenure.Options{TTL: time.Minute}).Campaign(ctx, "x", tenure.CampaignOptions{})
			testenv.Check(t, err)
			testenv.Check(t, bystander.resume())
			testenv.Check(t, st.Tx(ctx, pool, next, func(tx pgx.Tx) error {
				_, err := tx.Exec(ctx, "UPDATE accounts SET owner = 'next' WHERE id IN (1, 2)")
				return err
			}))
			for i, s := range dead {
				if s.resume() == nil {
					t.Errorf("transaction %d of the old leader has committed", i)
				}
			}
			var owners string
			testenv.Check(t, pool.QueryRow(ctx, "SELECT string_agg(owner, ' ' ORDER BY id) FROM accounts WHERE id IN (1, 2, 3, 9)").Scan(&owners))
			if owners != "next next nobody old" {
				t.Errorf("the owners are %q", owners)
			}
		})
	}
}

// holdShard runs a group with one shard until the test ends, and returns its terms.
func holdShard(t *testing.T, m *tenure.Member) <-chan *shard.Term {
	terms := make(chan *shard.Term, 16)
	var running sync.WaitGroup
	running.Go(func() {
		_ = shard.Run(t.Context(), m, "x", shard.Options{Count: 1}, func(ctx context.Context, term *shard.Term) error { // ends with the test
			terms <- term
			<-ctx.Done()
			return nil
		})
	})
	t.Cleanup(running.Wait)
	return terms
}

// The standby's user may not terminate the leader's backend, until the test has followed the warning.
func TestAMemberThatMayNotTerminateNamesTheBackend(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"election", "shard"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			address := newDatabase(t)
			first, firstURL := newRole(t, address)
			second, secondURL := newRole(t, address)
			administer(t, address, Schema(DefaultSchema)+accountsSQL+";"+grantsFor(first)+grantsFor(second))
			old, proxy := mortal(t, firstURL)
			pool := userPool(t, firstURL)
			lead := func(m *tenure.Member) (guard func() tenure.Guard) {
				if kind == "shard" {
					terms := holdShard(t, m)
					return func() tenure.Guard { return (<-terms).Guard() }
				}
				guards := make(chan tenure.Guard, 1)
				go func() {
					defer close(guards)
					if l, err := m.Campaign(t.Context(), "x", tenure.CampaignOptions{}); err == nil {
						guards <- l.Guard()
					}
				}()
				return func() tenure.Guard { return <-guards }
			}
			guard := lead(join(t, store.Sub(old, "sub/"), tenure.Options{TTL: time.Hour}))()
			dead := getStuck(t, 1, inCopy, fenced(t, old, pool, (*Store).Fence, guard))
			proxy.Cut()
			defer proxy.Heal()

			administer(t, address, hasten)
			var log testenv.Output
			st := open(t, secondURL, Options{})
			standby := join(t, store.Sub(st, "sub/"), tenure.Options{TTL: time.Minute, Logger: slog.New(slog.NewTextHandler(&log, nil))})
			unrelated := join(t, st, tenure.Options{TTL: time.Minute})
			_, err := unrelated.Campaign(t.Context(), "y", tenure.CampaignOptions{})
			testenv.Check(t, err)
			elected, backend := lead(standby), fmt.Sprintf("backend %d of user", dead.pid)
			testenv.Eventually(t, "the log and the health name the backend", func() bool {
				return strings.Contains(log.String(), backend) && strings.Contains(fmt.Sprint(standby.Healthy()), backend)
			})
			testenv.Check(t, unrelated.Healthy())

			_, remedy, _ := strings.Cut(st.Warning(), "administrator to run: ")
			if !strings.Contains(st.Warning(), first) || remedy == "" {
				t.Fatalf("the warning is %q", st.Warning())
			}
			administer(t, address, remedy)
			if next := elected(); next.Token <= guard.Token || dead.resume() == nil {
				t.Errorf("the tokens are %d and %d, and the old transaction ends with %v", guard.Token, next.Token, dead.resume())
			}
			testenv.Eventually(t, "the member is healthy", func() bool { return standby.Healthy() == nil })
			if warning := open(t, secondURL, Options{}).Warning(); strings.Contains(warning, first) {
				t.Errorf("with the right, the warning is %q", warning)
			}
		})
	}
}

func TestRevokedRightsAreNamedAndFencesStillWork(t *testing.T) {
	t.Parallel()
	address := newDatabase(t)
	role, its := newRole(t, address)
	administer(t, address, "CREATE SCHEMA tenure AUTHORIZATION "+role+`; REVOKE SELECT ON pg_locks FROM PUBLIC;
		REVOKE EXECUTE ON FUNCTION pg_terminate_backend, pg_advisory_xact_lock_shared(bigint) FROM PUBLIC`)
	st := open(t, its, Options{})
	testenv.Check(t, st.Tx(t.Context(), userPool(t, its), campaign(t, st, "a", "x"), func(pgx.Tx) error { return nil }))
	_, remedy, _ := strings.Cut(st.Warning(), "administrator to run: ")
	if strings.Count(remedy, "GRANT") != 3 {
		t.Fatalf("the warning is %q", st.Warning())
	}
	administer(t, address, remedy)
	if warning := open(t, its, Options{}).Warning(); warning != "" {
		t.Errorf("with the rights, the warning is %q", warning)
	}
}

// The leader's process lives and renews its lease. Its transaction is safe for as long as its term lasts.
func TestAStalledTransactionEndsOnlyAfterItsTerm(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	address := newDatabase(t)
	administer(t, address, accountsSQL)
	st, pool := open(t, address, Options{}), userPool(t, address)
	testenv.Check(t, pool.Ping(ctx)) // the login must not use up the term
	const ttl = 5 * time.Second
	l, err := join(t, st, tenure.Options{TTL: ttl}).Campaign(ctx, "x", tenure.CampaignOptions{})
	testenv.Check(t, err)
	stalled := getStuck(t, 1, inCopy, func(fn func(pgx.Tx) error) error { return st.Tx(ctx, pool, l, fn) })

	limited, stop := context.WithTimeout(ctx, ttl+time.Second)
	defer stop()
	err = tenure.NewView(st, "x").Depose(limited, 0, tenure.Reason{})
	named := errors.Is(err, store.ErrUnavailable) && strings.Contains(err.Error(), fmt.Sprintf("pg_terminate_backend(%d)", stalled.pid))
	if err == nil || !named && l.Held() { // a busy machine can end the term
		t.Errorf("Depose returns %v", err)
	}
	_ = l.Resign(ctx) // the next line shows the result
	_, err = join(t, open(t, address, Options{}), tenure.Options{TTL: time.Minute}).Campaign(ctx, "x", tenure.CampaignOptions{})
	testenv.Check(t, err)
	if stalled.resume() == nil {
		t.Error("the transaction has committed")
	}
}

func TestARevocationTerminatesAStalledTransactionOnlyAfterTheMarkOfADeputy(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	address := newDatabase(t)
	administer(t, address, accountsSQL)
	st, other, pool := open(t, address, Options{}), open(t, address, Options{}), userPool(t, address)
	l, err := join(t, st, tenure.Options{TTL: time.Hour}).Campaign(ctx, "x", tenure.CampaignOptions{})
	testenv.Check(t, err)
	stalled := getStuck(t, 1, inCopy, func(fn func(pgx.Tx) error) error { return st.Tx(ctx, pool, l, fn) })
	var lease store.LeaseID
	testenv.Check(t, pool.QueryRow(ctx, "SELECT id FROM tenure.leases").Scan((*int64)(&lease)))

	limited, stop := context.WithTimeout(ctx, time.Second)
	defer stop()
	if other.Revoke(limited, lease) == nil {
		t.Fatal("the lease has ended without a mark")
	}
	_, err = other.Commit(ctx, store.Tx{Then: []store.Op{store.Put("app/"+keyspace.EndedKey(keyspace.SessionID(lease)), nil, lease)}})
	testenv.Check(t, err)
	if err := other.Revoke(ctx, lease); !errors.Is(err, store.ErrLeaseNotFound) { // the first request may have taken effect late
		testenv.Check(t, err)
	}
	if stalled.resume() == nil {
		t.Error("the transaction has committed")
	}
}

func TestOnlyTheFenceOfAnExpiredLeaseIsTerminated(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lock    string
		renewed bool
	}{
		"the lease was renewed":         {"SHARE", true},
		"an administrator locks a seat": {"UPDATE", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, address := t.Context(), newDatabase(t)
			st, pool := open(t, address, Options{}), userPool(t, address)
			lease, err := st.Grant(ctx, time.Hour)
			testenv.Check(t, err)
			_, err = st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("seat", nil, lease.ID)}})
			testenv.Check(t, err)
			expired := target{lease: lease.ID}
			testenv.Check(t, pool.QueryRow(ctx, "SELECT pulse FROM tenure.leases").Scan(&expired.pulse))
			testenv.Check(t, database{st}.locate(ctx, &expired))
			if c.renewed {
				_, err = st.Renew(ctx, lease.ID)
				testenv.Check(t, err)
			}
			var waiter sync.WaitGroup
			defer waiter.Wait()
			testenv.Check(t, pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
				if _, err := tx.Exec(ctx, "SELECT FROM tenure.entries WHERE key = 'seat' FOR "+c.lock); err != nil {
					return err
				}
				waiter.Go(func() { _, _ = pool.Exec(ctx, "SELECT FROM tenure.entries WHERE key = 'seat' FOR UPDATE") }) // only its wait matters
				w := &holderWatch{s: database{st}, target: expired}
				testenv.Eventually(t, "the holder is seen", func() bool {
					if w.look(ctx) {
						t.Fatal("the backend was terminated")
					}
					return len(w.holders) > 0
				})
				return nil
			}))
		})
	}
}

// From PostgreSQL 17 on, a longer limit of the server must not replace that of the fence.
func TestTheLimitHoldsBesideATransactionTimeout(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.NewRecent(t).URL("postgres")
	st := open(t, address, Options{})
	l := campaign(t, st, "a", "x")
	for own, limit := range map[string]time.Duration{"1h": time.Second, "1s": time.Hour} {
		for _, fence := range []fencer{(*Store).Fence, calledFence} {
			tx, err := userPool(t, address+"&application_name=limited&transaction_timeout="+own).Begin(ctx)
			testenv.Check(t, err)
			defer func() { _ = tx.Rollback(ctx) }()                         // the server has ended it
			_ = fence(st, ctx, tx, l.Guard().Cond(), time.Now().Add(limit)) // on a busy machine the limit can pass in here
		}
	}
	testenv.Eventually(t, "the server ends all transactions", func() bool {
		return exec1(t, address, "SELECT count(*)::text FROM pg_stat_activity WHERE application_name = 'limited' AND xact_start IS NOT NULL") == "0"
	})
}
