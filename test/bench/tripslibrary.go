package bench

import (
	"context"
	"net"
	"os/exec"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/mysqlstore"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/redisstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

func (f *farStore) countLibrary() {
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	for range tripSamples - 1 {
		st, _ := f.countOpen(ctx)
		testenv.Check(f.t, st.Close())
	}
	st, link := f.countOpen(ctx)
	testenv.CloseAtEnd(f.t, st)
	f.countMember(ctx, st, link)
	const day = 24 * time.Hour
	for i := range tripSamples {
		opts := once.Options{Clock: func() time.Time { return time.Now().Add(time.Duration(i) * day) }}
		f.countCall(ctx, doStart, doEnd, link, func(work func() error) error {
			_, err := once.Do(ctx, st, "daily", once.Every(day), func(context.Context, once.Run) error { return work() }, opts)
			return err
		})
	}
}

func (f *farStore) countOpen(ctx context.Context) (store.Store, *longLink) {
	link, url := f.link()
	began := time.Now()
	st, err := storeurl.Open(ctx, url, pgstore.Driver(), redisstore.Driver(), mysqlstore.Driver(), etcdstore.Driver())
	testenv.Check(f.t, err)
	f.ended(openStore, began, link)
	return st, link
}

func (f *farStore) countMember(ctx context.Context, st store.Store, link *longLink) {
	beats := make(chan int, tripSamples)
	m, err := tenure.Join(ctx, st, tenure.Options{Trace: &tenure.Trace{Round: func(r tenure.RoundInfo) {
		select {
		case beats <- tripsSince(time.Now().Add(-r.Took-roundTrip/2), link): // the trace comes a little after the end
		default:
		}
	}}})
	testenv.Check(f.t, err)
	defer func() { testenv.Check(f.t, m.Close()) }()
	for range tripSamples {
		f.add(oneHeartbeat, receive(f.t, beats, "a heartbeat"))
	}
	for range tripSamples {
		f.countCall(ctx, tryStart, tryEnd, link, func(work func() error) error {
			return m.TryLead(ctx, "try", func(context.Context, tenure.Term) error { return work() }, tenure.LeadOptions{})
		})
		drain(ctx, time.Second)
	}
}

// countCall counts a call before and after its work.
func (f *farStore) countCall(ctx context.Context, before, after operation, link *longLink, call func(work func() error) error) {
	since := time.Now()
	testenv.Check(f.t, call(func() error {
		f.ended(before, since, link)
		drain(ctx, time.Second)
		since = time.Now()
		return nil
	}))
	f.ended(after, since, link)
}

func (f *farStore) countPlainLock() {
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	link, _ := f.link()
	host, port, err := net.SplitHostPort(link.addr)
	testenv.Check(f.t, err)
	var cmd *exec.Cmd
	switch f.store.Kind {
	case storeenv.Postgres:
		cmd = f.store.Server.(*pgtest.Server).Tool(ctx, "psql", "-X", "-h", host, "-p", port, "-U", pgtest.User, "-c", "SELECT pg_advisory_lock(7)")
	case storeenv.RedisFull:
		cmd = exec.CommandContext(ctx, testenv.Program(f.t, "redis-cli", "redis-tools"), "-h", host, "-p", port, "SET", newName(), "held", "NX", "PX", "1000")
	case storeenv.MySQL:
		cmd = exec.CommandContext(ctx, testenv.Program(f.t, "mariadb", "mariadb-client-core"), "--no-defaults", "--skip-ssl", "--batch",
			"--host="+host, "--port="+port, "--user="+mysqltest.User, "--password="+mysqltest.Password, "--execute=DO GET_LOCK('plain', 1)")
	default:
		f.countMutex(ctx, link)
		return
	}
	began := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		f.t.Fatalf("%s: %v\n%s", cmd.Path, err, out)
	}
	f.ended(plainLock, began, link)
}

func (f *farStore) countMutex(ctx context.Context, link *longLink) {
	began := time.Now()
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{link.addr}, Context: ctx, Logger: zap.NewNop()})
	testenv.Check(f.t, err)
	defer func() { _ = client.Close() }() // the lock expires
	session, err := concurrency.NewSession(client)
	testenv.Check(f.t, err)
	defer session.Orphan()
	testenv.Check(f.t, concurrency.NewMutex(session, newName()).Lock(ctx))
	f.ended(plainLock, began, link)
}
