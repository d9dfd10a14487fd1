package store_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

type wrapper struct{ store.Store }

func (w wrapper) Unwrap() store.Store { return w.Store }

// ailing is a driver with all optional methods. Each reports errAiling.
type ailing struct{ store.Store }

var errAiling = errors.New("ailing")

func (ailing) Warning() string                                       { return errAiling.Error() }
func (ailing) Raise(context.Context, store.Revision) error           { return errAiling }
func (ailing) AwaitOverdue(context.Context) ([]store.LeaseID, error) { return nil, errAiling }

func (ailing) Now(context.Context) (time.Time, error) { return time.Time{}, errAiling }

func (ailing) OnTrouble(report func(error)) func() {
	report(errAiling)
	return func() {}
}

func TestAWrapperNeedsOnlyUnwrap(t *testing.T) {
	base := memstore.New()
	defer func() { _ = base.Close() }()
	st := wrapper{store.Sub(wrapper{ailing{base}}, "a/")}
	var trouble error
	store.OnTrouble(st, func(err error) { trouble = err })()
	_, overdue := store.AwaitOverdue(t.Context(), st)
	_, now := store.Now(t.Context(), st)
	for name, err := range map[string]error{"Now": now, "OnTrouble": trouble, "AwaitOverdue": overdue, "Raise": store.Raise(t.Context(), st, 9)} {
		if !errors.Is(err, errAiling) {
			t.Errorf("%s has not reached the driver: %v", name, err)
		}
	}
	if warning, path := store.Warning(st), store.Path(st, "k"); warning != "ailing" || path != "a/k" {
		t.Errorf("the warning is %q, and the path %q", warning, path)
	}
}

func TestAWrapperWithoutUnwrapHidesNoPrefix(t *testing.T) {
	type plain struct{ store.Store }
	base := memstore.New()
	defer func() { _ = base.Close() }()
	if got := store.Path(plain{store.Sub(plain{store.Sub(base, "a/")}, "b/")}, "k"); got != "a/b/k" {
		t.Errorf("the path is %q, want a/b/k", got)
	}
}
