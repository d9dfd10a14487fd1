package tenure

import (
	"reflect"
	"sync"

	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
)

// heldHere has the terms that members of this process hold. With it a View knows them before
// its Observe does, so a program that asks "do I lead?" at the start of its function gets the
// right answer.
var heldHere sync.Map // seat -> *Leadership

// seat is an election over one store.
type seat struct {
	st       store.Store
	election string
}

// seatOf returns false if the store is of a type that cannot be compared, such as a struct with
// a slice.
func seatOf(st store.Store, election string) (seat, bool) {
	return seat{st, election}, reflect.ValueOf(st).Comparable()
}

func (l *Leadership) show() {
	if at, ok := seatOf(l.s.m.st, l.c.election); ok {
		heldHere.Store(at, l)
	}
}

func (l *Leadership) hide() {
	if at, ok := seatOf(l.s.m.st, l.c.election); ok {
		heldHere.CompareAndDelete(at, l)
	}
}

// ledHere returns the leader if it is a member of this process.
func (v *View) ledHere() (Leader, bool) {
	at, ok := seatOf(v.st, v.election)
	if !ok {
		return Leader{}, false
	}
	found, ok := heldHere.Load(at)
	if !ok {
		return Leader{}, false
	}
	l := found.(*Leadership)
	return Leader{
		Member: l.Member(), Endpoint: l.s.m.opts.Endpoint, Token: l.token,
		Session: protocol.SessionID(l.s.lease.ID), TTL: l.s.lease.TTL,
	}, l.Held()
}
