package writeorder

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/store"
)

// A request is considered lost once it has taken lostFactor times the store's usual latency, so that on a fast store nothing waits for a
// hung request. On any store, a request runs at most maxLinger past its call's timeout.
const (
	lostFactor = 10
	maxLinger  = 2 * time.Second
)

// A call holds the parameters of one call to [Writer.Commit].
type call struct {
	term    Term
	seat    store.Cond
	timeout time.Duration
}

// A request is one commit in flight. It may outlive its call.
type request struct {
	term     Term
	deadline time.Time
	cancel   context.CancelFunc
	done     chan struct{} // closed once the Writer has recorded the outcome
}

// attempt sends tx, and passes the outcome to the callback record. If ctx ends first, attempt returns, but the request keeps running
// ("lingers") until it is answered, is considered lost, or its term ends. The request is canceled when the term ends so that it cannot
// delay a final checkpoint.
func (w *Writer) attempt(ctx context.Context, c call, tx store.Tx, record func(store.Result, error)) (store.Result, error) {
	sent := time.Now()
	lost := sent.Add(min(lostFactor*w.latency(), c.timeout+maxLinger))
	deadline, _ := ctx.Deadline()
	if deadline.Before(lost) {
		deadline = lost
	}
	detached, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
	r := &request{term: c.term, deadline: deadline, cancel: cancel, done: make(chan struct{})}
	tx = withOwnValues(tx)
	var res store.Result
	var err error
	go panics.Report[panicError](func() (err error) {
		res, err = w.st.Commit(detached, tx)
		return err
	}, nil, func(result error) {
		err = result
		if err == nil {
			w.answered(time.Since(sent))
		}
		record(res, err)
		cancel()
		close(r.done)
	})
	select {
	case <-r.done:
	case <-ctx.Done():
		inTime := time.Now().Before(lost)
		if inTime && w.linger(r, lost) {
			return store.Result{}, ctx.Err()
		}
		// If the request has timed out, let it hit its own deadline instead of canceling it. Drivers treat a timeout as a sign of a dead
		// connection, but not a cancellation.
		if inTime || errors.Is(ctx.Err(), context.Canceled) {
			cancel()
		}
		<-r.done
		if errors.Is(err, context.Canceled) {
			return res, ctx.Err()
		}
	}
	if p, ok := errors.AsType[*panicError](err); ok && p.Value != nil {
		panic(p.Value)
	}
	return res, err
}

// A panicError carries a panic in a user's store wrapper or hook to the caller's goroutine, where it can be recovered.
type panicError struct {
	Value any
	Stack []byte
}

func (p *panicError) Error() string {
	return fmt.Sprintf("the store's Commit did not return: %v", p.Value)
}

// latency estimates the store's usual latency. It takes the faster of the last two answered requests, to ignore a single outlier.
func (w *Writer) latency() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return min(w.latencies[0], cmp.Or(w.latencies[1], w.latencies[0]))
}

func (w *Writer) answered(after time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.latencies = [2]time.Duration{max(after, 1), w.latencies[0]}
}

// withOwnValues copies the values of tx, because the caller may reuse its buffers while the request lingers.
func withOwnValues(tx store.Tx) store.Tx {
	tx.Then = slices.Clone(tx.Then)
	for i := range tx.Then {
		tx.Then[i].Value = bytes.Clone(tx.Then[i].Value)
	}
	return tx
}

// linger lets r keep running until the given time. It reports false, and does nothing, if r's term or the session has ended.
func (w *Writer) linger(r *request, until time.Time) bool {
	term := r.term.Context()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed || term.Err() != nil {
		return false
	}
	w.lingering[r] = struct{}{}
	w.wg.Go(func() {
		defer context.AfterFunc(term, r.cancel)()
		if until.Before(r.deadline) { // the call was canceled before its deadline
			defer time.AfterFunc(time.Until(until), r.cancel).Stop()
		}
		<-r.done
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.lingering, r)
	})
	return true
}

// awaitLingering waits until all of the term's lingering requests have been answered or abandoned.
func (w *Writer) awaitLingering(ctx context.Context, term Term) error {
	w.mu.Lock()
	requests := slices.Collect(maps.Keys(w.lingering))
	w.mu.Unlock()
	for _, r := range requests {
		if r.term != term {
			continue
		}
		select {
		case <-r.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Close cancels the lingering requests, and waits for them. After Close, no request outlives its call.
func (w *Writer) Close() {
	w.mu.Lock()
	w.closed = true
	for r := range w.lingering {
		r.cancel()
	}
	w.mu.Unlock()
	w.wg.Wait()
}
