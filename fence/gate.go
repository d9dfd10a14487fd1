package fence

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure"
)

// GateOptions say which requests a [Gate] admits.
type GateOptions struct {
	// Elections are those whose leaders may send requests. At least one. The name of a group of shards, such as
	// "orders", admits all its shards: every name that adds one slash and a last part, such as "orders/7".
	Elections []string
	// Optional admits requests without a token, and does not fence them. By default they are refused.
	Optional bool
	// Logger gets refused requests at level Warn, and failures of the marks at level Error. By default nothing
	// is logged.
	Logger *slog.Logger
}

// Gate admits requests of the newest leader, and refuses those of older ones. It stands where requests arrive:
// in an HTTP server ([Gate.Handler]), in a gRPC server (package fencegrpc), or anywhere else ([Gate.Do]).
//
// Check who the sender is before the gate does its part: a request with a high token locks out all leaders with
// a lower one.
//
// The [Marks] decide which token is the highest. If you remove them, the gate forgets it, too.
type Gate struct {
	marks Marks
	opts  GateOptions

	mu     sync.Mutex
	shifts map[string]*shift // the newest of each election
	epochs map[string]*epoch // the newest of each group, by the name of its floor
}

// An epoch is one count of a group.
type epoch struct {
	token  tenure.Token
	before []*shift // of earlier counts; they were running when it began
}

// A shift is all that runs for one token.
type shift struct {
	token  tenure.Token
	ctx    context.Context // ends when a newer token comes
	end    context.CancelCauseFunc
	before *shift // the last one that may still run

	// Guarded by Gate.mu.
	running int
	over    bool
	idle    chan struct{} // closed when it is over, and nothing runs
}

// NewGate returns a gate that keeps the highest tokens in marks. Errors: [tenure.ErrInvalid].
func NewGate(marks Marks, opts GateOptions) (*Gate, error) {
	if marks == nil {
		return nil, invalid("no marks; use SQLMarks or FileMarks, so that a restart does not let old leaders in")
	}
	if len(opts.Elections) == 0 {
		return nil, invalid("no elections; name those whose leaders may send requests")
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	opts.Elections = slices.Clone(opts.Elections)
	for _, election := range opts.Elections {
		if err := (Term{Election: election, Token: 1}).check(); err != nil {
			return nil, err
		}
	}
	return &Gate{marks: marks, opts: opts, shifts: map[string]*shift{}, epochs: map[string]*epoch{}}, nil
}

// Do calls f for a request that the leader of term t has sent. A zero t stands for a request without a token.
//
// When the first request of a newer leader comes, the context of f ends with [ErrStale] as its cause, and the
// newer request waits until f has returned. So f must return soon after its context has ended. What it has
// done by then stays. The first request after a change of a group's count does the same to all earlier holders.
//
// A gate knows only the requests of its own process. If several processes write to the same place, also fence that
// write with the term that [FromContext] returns.
//
// Do returns the error of f. If it has not called f, the error is ErrStale, [tenure.ErrInvalid], the cause of ctx,
// or that of the marks.
func (g *Gate) Do(ctx context.Context, t Term, f func(ctx context.Context) error) error {
	if t == (Term{}) && g.opts.Optional {
		return f(ctx)
	}
	s, before, err := g.enter(ctx, t)
	if err != nil {
		g.refused(ctx, t, err)
		return err
	}
	defer g.leave(s)
	ctx, cancel := context.WithCancelCause(context.WithValue(ctx, termKey{}, t))
	defer cancel(nil)
	defer context.AfterFunc(s.ctx, func() { cancel(context.Cause(s.ctx)) })()
	if err := wait(ctx, before); err != nil {
		g.refused(ctx, t, err)
		return err
	}
	return f(ctx)
}

type termKey struct{}

// FromContext returns the term whose leader has sent the request. It returns false if the request had no token,
// and outside of a [Gate].
func FromContext(ctx context.Context) (Term, bool) {
	t, ok := ctx.Value(termKey{}).(Term)
	return t, ok
}

// enter raises the mark, and counts a request among those of its token. It also returns the shifts that must end first.
func (g *Gate) enter(ctx context.Context, t Term) (s *shift, before []*shift, err error) {
	if err := g.checkTerm(t); err != nil {
		return nil, nil, err
	}
	floor, numbered := t.floor()
	g.mu.Lock()
	known, knownEpoch := g.shifts[t.Election], g.epochs[floor.Election]
	g.mu.Unlock()
	floorChecked, err := g.raiseMarks(ctx, t, floor)
	if err != nil {
		return nil, nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	// The marks had the token of the known shift before Raise. If they accept a lower one, they were removed, and
	// tokens begin anew. A shift that has begun since may have overtaken this request. The same goes for epochs.
	if newest := g.shifts[t.Election]; newest != known && newest.token > t.Token {
		return nil, nil, stale(t, newest.token)
	}
	if numbered {
		trustMarks := floorChecked && g.epochs[floor.Election] == knownEpoch
		if before, err = g.enterEpoch(t, floor, trustMarks); err != nil {
			return nil, nil, err
		}
	}
	s = g.shifts[t.Election]
	if s == nil || s.token != t.Token {
		s = newShift(t, s)
		g.shifts[t.Election] = s
	}
	s.running++
	for b := s.before; b != nil; b = b.before {
		before = append(before, b)
	}
	return s, before, nil
}

// checkTerm refuses a term that is invalid, or belongs to none of the gate's elections and groups.
func (g *Gate) checkTerm(t Term) error {
	if t == (Term{}) {
		return invalid("a request without a token; send it in %s", Header)
	}
	if err := t.check(); err != nil {
		return err
	}
	group := t.Election[:max(strings.LastIndex(t.Election, "/"), 0)]
	inListedGroup := slices.Contains(g.opts.Elections, group) && t.Election != group+"/"
	if !inListedGroup && !slices.Contains(g.opts.Elections, t.Election) {
		return invalid("requests of the leader of %q are not for this server; it names its elections and groups in GateOptions", t.Election)
	}
	return nil
}

// raiseMarks raises the term's mark, and reports whether the marks have also checked the floor of its group.
func (g *Gate) raiseMarks(ctx context.Context, t, floor Term) (floorChecked bool, err error) {
	if err := g.marks.Raise(ctx, t); err != nil {
		return false, err
	}
	_, keepsFloors := g.marks.(floorKeeper)
	if !keepsFloors && t.Epoch > 0 {
		return true, g.marks.Raise(ctx, floor)
	}
	return keepsFloors, nil
}

// enterEpoch returns the shifts of the group's earlier counts that must end first. It refuses a token below the newest epoch,
// unless trustMarks says that the marks have accepted it since that epoch began. Gate.mu is held.
func (g *Gate) enterEpoch(t, floor Term, trustMarks bool) (before []*shift, err error) {
	e := g.epochs[floor.Election]
	below := e != nil && t.Token < e.token
	if below && !trustMarks {
		return nil, stale(Term{Election: floor.Election, Token: t.Token}, e.token)
	}
	if t.Epoch > 0 && (e == nil || below || t.Epoch > e.token) {
		e = g.beginEpoch(floor)
	}
	if e == nil {
		return nil, nil
	}
	for len(e.before) > 0 && e.before[0].running == 0 {
		e.before = e.before[1:]
	}
	return slices.Clip(e.before), nil
}

// beginEpoch ends the shifts of the group's numbered shards below the floor. Gate.mu is held.
func (g *Gate) beginEpoch(floor Term) *epoch {
	e := &epoch{token: floor.Token}
	for election, s := range g.shifts {
		if f, numbered := (Term{Election: election}).floor(); !numbered || f.Election != floor.Election {
			continue
		}
		if s.token < e.token {
			g.shifts[election] = newShift(Term{Election: election, Token: e.token}, s)
		}
		for ; s != nil; s = s.before {
			if s.token < e.token && s.running > 0 {
				e.before = append(e.before, s)
			}
		}
	}
	g.epochs[floor.Election] = e
	return e
}

func (g *Gate) leave(s *shift) {
	g.mu.Lock()
	defer g.mu.Unlock()
	s.running--
	s.settle()
}

// newShift takes over from the one before.
func newShift(t Term, before *shift) *shift {
	s := &shift{token: t.Token, idle: make(chan struct{})}
	s.ctx, s.end = context.WithCancelCause(context.Background())
	if before != nil {
		before.over = true
		before.settle()
		before.end(stale(Term{Election: t.Election, Token: before.token}, t.Token))
	}
	for before != nil && before.running == 0 {
		before = before.before
	}
	s.before = before
	return s
}

func (s *shift) settle() {
	if s.over && s.running == 0 {
		close(s.idle)
	}
}

// wait returns when nothing runs any more in these shifts, which are over.
func wait(ctx context.Context, shifts []*shift) error {
	for _, b := range shifts {
		select {
		case <-b.idle:
		case <-ctx.Done():
			return fmt.Errorf("fence: a request with token %d has not returned: %w", b.token, context.Cause(ctx))
		}
	}
	return nil
}

func (g *Gate) refused(ctx context.Context, t Term, err error) {
	level := slog.LevelError
	if errors.Is(err, ErrStale) || errors.Is(err, tenure.ErrInvalid) || ctx.Err() != nil {
		level = slog.LevelWarn
	}
	g.opts.Logger.Log(ctx, level, "request refused", "election", t.Election, "token", int64(t.Token), "error", err)
}
