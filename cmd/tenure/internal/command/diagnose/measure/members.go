package measure

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
	"github.com/tenure-go/tenure/store"
)

// member is a tenure.Member with its own connection to the store.
type member struct {
	*tenure.Member
	st store.Store
}

type members []member

// join creates the members for plan. The caller must close the result, even after an error.
func join(ctx context.Context, plan Plan) (members, error) {
	var all members
	for i := range plan.Members {
		st, err := plan.Open(ctx)
		if err != nil {
			return all, err
		}
		m, err := tenure.Join(ctx, st, times.Of(tenure.Options{ID: fmt.Sprintf("member-%d", i+1), TTL: plan.TTL, Logger: slog.New(slog.DiscardHandler)}))
		if err != nil {
			return all, errors.Join(err, st.Close())
		}
		all = append(all, member{m, st})
	}
	return all, nil
}

// close closes the members, which revokes their sessions, and then their store connections.
func (all members) close() error {
	errs := make([]error, len(all))
	var closing sync.WaitGroup
	for i, m := range all {
		closing.Go(func() { errs[i] = errors.Join(m.Close(), m.st.Close()) })
	}
	closing.Wait()
	return errors.Join(errs...)
}
