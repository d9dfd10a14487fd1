package regstore_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestAMemberWarnsOfTheOrdersThatTheStoreHasLost(t *testing.T) {
	const election, id, ttl = "-it's", "host-a", tenure.DefaultTTL
	const advice = " is gone, perhaps because the store was emptied or restored; unless somebody has lifted it, give it again with: "
	both := []string{
		`: the drain of member "host-a"` + advice + "tenure drain host-a",
		`-it's: the pause of election "-it's"` + advice + `tenure pause -- '-it'\''s'`,
	}
	for name, c := range map[string]struct {
		backup       string // the step after which it is made
		lifted, away bool
		want         []string
	}{
		"emptied":                       {backup: "open", want: both},
		"restored":                      {backup: "join", want: both},
		"restored while it is away":     {backup: "join", away: true, want: both},
		"the backup has the pause":      {backup: "pause", want: both[:1]},
		"the backup has both":           {backup: "drain"},
		"lifted before the store fails": {backup: "open", lifted: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, registers := t.Context(), regstore.NewMemory()
				open := func() store.Store {
					st := regstore.New(registers, regstore.Options{Name: "registers"})
					t.Cleanup(func() { _ = st.Close() })
					return st
				}
				pass := func(d time.Duration) { time.Sleep(d); synctest.Wait() } // in virtual time
				var backup []byte
				after := func(step string, err error) {
					testenv.Check(t, err)
					pass(ttl)
					if step == c.backup {
						backup, _, err = registers.Load(ctx, regstore.Book)
						testenv.Check(t, err)
					}
				}
				operator := open()
				view := tenure.NewView(operator, election)
				after("open", nil)

				var log strings.Builder
				var told []string
				link := faultstore.New(open())
				cut := func() func() { return link.Inject(faultstore.Fault{Kind: faultstore.Fail}) }
				a, err := tenure.Join(ctx, link, tenure.Options{ID: id, Logger: slog.New(slog.NewTextHandler(&log, nil)), Trace: &tenure.Trace{
					Trouble: func(election, request string, err error) {
						if request == "keep an order" {
							told = append(told, election+": "+err.Error())
						}
					},
				}})
				after("join", err)
				t.Cleanup(func() { _ = a.Close() })
				testenv.Check(t, view.Pause(ctx, tenure.Reason{}))
				go func() { // ends with ctx, and the bubble waits for it
					_ = a.Lead(ctx, election, func(ctx context.Context, _ tenure.Term) error { <-ctx.Done(); return nil }, tenure.LeadOptions{})
				}()
				after("pause", nil)
				after("drain", tenure.Drain(ctx, operator, id, tenure.Reason{}))
				if c.lifted {
					testenv.Check(t, view.Unpause(ctx))
					after("lift", tenure.Undrain(ctx, operator, id))
				}
				_, err = operator.Commit(ctx, store.Tx{Then: []store.Op{store.Put("data/x", nil, store.NoLease)}})
				after("write", err) // so that every backup lacks a commit

				heal := func() {}
				if c.away {
					heal = cut()
				}
				_, version, err := registers.Load(ctx, regstore.Book)
				testenv.Check(t, err)
				_, err = registers.Swap(ctx, regstore.Book, version, backup)
				testenv.Check(t, err)
				_, _ = operator.List(ctx, store.Keys("data/x")) // notices the loss
				pass(6 * ttl)
				heal()
				pass(6 * ttl)
				testenv.Check(t, a.Healthy())
				if !slices.Equal(told, c.want) {
					t.Errorf("troubles %q; want %q", told, c.want)
				}

				heal = cut() // a later session repeats nothing
				pass(3 * ttl)
				heal()
				pass(6 * ttl)
				testenv.Check(t, a.Close()) // waits for the log
				lines := log.String()
				if n := strings.Count(lines, `WARN msg="the store may have lost an order"`); n != len(c.want) {
					t.Errorf("%d warnings; want %d:\n%s", n, len(c.want), lines)
				}
			})
		})
	}
}
