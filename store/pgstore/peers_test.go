//go:build unix

package pgstore

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestWithPeersATransactionHasTheTimeOfTheLease(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	url := newDatabase(t)
	conn, _ := ledger(t, url)
	st := open(t, url, Options{})
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: time.Hour, PeerListen: "127.0.0.1", PeerTimeout: time.Minute})
	testenv.Check(t, err)
	defer func() { _ = m.Close() }()
	testenv.Check(t, m.Lead(ctx, "x", func(ctx context.Context, term tenure.Term) error {
		return st.Tx(ctx, conn, term, func(tx pgx.Tx) error {
			var limit time.Duration
			err := tx.QueryRow(ctx, `SELECT current_setting('statement_timeout')::interval`).Scan(&limit)
			if left := time.Until(term.Until()); limit < 30*time.Minute || left > time.Minute {
				t.Errorf("the transaction has %v, and the term has %v", limit, left)
			}
			return err
		})
	}, tenure.LeadOptions{}))
}
