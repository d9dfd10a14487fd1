package tenure_test

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestAMemberWarnsOfTheOrdersThatTheStoreHasLost(t *testing.T) {
	const election, id = "-it's", "host-a"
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
			bubble(t, func(t *testing.T, w *world) {
				ctx, registers := t.Context(), regstore.NewMemory()
				open := func() store.Store {
					st := regstore.New(registers, regstore.Options{Name: "registers"})
					t.Cleanup(func() { _ = st.Close() })
					return st
				}
				var backup []byte
				after := func(step string, err error) {
					w.must(err)
					w.pass(ttl)
					if step == c.backup {
						backup, _, err = registers.Load(ctx, regstore.Book)
						w.must(err)
					}
				}
				operator := open()
				view := tenure.NewView(operator, election)
				after("open", nil)

				var log logged
				a := &node{w: w, st: faultstore.New(open()), told: &told{}}
				after("join", a.join(tenure.Options{ID: id, Logger: log.logger(), Trace: &tenure.Trace{
					Trouble: func(election, request string, err error) {
						if request == "keep an order" {
							a.told.add("%s: %v", election, err)
						}
					},
				}}))
				w.must(view.Pause(ctx, tenure.Reason{}))
				a.lead(election, tenure.LeadOptions{}, nil)
				after("pause", nil)
				after("drain", tenure.Drain(ctx, operator, id, tenure.Reason{}))
				if c.lifted {
					w.must(view.Unpause(ctx))
					after("lift", tenure.Undrain(ctx, operator, id))
				}
				_, err := operator.Commit(ctx, store.Tx{Then: []store.Op{store.Put("data/x", nil, store.NoLease)}})
				after("write", err) // so that every backup lacks a commit

				heal := func() {}
				if c.away {
					heal = a.cut()
				}
				_, version, err := registers.Load(ctx, regstore.Book)
				w.must(err)
				_, err = registers.Swap(ctx, regstore.Book, version, backup)
				w.must(err)
				_, _ = operator.List(ctx, store.Keys("data/x")) // notices the loss
				w.pass(6 * ttl)
				heal()
				w.pass(6 * ttl)
				w.must(a.Healthy())
				equal(t, "troubles", a.told.all(), c.want)

				heal = a.cut() // a later session repeats nothing
				w.pass(3 * ttl)
				heal()
				w.pass(6 * ttl)
				lines := strings.Join(log.all(), "\n")
				if n := strings.Count(lines, "WARN the store may have lost an order"); n != len(c.want) {
					t.Errorf("%d warnings; want %d:\n%s", n, len(c.want), lines)
				}
			})
		})
	}
}
