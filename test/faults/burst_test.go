//go:build unix

package faults

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
)

// burstWrite is the delay of each write during a burst.
const burstWrite = 100 * time.Millisecond

// errWrongResult means that the store contradicts the result of a commit.
var errWrongResult = errors.New("a commit has got a wrong result")

// Concurrent commits share a slow request. Its reply is lost, and some callers give up before it ends.
func sharedReplyLost(c *cell) {
	g := c.store.Gateway()
	a := c.lead(spec{ID: "a", URL: g.URL})
	work := a.leads()
	g.DelayWrites(burstWrite)
	for _, lossAfter := range []time.Duration{0, burstWrite / 2} { // the first commit may go alone
		time.AfterFunc(lossAfter, g.LoseReply)
		if n := a.order(burst); n.is(errWrongResult) {
			c.t.Errorf("%+v", n)
		} else if n.is(errUnchecked) {
			c.miss("%+v", n)
		}
	}
	c.harmed(g, 4)
	g.DelayWrites(0)
	c.lasts(work, 0.1)
}

// errUnchecked means that a burst has shown nothing.
var errUnchecked = errors.New("the results of the burst are unknown")

// sendBurst lets pairs of commits compete for the creation of a key. Every third caller gives up early. The others repeat their
// commits until they have a result.
func sendBurst(ctx context.Context, st store.Store, prefix string) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	key := func(i int) string { return prefix + strconv.Itoa(i/2) }
	var calls [18]struct {
		store.Result
		err   error
		tries int
	}
	var live sync.WaitGroup
	for i := range calls {
		live.Go(func() {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			if i%3 == 0 {
				defer time.AfterFunc(time.Duration(i+1)*burstWrite/5, cancel).Stop()
			}
			call := &calls[i]
			tx := store.Tx{If: []store.Cond{store.Absent(key(i))}, Then: []store.Op{store.Put(key(i), []byte(strconv.Itoa(i)), store.NoLease)}}
			call.err = store.Await(ctx, func(ctx context.Context) (err error) {
				call.tries++
				call.Result, err = st.Commit(ctx, tx)
				return err
			}, nil)
		})
	}
	live.Wait()
	var l store.Listing
	if err := store.Await(ctx, func(ctx context.Context) (err error) {
		l, err = st.List(ctx, store.Prefix(prefix))
		return err
	}, nil); err != nil {
		return fmt.Errorf("%w: %w", errUnchecked, err)
	}
	var unchecked error // it must not hide a wrong result of a later call
	for i, call := range calls {
		e := l.Entry(key(i))
		own := e != nil && string(e.Value) == strconv.Itoa(i)
		switch {
		case call.err != nil && i%3 != 0 && !errors.Is(call.err, store.ErrConflict):
			unchecked = fmt.Errorf("%w: %w", errUnchecked, call.err)
		case call.err != nil:
		case e == nil, e.Created != e.Modified, call.Committed && (!own || e.Modified != call.Revision), !call.Committed && own && call.tries == 1:
			return fmt.Errorf("%w: caller %d has %+v, and the store %+v", errWrongResult, i, call, e)
		}
	}
	return unchecked
}
