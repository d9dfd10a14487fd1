package connpool

import (
	"context"
	"errors"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// A logical subscriber accepts writes, so it would elect its own leader. Its rows would then collide with the publisher's, which stops the
// whole subscription. The store does the following:
//
//	event                                              what the store does
//	a login finds subscribed tables                    rejects the server, unless the store only reads
//	a write reaches subscribed tables anyway           fails, because of a trigger in schema.sql; the store logs in again
//	a search finds a subscriber or a publisher         waits for the hosts before it, so that all members choose the same one
//	a subscriber has a higher timeline                 ignores that, unless the other server is a subscriber, too
//	the server hides these catalogs                    assumes that there is no logical replication
//
// A disabled subscription counts, because somebody may enable it again.

var errSubscriber = errors.New("the server is a logical subscriber of Tenure's tables" + pgerr.OnSubscriber)

// slotSQL is true if the database has a replication slot that may belong to a subscriber. Some change data capture tools use the same kind
// of slot.
const slotSQL = `EXISTS (SELECT FROM pg_replication_slots WHERE database = current_database() AND plugin = 'pgoutput')`

// tablesSQL selects the OIDs of a store's tables. Unlike to_regclass, it needs no privilege on the schema.
func tablesSQL(schema string) string {
	return `SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		WHERE relname = ANY ('{state,leases,entries,log}') AND nspname = ` + schema
}

// SubscribedSQL returns an expression that is true if a subscription includes one of the store's tables. Here and in tablesSQL, schema is
// an SQL expression, not a bare name.
func SubscribedSQL(schema string) string {
	return `EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid IN (` + tablesSQL(schema) + `))`
}

// catalogShows evaluates an SQL condition during a login. It returns false if the catalog is missing or the user may not read it.
func catalogShows(ctx context.Context, conn *pgconn.PgConn, condition string) (bool, error) {
	row, err := onlyRow(ctx, conn, 1, "SELECT "+condition)
	if pgerr.HidesCatalog(err) {
		return false, nil
	}
	return err == nil && string(row[0]) == "t", err
}

// logicalRole is a database's role in logical replication.
type logicalRole int

const (
	noLogicalRole     logicalRole = iota // none, or not checked
	logicalPublisher                     // it publishes the store's tables
	logicalSubscriber                    // it subscribes to any table
)

// askLogicalRole returns the database's role in logical replication. It ignores errors, because they must not keep a member from
// connecting.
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

// Literal quotes text as an SQL string literal. In an ordinary literal, the meaning of a backslash depends on standard_conforming_strings,
// so text with a backslash gets an escape string. Its backslashes are written in octal, because some client encodings would take the first
// of two for the end of a character.
func Literal(text string) string {
	quoted := "'" + strings.ReplaceAll(text, "'", "''") + "'"
	if strings.Contains(text, `\`) {
		return "E" + strings.ReplaceAll(quoted, `\`, `\134`)
	}
	return quoted
}
