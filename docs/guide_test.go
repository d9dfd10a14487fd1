package docs_test

import (
	"context"
	"errors"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

// guide/programs.md quotes these functions.

func leadAsMember(ctx context.Context, st store.Store, work func(context.Context, tenure.Term) error) error {
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "host-a", Endpoint: "10.0.0.1:8080"})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "worker", work, tenure.LeadOptions{Retry: true})
}

func leadIfFree(ctx context.Context, m *tenure.Member, work func(context.Context, tenure.Term) error) error {
	err := m.TryLead(ctx, "reindex", work, tenure.LeadOptions{})
	if errors.Is(err, tenure.ErrTaken) {
		return nil // another replica leads, or an operator has ordered a pause or a drain
	}
	return err
}

var _, _ = leadAsMember, leadIfFree
