package connpool

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// A logical subscriber accepts writes, so it elects a leader of its own. Its rows then collide with those of the publisher, which stops
// the whole subscription. The catalogs may look the same before and after a switch, so they cannot show which server is the right one:
//
//	event                                              the store
//	a search finds a subscriber or a publisher         waits for the hosts before it, so that all members take the same one
//	a subscriber has a higher timeline                 ignores that, unless the other server subscribes, too
//	a member uses subscribed tables                    warns, and goes on
//	a trial would stop a subscription                  refuses the server; see trial.go
//	the server hides these catalogs                    assumes that there is no logical replication
//
// A disabled subscription counts, because somebody may enable it again.

// slotSQL is true if the database may have a subscriber. Some tools for change data capture look the same.
const slotSQL = `EXISTS (SELECT FROM pg_replication_slots WHERE database = current_database() AND plugin = 'pgoutput')`

// tablesSQL selects the tables of a store. Unlike to_regclass, it needs no right on the schema.
func tablesSQL(schema string) string {
	return `SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		WHERE relname = ANY ('{state,leases,entries,log}') AND nspname = ` + schema
}

// SubscribedSQL is true if a subscription has a table of the store. Here and in tablesSQL, schema is an expression.
func SubscribedSQL(schema string) string {
	return `EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid IN (` + tablesSQL(schema) + `))`
}

// catalogShows evaluates a condition during a login. A hidden catalog shows nothing.
func catalogShows(ctx context.Context, conn *pgconn.PgConn, condition string) (bool, error) {
	row, err := onlyRow(ctx, conn, 1, "SELECT "+condition)
	if pgerr.HidesCatalog(err) {
		return false, nil
	}
	return err == nil && string(row[0]) == "t", err
}

// logicalRole is the part that a database has in logical replication.
type logicalRole int

const (
	noLogicalRole     logicalRole = iota // or the search has not asked
	logicalPublisher                     // of the store's tables
	logicalSubscriber                    // of any table
)

// askLogicalRole ignores errors, because they must not lock a member out.
func askLogicalRole(ctx context.Context, conn *pgconn.PgConn, schema string) logicalRole {
	ctx, cancel := context.WithTimeout(ctx, HostTimeout)
	defer cancel()
	row, err := onlyRow(ctx, conn, 2, `SELECT EXISTS (SELECT FROM pg_subscription_rel), `+slotSQL+`
		AND EXISTS (SELECT FROM pg_publication_tables WHERE tablename = 'log' AND schemaname = `+Literal(schema)+`)`)
	switch {
	case err != nil:
	case string(row[0]) == "t":
		return logicalSubscriber
	case string(row[1]) == "t":
		return logicalPublisher
	}
	return noLogicalRole
}

// Literal quotes a text for SQL.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
