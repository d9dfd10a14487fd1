package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const concurrencyTitle = "etcd's `concurrency`"

// concurrencyPackage is etcd's own election package.
type concurrencyPackage struct {
	endpoints []string
	ttl       time.Duration
}

type concurrencyField struct {
	*loops
	sessions []*concurrency.Session
}

func (c concurrencyPackage) enrol(ctx context.Context, n int) (_ field, err error) {
	all, life := newLoops(n)
	f := &concurrencyField{loops: all}
	defer func() {
		if err != nil {
			_ = f.close()
		}
	}()
	clients, err := openClients(c.endpoints, n, &f.closers)
	if err != nil {
		return nil, err
	}
	prefix := "concurrency/" + newName()
	for i := range n {
		s, err := concurrency.NewSession(clients[i%len(clients)], concurrency.WithTTL(int(c.ttl/time.Second)))
		if err != nil {
			return nil, err
		}
		f.sessions = append(f.sessions, s)
		f.closers = append(f.closers, func() error {
			err := s.Close()
			if errors.Is(err, rpctypes.ErrLeaseNotFound) {
				return nil // the test has crashed it
			}
			return err
		})
		e := concurrency.NewElection(s, prefix)
		f.running.Go(func() { f.fail(life, f.campaign(life, e, i)) })
		if i == 0 {
			if _, err := f.next(ctx); err != nil {
				return nil, err
			}
		}
	}
	return f, awaitKeys(ctx, c.endpoints, prefix+"/", n)
}

func (f *concurrencyField) campaign(life context.Context, e *concurrency.Election, who int) error {
	for life.Err() == nil {
		if err := e.Campaign(life, fmt.Sprint(who)); err != nil {
			return err
		}
		ended, err := f.hold(life, who)
		if err != nil {
			return err
		}
		drain(life, work)
		ended <- time.Now()
		if err := e.Resign(life); err != nil {
			return err
		}
	}
	return nil
}

func (f *concurrencyField) crash(ctx context.Context) (time.Duration, error) {
	crashed := time.Now()
	f.sessions[f.leader].Orphan()
	return f.replaced(ctx, crashed)
}
