package bench

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// between is the time between two hand-overs that are counted. It is longer than a round of shortTTL.
const (
	shortTTL = 3 * time.Second
	between  = shortTTL / 2
)

// contender makes the candidates of an election over etcd, and counts their messages.
type contender func(ctx context.Context, endpoints []string, n int, ttl time.Duration, tr *traffic) (field, error)

// requests counts the messages between etcd and the candidates of one election.
func (b *bench) requests(t *testing.T) *table {
	var jobs []job
	for _, n := range b.sizes(2, 100) {
		add := func(name string, enrol contender) {
			jobs = append(jobs, job{fmt.Sprint(name, "-", n), func(t *testing.T) []any {
				return append([]any{n, name}, b.requestsOf(t, n, enrol)...)
			}})
		}
		add("Tenure", enrolOverEtcd)
		add("etcd's package", func(ctx context.Context, endpoints []string, n int, ttl time.Duration, tr *traffic) (field, error) {
			return concurrencyPackage{endpoints, ttl, tr.options()}.enrol(ctx, n)
		})
	}
	method := fmt.Sprintf("Mean of %d hand-overs. Idle for %v, with a TTL of %v.", b.few(), b.window, b.ttl)
	return newTable(method, "candidates", "election", "one more candidate, with its session", "a hand-over, and back in line", "an idle minute, each candidate").fill(t, true, jobs)
}

// requestsOf counts in three elections at once: enrolment, with a TTL so long that renewals are rare;
// hand-overs, without the requests of idle candidates; and idle time.
func (b *bench) requestsOf(t *testing.T, n int, enrol contender) []any {
	ctx, endpoints, changes := t.Context(), endpointsOf(storeenv.Shared(t, storeenv.Etcd)), b.few()
	var enrolled, idle, changed rates
	phases := []struct {
		ttl   time.Duration
		count func(field, *traffic) error
	}{
		{time.Hour, func(_ field, tr *traffic) error {
			drain(ctx, between)
			enrolled = tr.now().over(float64(n))
			return nil
		}},
		{b.ttl, func(_ field, tr *traffic) error {
			idle = idleRates(ctx, tr, b.window)
			return nil
		}},
		{shortTTL, func(f field, tr *traffic) error {
			background := idleRates(ctx, tr, time.Duration(changes)*between)
			before, began := tr.now(), time.Now()
			for range changes {
				if _, err := f.handOver(ctx); err != nil {
					return err
				}
				drain(ctx, between)
			}
			seconds := time.Since(began).Seconds() / float64(changes)
			changed = tr.now().since(before).over(float64(changes))
			changed.requests -= background.requests * seconds
			changed.events -= background.events * seconds
			return nil
		}},
	}
	testenv.Check(t, each(len(phases), func(i int) error {
		tr := &traffic{}
		f, err := enrol(ctx, endpoints, n, phases[i].ttl, tr)
		if err != nil {
			return err
		}
		return errors.Join(phases[i].count(f, tr), f.close())
	}))
	return []any{enrolled, changed, fmt.Sprintf("%.0f messages", 60*(idle.requests+idle.events+idle.upkeep)/float64(n))}
}

func enrolOverEtcd(ctx context.Context, endpoints []string, n int, ttl time.Duration, tr *traffic) (field, error) {
	var closers []func() error
	stores, err := openStores(ctx, endpoints, newName()+"/", n, &closers, tr.options()...)
	if err != nil {
		return nil, errors.Join(err, closeAll(closers))
	}
	f, err := enrolOver(ctx, stores, n, ttl)
	if err != nil {
		return nil, errors.Join(err, closeAll(closers))
	}
	f.closers = append(closers, f.closers...)
	return f, nil
}

// idleRates measures the messages per second while nothing happens.
func idleRates(ctx context.Context, tr *traffic, d time.Duration) rates {
	drain(ctx, between) // until those in line have found their places
	before, began := tr.now(), time.Now()
	drain(ctx, d)
	return tr.now().since(before).over(time.Since(began).Seconds())
}

// rates are counts divided by a number or a time.
type rates struct{ requests, events, upkeep float64 }

func (c counts) over(n float64) rates {
	return rates{float64(c.requests) / n, float64(c.events) / n, float64(c.upkeep) / n}
}

func (r rates) String() string {
	return fmt.Sprintf("%.1f requests, %.1f events", r.requests, r.events)
}
