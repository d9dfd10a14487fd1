//go:build unix

package pgstore

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// BenchmarkTx writes one row in each transaction, with 32 writers. "update" is the example of the README, in which all want the same row.
// Plain and fenced transactions take turns, so that a change of the machine's speed hits both. The rates and their ratio are medians.
func BenchmarkTx(b *testing.B) {
	ctx, address := b.Context(), newDatabase(b)
	st, pool := open(b, address, Options{}), userPool(b, address)
	l, err := join(b, st, tenure.Options{TTL: time.Minute}).Campaign(ctx, "x", tenure.CampaignOptions{})
	testenv.Check(b, err)
	_, err = pool.Exec(ctx, "CREATE TABLE ledger (line text); CREATE TABLE accounts (id int PRIMARY KEY, balance bigint); INSERT INTO accounts VALUES (7, 0)")
	testenv.Check(b, err)
	used := func(b *testing.B) (multixacts, members float64) {
		_, err := pool.Exec(ctx, "CHECKPOINT")
		testenv.Check(b, errors.Join(err, pool.QueryRow(ctx,
			"SELECT next_multixact_id::text::float8, next_multi_offset::text::float8 FROM pg_control_checkpoint()").Scan(&multixacts, &members)))
		return multixacts, members
	}
	const turn = 1000 // transactions
	rate := func(b *testing.B, write func() error) float64 {
		began := time.Now()
		var begun atomic.Int64
		var running sync.WaitGroup
		for range writers {
			running.Go(func() {
				for begun.Add(1) <= turn {
					if err := write(); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		running.Wait()
		return turn / time.Since(began).Seconds()
	}
	measure := func(statement string) func(*testing.B) {
		write := func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, statement)
			return err
		}
		plain, fenced := func() error { return pgx.BeginFunc(ctx, pool, write) }, func() error { return st.Tx(ctx, pool, l, write) }
		return func(b *testing.B) {
			rate(b, fenced) // opens the connections
			multixacts, members := used(b)
			var plains, fenceds, ratios []float64
			for b.Loop() {
				p, f := rate(b, plain), rate(b, fenced)
				plains, fenceds, ratios = append(plains, p), append(fenceds, f), append(ratios, f/p)
			}
			for unit, all := range map[string][]float64{"plain/s": plains, "fenced/s": fenceds, "fenced/plain": ratios} {
				slices.Sort(all)
				b.ReportMetric(all[len(all)/2], unit)
			}
			multixactsAfter, membersAfter := used(b)
			b.ReportMetric((multixactsAfter-multixacts)/float64(b.N*turn), "multixacts/tx")
			b.ReportMetric((membersAfter-members)/float64(b.N*turn), "members/tx")
		}
	}
	b.Run("insert", measure("INSERT INTO ledger VALUES ('line')"))
	b.Run("update", measure("UPDATE accounts SET balance = balance - 10 WHERE id = 7"))
}

// BenchmarkBusySeat changes a seat while 32 writers run transactions of 50 ms, and go on until the fence refuses them. A change that
// takes more than 10 s counts as stuck.
func BenchmarkBusySeat(b *testing.B) {
	for _, change := range []string{"depose", "expiry", "hand-over"} {
		b.Run(change, func(b *testing.B) {
			var stuck float64
			for range b.N {
				if changeBusySeat(b, change) != nil {
					stuck++
				}
			}
			b.ReportMetric(stuck/float64(b.N), "stuck/op")
		})
	}
}

func changeBusySeat(b *testing.B, change string) error {
	b.StopTimer()
	load, stop := context.WithCancel(b.Context())
	address := newDatabase(b)
	st, other, pool := open(b, address, Options{}), open(b, address, Options{}), userPool(b, address)
	defer pool.Close()
	l, err := join(b, st, tenure.Options{TTL: time.Minute}).Campaign(load, "x", tenure.CampaignOptions{})
	testenv.Check(b, err)
	var lease store.LeaseID
	var pulse int64
	testenv.Check(b, pool.QueryRow(load, "SELECT id, pulse FROM tenure.leases").Scan((*int64)(&lease), &pulse))
	next, elected := join(b, other, tenure.Options{TTL: time.Minute}), make(chan error, 1)
	go func() {
		_, err := next.Campaign(load, "x", tenure.CampaignOptions{})
		elected <- err
	}()
	wait := keepBusy(b, writers, func() error {
		return st.Tx(load, pool, l, func(tx pgx.Tx) error {
			_, err := tx.Exec(load, "SELECT pg_sleep(0.04 + random() / 50)")
			return err
		})
	})
	defer wait()
	defer stop()
	defer time.AfterFunc(10*time.Second, stop).Stop()
	b.StartTimer()
	defer b.StopTimer()
	switch change {
	case "depose":
		return tenure.NewView(other, "x").Depose(load, l.Token(), tenure.Reason{})
	case "expiry": // from the moment at which an observer has its proof
		_, err = database{other}.end(load, lease, pulse)
	default:
		err = l.Resign(load)
	}
	return errors.Join(err, <-elected)
}
