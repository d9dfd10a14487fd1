//go:build unix

package mysqlstore

import (
	"context"
	"database/sql"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

func TestHandlesLeaveALockedNodeOfGalera(t *testing.T) {
	t.Parallel()
	round.Only(t, "stores")
	nodes := mysqltest.NewGalera(t, 2)
	url := mysqltest.URL(mysqltest.User, nodes[0].Addr()+","+nodes[1].Addr())
	writer, reader := opened(t, url), opened(t, url)
	testenv.Check(t, put(t.Context(), writer, "before"))

	db, err := sql.Open("mysql", nodes[0].DSN())
	testenv.Check(t, err)
	defer db.Close()
	nodes[0].Must(t, "GRANT RELOAD ON *.* TO "+mysqltest.User)
	_, err = db.ExecContext(t.Context(), "FLUSH TABLES WITH READ LOCK")
	testenv.Check(t, err)

	testenv.Eventually(t, "a write succeeds", func() bool { return put(t.Context(), writer, "during") == nil })
	testenv.Eventually(t, "a reader sees it", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		l, _ := reader.List(ctx, store.Keys("during"))
		return len(l.Entries) == 1
	})
	testenv.Check(t, put(t.Context(), opened(t, url), "by a new handle"))

	testenv.Check(t, db.Close())
	for _, node := range nodes {
		testenv.Eventually(t, "the node is taken aside", func() bool {
			_, err := node.SQL(t.Context(), "SET GLOBAL wsrep_desync = ON")
			return err == nil
		})
	}
	testenv.Check(t, put(t.Context(), opened(t, url), "without a synced node"))
}
