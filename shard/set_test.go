package shard

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// kubeSized are registers with the limit of Kubernetes, which is the lowest.
type kubeSized struct{ regstore.Registers }

func (kubeSized) Limit() int { return 190_000 }

func kubeSizedStore() store.Store {
	return regstore.New(kubeSized{regstore.NewMemory()}, regstore.Options{Name: "small"})
}

func paddedNames(n, length int) Spec {
	var s Spec
	for i := range n {
		s.Names = append(s.Names, fmt.Sprintf("%0*d", length, i))
	}
	return s
}

func TestSetRefusesBadInputAndChangesNothing(t *testing.T) {
	onStage(t, func(s stage) {
		s.st = kubeSizedStore()
		defer s.st.Close()
		defer s.elect("a", "election").Close()
		_, err := once.Do(s.Context(), s.st, "job", once.Every(time.Hour), func(context.Context, once.Run) error { return nil }, once.Options{})
		s.must(err)
		s.set("counted", Spec{Count: 2})
		s.set("named", paddedNames(2, 1))
		before, one := s.revision(), Spec{Count: 1}
		for _, c := range []struct {
			group string
			spec  Spec
			want  string
		}{
			{"g", Spec{}, "0 shards; give a count from 1 to 100000"},
			{"counted", Spec{Count: -1}, "-1 shards"},
			{"counted", Spec{Count: MaxCount + 1}, "100001 shards; give"},
			{"counted", Spec{Count: MaxCountSmall + 1}, "the limit for small is 1024"},
			{"g", Spec{Count: 1, Names: []string{"a"}}, "both a shard count and shard names"},
			{"named", Spec{Names: []string{"a", "b", "a"}}, `duplicate shard name "a"`},
			{"g", Spec{Names: []string{""}}, "empty shard name"},
			{"g", Spec{Names: []string{"\xff"}}, "not UTF-8"},
			{"g", paddedNames(1, MaxName+1), "the limit is 256"},
			{"g", paddedNames(300, MaxName), "the limit for small is 65536"},
			{strings.Repeat("g", 100), Spec{Count: MaxCountSmall}, "the limit for small is 95000"},
			{"", one, "empty group name"},
			{strings.Repeat("g", MaxName+1), one, "group name of 257 bytes"},
			{"election", one, "is already an election"},
			{"job", one, "is already a job"},
			{"named", one, "cannot switch"},
			{"counted", paddedNames(2, 1), "cannot switch"},
		} {
			err := Set(s.Context(), s.st, c.group, c.spec)
			if s.want(err, tenure.ErrInvalid); !strings.Contains(err.Error(), c.want) {
				s.Errorf("got %v, want %s", err, c.want)
			}
		}
		s.want(Set(s.Context(), nil, "g", one), tenure.ErrInvalid)
		s.set("counted", Spec{Count: 2}) // the same count must not restart the shards
		if s.revision() != before {
			s.Error("the store has changed")
		}
	})
}

// race runs change between the read and the commit of call.
func (s stage) race(call func(store.Store) error, change func()) error {
	remove := s.faulty.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpCommit})
	done := make(chan error)
	go func() { done <- call(s.faulty) }()
	synctest.Wait()
	change()
	remove()
	return <-done
}

func TestSetLosesARaceWithAnElection(t *testing.T) {
	onStage(t, func(s stage) {
		var m *tenure.Member
		err := s.race(func(st store.Store) error { return Set(s.Context(), st, "g", Spec{Count: 1}) }, func() { m = s.elect("a", "g") })
		defer m.Close()
		s.want(err, tenure.ErrInvalid)
	})
}

func TestSetLosesARaceWithAJob(t *testing.T) {
	onStage(t, func(s stage) {
		s.want(s.race(func(st store.Store) error { return Set(s.Context(), st, "g", Spec{Count: 1}) }, func() {
			_, err := once.Do(s.Context(), s.st, "g", once.Every(time.Hour), func(context.Context, once.Run) error { return nil }, once.Options{})
			s.must(err)
		}), tenure.ErrInvalid)
	})
}

func TestDeleteLosesARaceWithAPlanner(t *testing.T) {
	onStage(t, func(s stage) {
		s.set("g", Spec{Count: 1})
		var m *tenure.Member
		err := s.race(func(st store.Store) error { return Delete(s.Context(), st, "g") }, func() { m = s.elect("a", "g") })
		defer m.Close()
		s.want(err, ErrInUse)
	})
}

// starter is a member that is about to join the group g with one shard.
func starter(st store.Store) *runner {
	return &runner{Store: st, Warn: func(string, ...any) {}, group: "g", opts: Options{Count: 1}}
}

func TestTheFirstSpecWins(t *testing.T) {
	onStage(t, func(s stage) {
		var got specRecord
		s.must(s.race(func(st store.Store) (err error) {
			got, err = starter(st).enter(s.Context())
			return err
		}, func() { s.set("g", Spec{Count: 2}) }))
		if got.Count != 2 {
			s.Errorf("got %+v", got)
		}
	})
}

func TestAGroupThatLostItsSpecIsNoForeignElection(t *testing.T) {
	onStage(t, func(s stage) {
		defer s.elect("a", "g").Close()
		defer s.elect("b", memberElection("g", "b")).Close()
		s.set("g", Spec{Count: 1})
	})
}

func TestAnUnreadableSpecCanOnlyBeDeleted(t *testing.T) {
	onStage(t, func(s stage) {
		s.write(store.Put(specKey("g"), []byte(`{"v":2,"count":1}`), store.NoLease))
		s.want(Set(s.Context(), s.st, "g", Spec{Count: 1}), tenure.ErrCorrupt)
		_, err := starter(s.st).enter(s.Context())
		s.want(err, tenure.ErrCorrupt)
		if text := err.Error(); !strings.Contains(text, "upgrade") || strings.Contains(text, "delete") {
			t.Errorf("the advice for a newer format: %s", text)
		}
		s.must(Delete(s.Context(), s.st, "g"))
	})
}

func TestDeleteRefusesWhileMembersRun(t *testing.T) {
	onStage(t, func(s stage) {
		s.want(Delete(s.Context(), s.st, "g"), ErrNoGroup)
		s.set("g", Spec{Count: 2})
		var a store.LeaseID
		err := s.race(func(st store.Store) error { return Delete(s.Context(), st, "g") }, func() { a = s.join("g", "a"); s.plan("g") })
		s.want(err, ErrInUse)
		s.must(s.st.Revoke(s.Context(), a))
		s.must(Delete(s.Context(), s.st, "g"))
		if l, err := s.st.List(s.Context(), store.Prefix("")); err != nil || len(l.Entries) > 0 {
			s.Errorf("left: %v, %v", l.Entries, err)
		}
	})
}

// Over a small store, nobody ends the lease of the last member.
func TestDeleteNoticesThatTheLastMemberIsDead(t *testing.T) {
	onStage(t, func(s stage) {
		registers := regstore.NewMemory()
		s.st = regstore.New(registers, regstore.Options{})
		s.set("g", Spec{Count: 2})
		s.join("g", "a")
		s.must(s.st.Close())
		time.Sleep(2 * time.Hour) // virtual time: the lease is overdue
		st := regstore.New(registers, regstore.Options{})
		defer st.Close()
		s.must(Delete(s.Context(), st, "g"))
	})
}

func TestTheLargestGroupsFitIntoTheSmallestStore(t *testing.T) {
	testenv.Slow(t)
	for group, spec := range map[string]Spec{strings.Repeat("g", 48): {Count: MaxCountSmall}, "tenants": paddedNames(MaxCountSmall, 20)} {
		onStage(t, func(s stage) {
			s.st = kubeSizedStore()
			defer s.st.Close()
			s.set(group, spec)
			for i := range 20 {
				id := fmt.Sprint("worker-7d9f8b6c5-", i)
				defer s.elect(id, memberElection(group, id)).Close()
				s.join(group, id)
			}
			s.plan(group)
			if status, err := Read(s.Context(), s.st, group); err != nil || len(status.Free) > 0 {
				s.Errorf("%d shards are free: %v", len(status.Free), err)
			}
		})
	}
}
