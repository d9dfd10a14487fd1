package diagnose

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
)

// A store can turn a trial away although it keeps every rule: its driver refuses the server's settings, or writes must wait because the
// store may have lost data. This file gets the trial past both.

// open opens the store. If the driver refuses the server's settings and despiteRisk is true, it opens the store as a
// user would who accepts the risk.
func (t *trial) open(ctx context.Context, url string, despiteRisk bool) (store.Store, error) {
	st, err := stores.OpenToWrite(warn.AsTrial(ctx), url)
	refusal, refused := errors.AsType[*failover.RiskError](err)
	if !refused || !despiteRisk {
		return st, err
	}
	t.risk, t.refused = refusal.Risk, true
	return stores.OpenToWrite(warn.AsTrial(ctx), accepting(t.url))
}

// accepting adds accept=data-loss to a URL.
func accepting(url string) string {
	if strings.Contains(url, "?") {
		return url + "&accept=data-loss"
	}
	return url + "?accept=data-loss"
}

// awaitWrites returns when the store accepts writes on a lease of the given TTL. An empty Redis begins by refusing them, as do other stores
// after a failover. A longer lease prolongs that wait, so ttl must be the longest that the trial will use.
func (t *trial) awaitWrites(ctx context.Context, ttl time.Duration) error {
	st, err := t.space.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // every write has had its reply
	for {
		wait, waits := errors.AsType[*failover.Error](tryWrite(ctx, st, ttl))
		if !waits {
			return nil // the tests report any other error, and know whether it breaks a rule
		}
		t.at("seconds until the store allows elections", int((wait.Length - wait.Left).Seconds()), int(wait.Length.Seconds()))
		if !retry.Sleep(ctx, time.Second) {
			return context.Cause(ctx)
		}
	}
}

// tryWrite writes a key on a new lease, if the store is waiting at all.
func tryWrite(ctx context.Context, st store.Store, ttl time.Duration) error {
	lease, err := st.Grant(ctx, ttl)
	if err != nil {
		return err
	}
	defer func() { _ = st.Revoke(ctx, lease.ID) }() // if this fails, Space.Clear tries again
	var waiting atomic.Bool
	if _, err := st.List(failover.Observe(ctx, func(failover.Wait) { waiting.Store(true) }), store.Keys("probe")); err != nil || !waiting.Load() {
		return err
	}
	_, err = st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("probe", nil, lease.ID)}})
	return err
}
