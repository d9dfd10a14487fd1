package operatetest

import (
	"context"
	"errors"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

// withholding is a Store that captures a commit instead of sending it.
type withholding struct {
	store.Store
	tx store.Tx
}

func (w *withholding) Commit(_ context.Context, tx store.Tx) (store.Result, error) {
	w.tx = tx
	return store.Result{}, store.ErrUnavailable
}

// lateUnpause checks that a delayed unpause cannot remove a newer pause. The second pause writes the same value as the first, but the store
// must still assign a new revision, which invalidates the delayed request.
func (s *scene) lateUnpause(ctx context.Context) error {
	if err := s.view.Pause(ctx, reason); err != nil {
		return err
	}
	late := &withholding{Store: s.arena.Store()}
	if err := tenure.NewView(late, election).Unpause(ctx); len(late.tx.Then) == 0 {
		return errors.Join(errors.New("the unpause has sent no write"), err)
	}
	if err := s.view.Pause(ctx, reason); err != nil {
		return err
	}
	res, err := late.Store.Commit(ctx, late.tx)
	if err != nil && !errors.Is(err, store.ErrConflict) {
		return err
	}
	if res.Committed {
		return errors.New("it has lifted a newer pause")
	}
	return s.view.Unpause(ctx)
}

// latePause checks that a delayed pause has no effect after an unpause, although that has found nothing to delete.
func (s *scene) latePause(ctx context.Context) error {
	late := &withholding{Store: s.arena.Store()}
	if err := tenure.NewView(late, election).Pause(ctx, reason); len(late.tx.Then) == 0 {
		return errors.Join(errors.New("the pause has sent no write"), err)
	}
	if err := s.view.Unpause(ctx); err != nil {
		return err
	}
	res, err := late.Store.Commit(ctx, late.tx)
	if res.Committed {
		return errors.New("it has paused the election after the unpause")
	}
	if errors.Is(err, store.ErrConflict) {
		return nil
	}
	return err
}
