// Package operatetest holds election scenarios that every store must pass in real time. [Run] exercises the operator's orders (transfer,
// drain, pause and depose) and checks the recorded history. The other scenarios cover faults, such as connections that silently stop
// working.
package operatetest

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

const election = "operated"

// patience is how long a step waits for an event. It is generous because the machine may be busy.
const patience = 20 * time.Second

var reason = tenure.Reason{By: "eve", Why: "to try it"}

// Run starts a three-member election, issues each kind of order, and checks the outcome. Each call of open must return a new handle to the
// same store.
func Run(ctx context.Context, open func() store.Store, ttl time.Duration) error {
	s := &scene{ttl: ttl, arena: tenuretest.NewArenaWith(tenuretest.ArenaOptions{Open: open}), nodes: map[string]*tenuretest.Node{}}
	s.view = tenure.NewView(s.arena.Store(), election)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s.done = make(chan error, 3)
	err := s.play(ctx)
	cancel()
	for range s.nodes {
		if led := <-s.done; led != nil && !errors.Is(led, context.Canceled) {
			err = errors.Join(err, fmt.Errorf("a call of Lead: %w", led))
		}
	}
	return errors.Join(err, s.arena.Close())
}

func (s *scene) play(ctx context.Context) error {
	for _, id := range []string{"a", "b", "c"} {
		if err := s.join(ctx, id); err != nil {
			return err
		}
	}
	s.arena.Observe("eve", election, nil)
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"transfer", s.transfer}, {"drain", s.drain}, {"pause", s.pause}, {"depose", s.depose}, {"depose a leader that hangs", s.deposeHung},
		{"a late unpause", s.lateUnpause}, {"a late pause", s.latePause},
	} {
		if err := step.do(ctx); err != nil {
			return errors.Join(fmt.Errorf("%s: %w", step.name, err), s.arena.Check(tenuretest.Expect{})) // the history may reveal the cause
		}
	}
	return s.arena.Check(tenuretest.Expect{})
}

type scene struct {
	ttl   time.Duration
	arena *tenuretest.Arena
	nodes map[string]*tenuretest.Node
	done  chan error // results of all calls of Lead
	view  *tenure.View
	last  tenure.Leader
	works atomic.Int64                  // token of the latest term whose leader function has started
	hang  atomic.Pointer[chan struct{}] // if set, leader functions block until this channel is closed
}

// join adds a member that campaigns continuously and writes a key in each of its terms.
func (s *scene) join(ctx context.Context, id string) error {
	n, err := s.arena.Join(ctx, tenure.Options{ID: id, TTL: s.ttl})
	if err != nil {
		return err
	}
	s.nodes[id] = n
	go func() {
		s.done <- n.Lead(ctx, election, func(ctx context.Context, term tenure.Term) error {
			l := term.(*tenure.Leadership)
			s.works.Store(int64(l.Token()))
			_ = n.Write(ctx, l, "key") // the term may have ended already
			_ = l.Announce(ctx, []byte(id))
			<-ctx.Done()
			if hang := s.hang.Load(); hang != nil {
				<-*hang
				_, _ = n.WriteAnyway(context.WithoutCancel(ctx), l, "key") // arena.Check verifies the outcome of this stale write
			}
			return nil
		}, tenure.LeadOptions{})
	}()
	return nil
}

// next waits for a leader newer than s.last, and stores it in s.last.
func (s *scene) next(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*s.ttl+patience)
	defer cancel()
	l, err := s.view.Wait(ctx, s.last.Token)
	s.last = l
	return err
}

// another returns the ID of a waiting candidate.
func (s *scene) another(ctx context.Context) (string, error) {
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); {
		all, err := s.view.Candidates(ctx)
		if err != nil {
			return "", err
		}
		for _, c := range all {
			if c.State == "waiting" {
				return c.Member, nil
			}
		}
		select {
		case <-time.After(s.ttl / 100): // poll, because there is no event for a new candidate
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	return "", errors.New("no candidate waits")
}

func (s *scene) transfer(ctx context.Context) error {
	if err := s.next(ctx); err != nil {
		return err
	}
	from := s.last
	to, err := s.another(ctx)
	if err != nil {
		return err
	}
	l, err := s.view.Transfer(ctx, from.Token, to, reason)
	if err != nil || l.Member != to || l.Token <= from.Token {
		return fmt.Errorf("from %+v to %q: got %+v, %w", from, to, l, err)
	}
	s.last = l
	if _, err := s.view.Transfer(ctx, from.Token, to, reason); !errors.Is(err, tenure.ErrChanged) {
		return fmt.Errorf("a transfer from a former leader: got %w, want ErrChanged", err)
	}
	return nil
}

func (s *scene) drain(ctx context.Context) error {
	drained := s.last.Member
	if err := tenure.Drain(ctx, s.arena.Store(), drained, reason); err != nil {
		return err
	}
	if err := s.next(ctx); err != nil {
		return err
	}
	if s.last.Member == drained {
		return fmt.Errorf("%s leads although it is drained", drained)
	}
	if _, err := s.view.Transfer(ctx, 0, drained, reason); err == nil {
		return fmt.Errorf("the seat was transferred to the drained member %s", drained)
	}
	return tenure.Undrain(ctx, s.arena.Store(), drained)
}

func (s *scene) pause(ctx context.Context) error {
	drained := s.last.Member
	if err := errors.Join(s.view.Pause(ctx, reason), tenure.Drain(ctx, s.arena.Store(), drained, reason)); err != nil {
		return err
	}
	while, cancel := context.WithTimeout(ctx, s.ttl)
	defer cancel()
	if l, err := s.view.Wait(while, s.last.Token); err == nil {
		return fmt.Errorf("%s was elected while the election was paused", l.Member)
	}
	if err := errors.Join(tenure.Undrain(ctx, s.arena.Store(), drained), s.view.Unpause(ctx)); err != nil {
		return err
	}
	return s.next(ctx)
}

func (s *scene) depose(ctx context.Context) error {
	if err := s.view.Depose(ctx, s.last.Token-1, reason); !errors.Is(err, tenure.ErrChanged) {
		return fmt.Errorf("with the token of an earlier term: got %w, want ErrChanged", err)
	}
	if err := s.view.Depose(ctx, s.last.Token, reason); err != nil {
		return err
	}
	return s.next(ctx)
}

// deposeHung deposes a leader whose function ignores cancellation while its member keeps renewing the session.
func (s *scene) deposeHung(ctx context.Context) error {
	hang := make(chan struct{})
	s.hang.Store(&hang)
	defer close(hang)
	victim := s.last
	for s.works.Load() < int64(victim.Token) { // wait for the leader function to start, or it cannot hang
		select {
		case <-time.After(time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	began := time.Now()
	if err := s.view.Depose(ctx, victim.Token, reason); err != nil {
		return err
	}
	if err := s.next(ctx); err != nil {
		return err
	}
	if took := time.Since(began); s.last.Member == victim.Member || took < victim.TTL {
		return fmt.Errorf("%s was deposed, and %s leads after %v; want another member, after at least the TTL of %v", victim.Member, s.last.Member, took, victim.TTL)
	}
	return s.nodes[victim.Member].Healthy() // deposing ends the term, but not the session
}
