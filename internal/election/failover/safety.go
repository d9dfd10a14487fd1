package failover

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/store"
)

// Safety is what a handle knows about commits that its store has lost, or could lose.
type Safety struct {
	// LostAt is zero if the store is not known to have lost a commit. Otherwise it may be missing any commit from before that time, by the
	// wall clock of a member or of the server.
	LostAt time.Time
	// Undated is true if LostAt is only the time at which a process noticed a failover. If none was running, that can be days later.
	Undated bool
	// Risk says how the server's settings can give two leaders unnoticed, even if the user has accepted that. It is empty if they cannot.
	Risk string
}

type safetyKey struct{}

// AskSafety returns a context for Store.List, and a function that returns the Safety as of the last successful listing.
func AskSafety(ctx context.Context) (context.Context, func() Safety) {
	var answer atomic.Pointer[Safety]
	answer.Store(&Safety{})
	return context.WithValue(ctx, safetyKey{}, &answer), func() Safety { return *answer.Load() }
}

// AnswerSafety passes the result of get to the caller of [AskSafety], if there is one. Handles call it from List.
func AnswerSafety(ctx context.Context, get func() Safety) {
	if answer, ok := ctx.Value(safetyKey{}).(*atomic.Pointer[Safety]); ok {
		answer.Store(new(get()))
	}
}

// RiskError refuses a server whose settings can give two leaders unnoticed.
type RiskError struct {
	Risk string // the setting, its harm and its remedy
	// Running is true if the settings changed after the store was opened. The error is then transient, so that members keep their terms,
	// and resume elections when the server has been fixed.
	Running bool
}

func (e *RiskError) Error() string {
	return fmt.Sprintf("%v: %s; or add accept=data-loss to the URL if you accept that risk", e.Unwrap(), e.Risk)
}

func (e *RiskError) Unwrap() error {
	if e.Running {
		return store.ErrUnavailable
	}
	return store.ErrInvalid
}
