package service_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/memstore"
)

const hungText = "a round of the loop took more than 10s"

func countRounds[T tenure.Term](n *atomic.Int32) func(context.Context, T) error {
	return service.Loop(time.Second, 10*time.Second, func(context.Context, T) error {
		n.Add(1)
		return nil
	})
}

func TestAHungLeaderIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		var rounds atomic.Int32
		stopA := start(t, named(st, "a"), service.Loop(time.Second, 10*time.Second, idle))
		stopB := start(t, named(st, "b"), countRounds[tenure.Term](&rounds))
		pass(70*time.Second + time.Second/2)
		terms, err := tenure.NewView(st, "a/b").History(t.Context())
		testenv.Check(t, err)
		if len(terms) != 2 || !strings.Contains(terms[0].Cause+terms[1].Cause, hungText) || rounds.Load() != 61 {
			t.Errorf("%d rounds of the second leader, and the history is %+v", rounds.Load(), terms)
		}
		testenv.Check(t, errors.Join(stopA(), stopB()))
	})
}

func TestAHungShardMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		var rounds atomic.Int32
		a, b := named(st, "a"), named(st, "b")
		a.Shard("g", shard.Options{Count: 1}, service.Loop(time.Second, 10*time.Second, hold))
		b.Shard("g", shard.Options{Count: 1}, countRounds[*shard.Term](&rounds))
		stopA := start(t, a, nil)
		pass(5 * time.Second)
		stopB := start(t, b, nil)
		for range 20 {
			if pass(time.Second); rounds.Load() > 0 {
				break
			}
		}
		s, err := shard.Read(t.Context(), st, "g")
		if err != nil || len(s.Troubles) != 1 || !strings.Contains(s.Troubles[0].Error, hungText) || rounds.Load() == 0 {
			t.Errorf("%d rounds on the second member, and the status is %+v, %v", rounds.Load(), s, err)
		}
		testenv.Check(t, errors.Join(stopA(), stopB()))
	})
}

func TestALoopEndsWithTheErrorOfARound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		failure := errors.New("no connection")
		err := named(st, "a").Run(t.Context(), service.Loop(time.Second, time.Second, func(context.Context, tenure.Term) error { return failure }))
		if !errors.Is(err, failure) {
			t.Errorf("got %v", err)
		}
	})
}
