package interop

import (
	"context"
	"errors"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// This is the code of docs/coming-from.md and of its pages etcd-concurrency.md and pd.md.

var _ = fencedSTM // only compiled

func beforeFromConcurrency(ctx context.Context, client *clientv3.Client, name string, work func(context.Context) error) error {
	s, err := concurrency.NewSession(client) // with a TTL of 60 s
	if err != nil {
		return err
	}
	defer s.Close()
	if err := concurrency.NewElection(s, name).Campaign(ctx, "10.0.0.1:80"); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { <-s.Done(); cancel() }()
	return work(ctx)
}

func fromConcurrency(ctx context.Context, client *clientv3.Client, prefix string, work func(context.Context) error) error {
	st, err := etcdstore.New(ctx, client, prefix) // a new prefix, such as "tenure/"
	if err != nil {
		return err
	}
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: 60 * time.Second, Heartbeat: 3 * time.Second, Margin: time.Second})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
		return work(ctx)
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}

func fromConcurrencyWithBoth(ctx context.Context, m *tenure.Member, client *clientv3.Client, value string, work func(context.Context, int64) error) error {
	err := m.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
		s, err := concurrency.NewSession(client)
		if err != nil {
			return err
		}
		defer s.Close() // after work has returned
		old := concurrency.NewElection(s, "jobs")
		if err := old.Campaign(ctx, value); err != nil {
			return err
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go func() { <-s.Done(); cancel() }()
		return work(ctx, old.Rev())
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
	return err
}

var errNotLeading = errors.New("another leads")

func fencedSTM(client *clientv3.Client, st *etcdstore.Store, term *tenure.Leadership) error {
	guard := term.Guard()
	seat := st.Compare(guard.Cond())
	_, err := concurrency.NewSTM(client, func(s concurrency.STM) error {
		if s.Rev(string(seat.KeyBytes())) != int64(guard.Token) {
			return errNotLeading
		}
		s.Put("position", "43")
		return nil
	})
	return err
}

func fromPD(ctx context.Context, client *clientv3.Client, serve func(context.Context, func() bool, clientv3.Txn) error) error {
	st, err := etcdstore.New(ctx, client, "tenure/")
	if err != nil {
		return err
	}
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: 3 * time.Second, Heartbeat: 300 * time.Millisecond})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "tso", func(ctx context.Context, t tenure.Term) error {
		guard, err := tenure.GuardOf(t)
		if err != nil {
			return err
		}
		return serve(ctx, t.Held, client.Txn(ctx).If(st.Compare(guard.Cond())))
	}, tenure.LeadOptions{})
}

func holdingAnOldKey(ctx context.Context, m *tenure.Member, client *clientv3.Client, leaderKey, value string, work func(context.Context) error) error {
	return m.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
		session, err := m.Session(ctx)
		if err != nil {
			return err
		}
		lock, err := etcdstore.LockKey(ctx, client, leaderKey, value, session.Lease())
		if err != nil {
			return err
		}
		defer lock.Unlock() // after work has returned
		return work(lock.Context())
	}, tenure.LeadOptions{Retry: true})
}
