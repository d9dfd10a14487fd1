package once_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestDeleteRemovesOneJobEntirely(t *testing.T) {
	inOffice(t, func(t *testing.T, o *office) {
		keys := func() (all []string) {
			l, err := o.st.List(t.Context(), store.Prefix(""))
			o.check(err)
			for _, e := range l.Entries {
				all = append(all, e.Key)
			}
			return all
		}
		_, err := once.Do(t.Context(), o.st, "n/2", once.Every(time.Hour), nothing, o.options("a"))
		o.check(err)
		others := fmt.Sprint(keys())
		for hour := 1; hour <= 20; hour++ { // more than MaxOps
			o.until(fmt.Sprint(hour, "h")).run("a", once.Every(time.Hour), &once.ExitError{Code: 1, Output: "why"})
		}
		_, err = once.Now(t.Context(), o.st, "n", nothing, o.options("a"))
		o.check(errors.Join(err, tenure.NewView(o.st, "n").Pause(t.Context(), tenure.Reason{}), once.Delete(t.Context(), o.st, "n")))
		if left := fmt.Sprint(keys()); left != others {
			t.Errorf("left: %s, want %s", left, others)
		}
		if err := once.Delete(t.Context(), o.st, "n"); !errors.Is(err, once.ErrNoJob) {
			t.Errorf("again: %v", err)
		}
	})
}

func TestDeleteWorksInAFullStore(t *testing.T) {
	overSmall(t, func(t *testing.T, _ small, hosts []*host) {
		h := hosts[0]
		if _, err := h.do(t.Context(), nothing); err != nil {
			t.Fatal(err)
		}
		fill(t.Context(), t, h)
		if err := once.Delete(t.Context(), h, "nightly"); err != nil {
			t.Fatal(err)
		}
		if jobs, err := once.Jobs(t.Context(), h); len(jobs) != 0 || err != nil {
			t.Errorf("%+v, %v", jobs, err)
		}
	})
}

func TestDeleteLeavesTheOldStoreOfAMoveClosed(t *testing.T) {
	inOffice(t, func(t *testing.T, o *office) {
		from, to := regstore.New(regstore.NewMemory(), regstore.Options{Name: "old"}), regstore.New(regstore.NewMemory(), regstore.Options{Name: "new"})
		defer func() { o.check(errors.Join(from.Close(), to.Close())) }()
		_, err := once.Do(t.Context(), from, "n", once.Every(time.Hour), nothing, o.options("a"))
		o.check(errors.Join(err, move.Election(t.Context(), from, to, "n", move.Options{}), once.Delete(t.Context(), from, "n")))
		if s, err := tenure.NewView(from, "n").Status(t.Context()); s.Paused == nil || err != nil {
			t.Errorf("the old store: %+v, %v", s, err)
		}
		if j, err := once.ReadJob(t.Context(), to, "n"); j.Schedule != "@every 1h" || len(j.Runs) != 1 || err != nil {
			t.Errorf("the new store: %+v, %v", j, err)
		}
	})
}
