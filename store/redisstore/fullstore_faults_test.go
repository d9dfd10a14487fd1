//go:build unix

package redisstore

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

func clientOf(t *testing.T, s *redistest.Server) *redis.Client {
	t.Helper()
	client := redis.NewClient(&redis.Options{Addr: s.Addr(), ReadTimeout: testenv.Patience})
	testenv.CloseAtEnd(t, client)
	return client
}

func putting(key, value string) store.Tx {
	return store.Tx{Then: []store.Op{store.Put(key, []byte(value), store.NoLease)}}
}

func mustCommit(t *testing.T, st store.Store, tx store.Tx) store.Revision {
	t.Helper()
	res, err := st.Commit(t.Context(), tx)
	if err != nil || !res.Committed {
		t.Fatalf("commit: %+v, %v", res, err)
	}
	return res.Revision
}

func mustList(t *testing.T, st store.Store, prefix string) store.Listing {
	t.Helper()
	l, err := st.List(t.Context(), store.Prefix(prefix))
	testenv.Check(t, err)
	return l
}

// contents returns all that the server has of a full store.
func contents(t *testing.T, c *redis.Client, name string) string {
	t.Helper()
	k, ctx := keysOf(name), t.Context()
	var all []string
	for field, value := range c.HGetAll(ctx, k.data).Val() {
		all = append(all, field+"="+value)
	}
	for _, m := range c.XRange(ctx, k.log, "-", "+").Val() {
		all = append(all, m.ID)
	}
	slices.Sort(all)
	return strings.Join(append(all, c.ZRange(ctx, k.index, 0, -1).Val()...), "\n")
}

func TestBadNames(t *testing.T) {
	t.Parallel()
	for query, says := range map[string]string{
		"name=": "want name=NAME", "name=a&name=b": "more than once", "name=a&key=b": "two different stores", "name=a%7B": "braces",
		"name=%7D": "braces", "name=a%0A": "control", "name=" + strings.Repeat("n", 129): "at most 128",
	} {
		_, err := OpenURL(t.Context(), address(t)+"/?"+query)
		wantError(t, err, store.ErrInvalid, says)
	}
}

func TestNowNeedsOnlyTheDocumentedRights(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	do(t, s, "ACL SETUSER app on >s3cret ~tenure:{app}:* "+readCommands+" "+writeCommands)
	st := opened(t, "redis://app:s3cret@"+s.Addr(), Options{Name: "app", AcceptDataLoss: true})
	testenv.Check(t, operatetest.TellsTime(t.Context(), st))

	do(t, s, "ACL SETUSER app -info +time")
	testenv.Check(t, operatetest.TellsTime(t.Context(), st))

	do(t, s, "ACL SETUSER app -time")
	_, err := store.Now(t.Context(), st)
	wantError(t, err, store.ErrUnsupported, "+time")
}

func TestAMissingRightLeavesNoPartOfACommit(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	client, rules := clientOf(t, s), strings.Fields("~tenure:{app}:* "+readCommands+" "+writeCommands)
	grant := func(rules ...string) {
		do(t, s, "ACL SETUSER app -@all resetkeys on >s3cret "+strings.Join(rules, " "))
	}
	url := "redis://app:s3cret@" + s.Addr()

	grant(strings.Fields(rules[0] + " " + readCommands)...)
	reader, _, err := storeurl.Options{ReadOnly: true}.Open(t.Context(), url+"?name=app", Driver())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, reader)
	mustList(t, reader, "")
	for _, err := range reader.Watch(t.Context(), "", 0) {
		testenv.Check(t, err)
		break
	}

	for rule := range strings.FieldsSeq(writeCommands) {
		grant(append(rules, "-"+rule[1:])...)
		wantError(t, use(t.Context(), url+"?name=app&replicas=1"), store.ErrDenied, strings.Join(rules, " "))
	}
	if n := client.DBSize(t.Context()).Val(); n != 0 {
		t.Errorf("readers and refused members have made %d keys", n)
	}

	grant(rules...)
	st := opened(t, url, Options{Name: "app"})
	tx := putting("new", "v")
	for _, state := range []string{"new", "used"} {
		for _, missing := range []string{"-hset", "-hdel", "-zadd", "-zrem", "-xadd", "-xtrim"} {
			before := contents(t, client, "app")
			grant(append(rules, missing)...)
			_, err := st.Commit(t.Context(), tx)
			wantError(t, err, store.ErrDenied, "+"+missing[1:])
			if after := contents(t, client, "app"); after != before {
				t.Fatalf("%s, in a %s store: it has changed from %q to %q", missing, state, before, after)
			}
		}
		grant(rules...)
		lease, err := st.Grant(t.Context(), time.Hour)
		testenv.Check(t, err)
		mustCommit(t, st, store.Tx{Then: []store.Op{store.Put("old", nil, lease.ID)}})
		tx = store.Tx{Then: []store.Op{store.Put("new", nil, lease.ID), store.Delete("old")}}
	}
	testenv.Check(t, use(t.Context(), url+"?name=app"))
}

func TestFullMemoryAndLostScripts(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	client, st := clientOf(t, s), opened(t, "redis://"+s.Addr(), Options{Name: "app"})
	mustCommit(t, st, putting("old", "v"))
	before := contents(t, client, "app")
	do(t, s, "SCRIPT FLUSH", "CONFIG SET maxmemory 1")
	_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Delete("old"), store.Put("new", nil, store.NoLease)}})
	wantError(t, err, store.ErrUnavailable, "raise maxmemory")
	if after := contents(t, client, "app"); after != before {
		t.Errorf("the store has changed from %q to %q", before, after)
	}
	wantError(t, use(t.Context(), "redis://"+s.Addr()+"?name=app"), store.ErrUnavailable, "raise maxmemory")
	mustCommit(t, st, store.Tx{Then: []store.Op{store.Delete("old")}})
	if l := mustList(t, st, ""); len(l.Entries) != 0 {
		t.Errorf("after the deletion: %+v", l)
	}
	do(t, s, "CONFIG SET maxmemory 100mb", "CONFIG SET maxmemory-policy allkeys-lru")
	wantError(t, use(t.Context(), "redis://"+s.Addr()+"?name=app"), store.ErrInvalid, "noeviction")
}

func TestKeysThatNoMemberHasWritten(t *testing.T) {
	t.Parallel()
	client := clientOf(t, server(t))
	for _, c := range []struct {
		used    bool
		command string
		kind    error
		says    string
	}{
		{false, "SET data x", store.ErrInvalid, "another program"},
		{false, "HSET data field x", store.ErrInvalid, "another program"},
		{false, "ZADD index 1 x", store.ErrInvalid, "another program"},
		{false, "RPUSH log x", store.ErrInvalid, "another program"},
		{true, "HSET data format 2", store.ErrUnsupported, "upgrade"},
		{true, "HSET data revision x", store.ErrInvalid, "DEL tenure:{"},
		{true, "DEL index", store.ErrInvalid, "DEL tenure:{"},
		{true, "XADD log 99-0 c x", store.ErrInvalid, "DEL tenure:{"},
		{true, "DEL log", nil, ""},
		{true, "DEL data", nil, ""},
	} {
		name := rand.Text()
		url := address(t) + "?name=" + name
		if c.used {
			testenv.Check(t, use(t.Context(), url))
		}
		words := strings.Fields(c.command)
		args := []any{words[0], "tenure:{" + name + "}:" + words[1]}
		for _, word := range words[2:] {
			args = append(args, word)
		}
		testenv.Check(t, client.Do(t.Context(), args...).Err())
		before, err := contents(t, client, name), use(t.Context(), url)
		if c.kind == nil {
			testenv.Check(t, err)
			continue
		}
		if wantError(t, err, c.kind, c.says); contents(t, client, name) != before {
			t.Errorf("%s: the keys have changed", c.command)
		}
	}
}

func TestFullStoresAreSeparate(t *testing.T) {
	t.Parallel()
	name := rand.Text()
	mustCommit(t, opened(t, address(t), Options{Name: name}), putting("k", "v"))
	for _, other := range []*Store{
		opened(t, address(t)+"/1", Options{Name: name}), opened(t, address(t), Options{Name: name + "2"}), opened(t, address(t), Options{Key: name}),
	} {
		if l := mustList(t, other, ""); len(l.Entries) != 0 {
			t.Errorf("another store has %+v", l)
		}
	}
}

// The restored store reaches the revision of the watch again, in one step.
func TestAWatchNoticesRevisionsThatComeBack(t *testing.T) {
	t.Parallel()
	client := clientOf(t, server(t))
	for _, commits := range []int{0, 1, 2} {
		name, backup := rand.Text(), rand.Text()
		st, other := opened(t, address(t), Options{Name: name}), opened(t, address(t)+"?protocol=2", Options{Name: backup})
		last := mustCommit(t, st, putting("lost", "v"))
		for range commits {
			mustCommit(t, other, putting("other", "v"))
		}
		ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
		t.Cleanup(cancel)
		for ch, err := range st.Watch(ctx, "", last) {
			if err != nil || len(ch.Events) > 0 {
				if !errors.Is(err, store.ErrCompacted) {
					t.Errorf("with %d commits: got %+v, %v", commits, ch, err)
				}
				break
			}
			to, from, p := keysOf(name), keysOf(backup), client.TxPipeline()
			p.Del(ctx, to.data, to.index, to.log)
			p.Do(ctx, "COPY", from.data, to.data)
			p.Do(ctx, "COPY", from.index, to.index)
			p.Do(ctx, "COPY", from.log, to.log)
			_, err := p.Exec(ctx)
			testenv.Check(t, err)
		}
	}
}

func TestAMemberLeadsAgainInADeletedStore(t *testing.T) {
	t.Parallel()
	name, client := rand.Text(), clientOf(t, server(t))
	k := keysOf(name)
	testenv.Check(t, operatetest.LeadsAgain(t.Context(), opened(t, address(t), Options{Name: name}), func() {
		testenv.Check(t, client.Del(t.Context(), k.data, k.index, k.log).Err())
	}))
}

// doubling is a connection on which each request is overdue.
type doubling struct {
	connection
	between func()
}

func (d doubling) do(ctx context.Context, request func(context.Context, sender) (any, error)) (any, error) {
	value, err := d.connection.do(ctx, request)
	d.between()
	_, _ = d.connection.do(ctx, request) // the first answer counts
	return value, err
}

func TestALateCopyOfACommitHasNoEffect(t *testing.T) {
	t.Parallel()
	opts := Options{Name: rand.Text()}
	st, other := opened(t, address(t), opts), opened(t, address(t), opts)
	written := mustCommit(t, st, putting("guard", "v"))
	st.full.raw.conn = doubling{st.full.raw.conn, func() { mustCommit(t, other, store.Tx{Then: []store.Op{store.Delete("k")}}) }}
	for _, c := range []store.Cond{store.Absent("k"), store.ModifiedAt("guard", written)} {
		mustCommit(t, st, store.Tx{If: []store.Cond{c}, Then: putting("k", "v").Then})
		if l := mustList(t, other, "k"); len(l.Entries) != 0 {
			t.Errorf("if %v: the key has come back", c)
		}
	}
}

func TestACommitThatEndsItsConditionLeavesASilentConnection(t *testing.T) {
	t.Parallel()
	gateway := testenv.ProxyTo(t, server(t).Addr())
	st, tx := opened(t, "redis://"+gateway.Addr+"?read_timeout=1m", Options{Name: rand.Text()}), putting("k", "second")
	tx.If = []store.Cond{store.ModifiedAt("k", mustCommit(t, st, putting("k", "first")))}
	gateway.Silence()
	mustCommit(t, st, tx)
}

func TestAFullStoreOutlivesSilentConnections(t *testing.T) {
	t.Parallel()
	gateway, opts := testenv.ProxyTo(t, server(t).Addr()), Options{Name: rand.Text()}
	testenv.Check(t, operatetest.OutlivesSilence(t.Context(), t, opened(t, "redis://"+gateway.Addr, opts), opened(t, address(t), opts), gateway.Silence))
}

func TestASilentWatchGoesOn(t *testing.T) {
	t.Parallel()
	gateway, opts := testenv.ProxyTo(t, server(t).Addr()), Options{Name: rand.Text()}
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	for ch, err := range opened(t, "redis://"+gateway.Addr, opts).Watch(ctx, "", 0) {
		if testenv.Check(t, err); len(ch.Events) > 0 {
			return
		}
		gateway.Silence()
		mustCommit(t, opened(t, address(t), opts), putting("k", "v"))
	}
}

func TestAFullStoreWaitsForReplicasAndTakesNoAnswerFromOne(t *testing.T) {
	t.Parallel()
	master := redistest.New(t, "--repl-diskless-sync-delay", "0")
	replica, sentinel := testenv.Own(t, master.Replicate), watchedBy(t, master)
	st := opened(t, "redis://"+sentinel.Addr()+"/?master_name=main", Options{Name: "app", Replicas: 1})
	if !st.Capabilities().VisibleEarly {
		t.Error("VisibleEarly is not set")
	}
	testenv.Eventually(t, "the replica confirms a write", func() bool {
		_, err := st.Commit(t.Context(), putting("k", "v"))
		return err == nil
	})
	replica.Kill()
	testenv.Eventually(t, "the master has no replica", func() bool { return strings.Contains(do(t, master, "INFO replication"), "connected_slaves:0") })
	for _, op := range []store.Op{store.Put("k", nil, store.NoLease), store.Delete("absent")} {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		if _, err := st.Commit(ctx, store.Tx{Then: []store.Op{op}}); err == nil {
			t.Errorf("%+v has succeeded without a replica", op)
		}
		cancel()
	}
	reader := opened(t, "redis://"+master.Addr(), Options{Name: "app"})
	host, port, _ := net.SplitHostPort(testenv.ProxyTo(t, "").Addr)
	command(t, master, "REPLICAOF", host, port)
	if l, err := reader.List(t.Context(), store.Keys("k")); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("from a replica: %+v, %v", l, err)
	}
}
