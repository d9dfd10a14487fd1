package core_test

import (
	"context"
	"iter"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

func TestASlowObserverDoesNotEraseANewerLeader(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		first, err := w.join("a").Campaign(t.Context(), "x", tenure.CampaignOptions{})
		w.must(err)
		view := w.view("x")
		next, stop := iter.Pull2(view.Observe(t.Context()))
		defer stop()
		_, err, _ = next()
		w.must(err)
		w.must(first.Resign(t.Context()))
		_, err = w.join("b").Campaign(t.Context(), "x", tenure.CampaignOptions{})
		w.must(err)
		_, _, err = view.Read(t.Context())
		w.must(err)
		event, err, _ := next()
		w.must(err)
		if leader, _ := view.Leader(); event.Kind != tenure.Vacant || leader.Member != "b" {
			t.Errorf("after the late event %+v, the leader is %q", event, leader.Member)
		}
	})
}

// hiding stands for a handle that may not write. It hides the keys of dead members, and so has no new revision for their end.
type hiding struct {
	store.Store
	at store.Revision // 0: it hides nothing
}

func (h *hiding) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if h.at != 0 {
		return store.Listing{Revision: h.at}, nil
	}
	return h.Store.List(ctx, q)
}

func TestAViewForgetsAHiddenLeaderThatALaterReadHasShown(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		term, err := w.join("a").Campaign(t.Context(), "x", tenure.CampaignOptions{})
		w.must(err)
		w.join("b") // raises the revision
		handle := &hiding{Store: w.st}
		view := tenure.NewView(handle, "x")
		_, _, err = view.Read(t.Context())
		w.must(err)
		handle.at = term.Token()
		next, stop := iter.Pull2(view.Observe(t.Context()))
		defer stop()
		_, err, _ = next()
		w.must(err)
		if leader, leads := view.Leader(); leads {
			t.Errorf("the dead member %s still leads", leader.Member)
		}
	})
}
