//go:build unix

package mysqlstore_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/judge"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/mysqlstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

const rigTTL = 3 * time.Second

// rig is an election whose members each have a handle of their own. At the end of the test it checks that no two terms have
// overlapped, and that the tokens have risen.
type rig struct {
	t       *testing.T
	members sync.WaitGroup
	resign  chan struct{}

	mu    sync.Mutex
	terms []judge.Term
}

// newRig returns when each member has led.
func newRig(t *testing.T, urls ...string) *rig {
	r := &rig{t: t, resign: make(chan struct{})}
	t.Cleanup(func() {
		r.members.Wait()
		for _, err := range judge.Check(r.terms) {
			t.Error(err)
		}
	})
	for i, url := range urls {
		r.join(fmt.Sprint("member-", i), url)
	}
	for i := range urls { // tokens rise after a loss only for members that have seen the store
		r.handTo(fmt.Sprint("member-", i))
	}
	return r
}

func (r *rig) join(id, url string) {
	ctx := r.t.Context()
	r.members.Go(func() {
		err := store.Await(ctx, func(ctx context.Context) error {
			st, err := storeurl.Open(ctx, url, mysqlstore.Driver())
			if err != nil {
				return err
			}
			defer st.Close()
			m, err := tenure.Join(ctx, st, tenure.Options{ID: id, TTL: rigTTL})
			if err != nil {
				return err
			}
			defer m.Close()
			return m.Lead(ctx, "job", func(ctx context.Context, term tenure.Term) error { r.work(ctx, id, term); return nil }, tenure.LeadOptions{Requeue: true})
		}, func(err error) { r.t.Logf("%s: %v", id, err) })
		if ctx.Err() == nil {
			r.t.Errorf("%s has given up: %v", id, err)
		}
	})
}

// work records for how long a term is held.
func (r *rig) work(ctx context.Context, id string, term tenure.Term) {
	for i, now := -1, time.Now(); term.Held(); now = time.Now() {
		r.mu.Lock()
		if i < 0 {
			i, r.terms = len(r.terms), append(r.terms, judge.Term{Member: id, Token: uint64(term.Token()), First: now})
		}
		r.terms[i].Last = now
		r.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-r.resign:
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// last returns the latest term.
func (r *rig) last() judge.Term {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.terms) == 0 {
		return judge.Term{}
	}
	return r.terms[len(r.terms)-1]
}

// handOver ends a term and waits for the next one, n times.
func (r *rig) handOver(n int) {
	r.t.Helper()
	for range n {
		select {
		case r.resign <- struct{}{}:
		case <-time.After(testenv.Patience):
			r.t.Fatal("nobody leads")
		}
		resigned := time.Now()
		testenv.Eventually(r.t, "a member leads again", func() bool { return r.last().Last.After(resigned) })
	}
}

// handTo hands over until a member leads.
func (r *rig) handTo(id string) {
	r.t.Helper()
	testenv.Eventually(r.t, id+" leads", func() bool {
		r.handOver(1)
		return r.last().Member == id
	})
}

func TestElectionsGoOnAfterAFailoverThatLosesCommits(t *testing.T) {
	t.Parallel()
	s := storeenv.Replicated(t, storeenv.MySQLAsync)
	r := newRig(t, s.URL, s.URL, s.URL)
	r.handOver(2)
	s.Replicas.Detach()
	r.handOver(4)
	s.Replicas.FailOver()
	r.handOver(4)
}

// The replica shows a free seat, and the only member that knows better cannot reach it.
func TestANewMemberWaitsForTheLeaderOfALostCommit(t *testing.T) {
	t.Parallel()
	s := storeenv.Replicated(t, storeenv.MySQLAsync)
	testenv.Check(t, rigLead(t, s.URL))
	s.Replicas.Detach()
	r := newRig(t, s.Replicas.PrimaryURL)
	r.handOver(3)
	s.Replicas.FailOver()
	r.join("new", s.URL)
	testenv.Eventually(t, "the new member leads", func() bool { return r.last().Member == "new" })
}

func TestMembersLeaveADemotedWriter(t *testing.T) {
	t.Parallel()
	s := storeenv.Replicated(t, storeenv.MySQLAsync)
	r := newRig(t, s.URL, s.URL)
	r.handOver(2)
	s.Replicas.SwitchOver()
	r.handTo("member-0")
	r.handTo("member-1")
}

// A watcher sends no write that the old primary could refuse.
func TestAReaderLeavesADemotedWriter(t *testing.T) {
	t.Parallel()
	s := storeenv.Replicated(t, storeenv.MySQLAsync)
	writer := rigOpen(t, s.URL, storeurl.Options{})
	rigPut(t, writer, "before")
	reader := rigOpen(t, s.URL, storeurl.Options{ReadOnly: true})
	rigGet(t, reader)
	s.Replicas.SwitchOver()
	rigPut(t, writer, "after")
	testenv.Eventually(t, "the reader sees the new primary", func() bool { return rigGet(t, reader) == "after" })
}

func TestTokensRiseAfterARestore(t *testing.T) {
	t.Parallel()
	s := storeenv.Own(t, storeenv.MySQL)
	r := newRig(t, s.URL, s.URL)
	r.handOver(2)
	restore := s.Backup()
	r.handOver(4)
	restore()
	r.handOver(3)
	s.Empty()
	r.handOver(3)
}

func TestAReaderShowsARestoredStore(t *testing.T) {
	t.Parallel()
	server := mysqltest.New(t)
	writer := rigOpen(t, server.URL(), storeurl.Options{})
	rigPut(t, writer, "kept")
	table := server.Must(t, "SHOW TABLES")
	server.Must(t, "CREATE TABLE dump LIKE "+table, "INSERT INTO dump SELECT * FROM "+table)
	rigPut(t, writer, "lost")
	testenv.Check(t, writer.Close())
	reader := rigOpen(t, server.URL(), storeurl.Options{ReadOnly: true})
	rigGet(t, reader)
	server.Must(t, "RENAME TABLE "+table+" TO lost, dump TO "+table)
	if got := rigGet(t, reader); got != "kept" {
		t.Errorf("the reader shows %q after the restore; want kept", got)
	}
}

// A dump comes back while the server runs, so no connection breaks.
func TestTokensRiseAfterADumpIsLoaded(t *testing.T) {
	t.Parallel()
	server := mysqltest.New(t)
	r := newRig(t, server.URL(), server.URL())
	r.handOver(2)
	table := server.Must(t, "SHOW TABLES")
	server.Must(t, "CREATE TABLE dump LIKE "+table, "INSERT INTO dump SELECT * FROM "+table)
	r.handOver(4)
	server.Must(t, "RENAME TABLE "+table+" TO lost, dump TO "+table)
	r.handOver(3)
	server.Must(t, "DROP TABLE "+table)
	r.handOver(3)
}

func TestAMemberAtAReplicaNeverLeads(t *testing.T) {
	t.Parallel()
	primary := mysqltest.New(t)
	replica := testenv.Own(t, primary.Replicate)
	// MariaDB lets an administrator write to a replica, and so does MySQL without super_read_only.
	urls := []string{replica.URL(), mysqltest.URL(mysqltest.Admin, replica.Addr())}
	for _, url := range urls {
		rigFails(t, url, nil, "read-only", "read_only")
	}
	rigLeads(t, primary.URL())
	testenv.Check(t, replica.CatchUp(t.Context(), primary))
	for _, url := range urls {
		rigFails(t, url, nil, "read-only", "read_only")
	}
}

// Neither server makes a replica read-only by default.
func TestAMemberAtAWritableReplicaNeverLeads(t *testing.T) {
	t.Parallel()
	primary := mysqltest.New(t)
	replica := testenv.Own(t, primary.Replicate)
	replica.Must(t, "SET GLOBAL read_only = 0")
	newRig(t, primary.URL())
	testenv.Check(t, replica.CatchUp(t.Context(), primary))
	rigFails(t, replica.URL(), nil, "is a replica")
}

func TestAProxyThatSendsReadsToAReplica(t *testing.T) {
	t.Parallel()
	primary := mysqltest.New(t)
	if !primary.IsMariaDB() {
		t.Skip("the test's proxy cannot log in to MySQL; this test runs on MariaDB")
	}
	replica := testenv.Own(t, primary.Replicate)
	rigLeads(t, primary.URL())
	testenv.Check(t, replica.Detach(t.Context(), primary))
	rigPut(t, rigOpen(t, primary.URL(), storeurl.Options{}), "new")

	t.Run("locking reads go to the primary", func(t *testing.T) {
		proxy := storeenv.SplitReads(t, primary, replica, func(statement string) bool {
			return strings.HasPrefix(statement, "SELECT") && !strings.HasSuffix(statement, "FOR UPDATE")
		})
		if got := rigGet(t, rigOpen(t, proxy.URL, storeurl.Options{})); got != "new" {
			t.Errorf("a read gives %q", got)
		}
		newRig(t, proxy.URL, proxy.URL)
	})
	t.Run("all reads go to the replica", func(t *testing.T) {
		proxy := storeenv.SplitReads(t, primary, replica, func(statement string) bool { return strings.Contains(statement, "SELECT") })
		rigFails(t, proxy.URL, nil, "proxy")
		if proxy.Hits() == 0 {
			t.Error("no statement has reached the replica")
		}
	})
}

func TestMembersAtAllServersOfGalera(t *testing.T) {
	t.Parallel()
	round.Only(t, "stores")
	servers := mysqltest.NewGalera(t, 3)
	writer, reader := rigOpen(t, servers[0].URL(), storeurl.Options{}), rigOpen(t, servers[1].URL(), storeurl.Options{})
	for i := range 200 {
		rigPut(t, writer, fmt.Sprint(i))
		if got := rigGet(t, reader); got != fmt.Sprint(i) {
			t.Fatalf("another server gives %q after the write of %d", got, i)
		}
	}
	t.Run("behind a balancer", func(t *testing.T) {
		url := storeenv.BalanceMySQL(t, nil, servers...).URL + "?name=balanced"
		newRig(t, url, url, url).handOver(10)
	})
	r := newRig(t, servers[0].URL(), servers[1].URL(), servers[2].URL())
	r.handOver(30)
	r.handTo("member-0")
	servers[0].Must(t, "SET GLOBAL wsrep_provider_options = 'gmcast.isolate=1'")
	r.handTo("member-1")
	servers[0].Must(t, "SET GLOBAL wsrep_provider_options = 'gmcast.isolate=0'")
	r.handTo("member-0")
}

func TestElectionsGoOnWhenAServerOfGaleraDies(t *testing.T) {
	t.Parallel()
	round.Only(t, "stores")
	s := storeenv.Replicated(t, storeenv.MySQLGalera)
	r := newRig(t, s.URL, s.URL)
	r.handOver(2)
	s.Replicas.FailOver()
	r.handOver(4)
}
