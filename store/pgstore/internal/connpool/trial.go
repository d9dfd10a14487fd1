package connpool

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// trialRemedy suggests a new database rather than a new schema, because a publication may include a new schema, too.
const trialRemedy = "to test this server, create an empty database on it, and use that database in the URL"

// HarmError says why "tenure verify" and "tenure bench" must not write to a server.
type HarmError struct{ error }

// guardTrial makes a login fail if a trial ("tenure verify" or "tenure bench") would create tables that stop a subscription. Every login
// is checked, because a later one may reach a different server. The check runs after the host has been chosen, so a trial never falls back
// to a host that members would not use.
func guardTrial(conf *pgconn.Config, schema string) {
	after := conf.AfterConnect
	conf.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if err := checkTrial(ctx, conn, schema); err != nil || after == nil {
			return err
		}
		return after(ctx, conn)
	}
}

func checkTrial(ctx context.Context, conn *pgconn.PgConn, schema string) error {
	ctx, cancel := context.WithTimeout(ctx, LoginTimeout)
	defer cancel()
	if published, err := publishesNewTables(ctx, conn, schema); !published {
		return err
	}
	return HarmError{fmt.Errorf("schema %q has no Tenure tables yet; a publication would include them, which would stop every subscriber that lacks them; %s",
		schema, trialRemedy)}
}

// publishesNewTables reports whether the store's tables don't exist yet, and would be published to a subscriber as soon as they are
// created.
func publishesNewTables(ctx context.Context, conn *pgconn.PgConn, schema string) (bool, error) {
	if possible, err := catalogShows(ctx, conn, "NOT EXISTS ("+tablesSQL(Literal(schema))+") AND "+slotSQL); !possible {
		return false, err
	}
	if all, err := catalogShows(ctx, conn, "EXISTS (SELECT FROM pg_publication WHERE puballtables)"); all || err != nil {
		return all, err
	}
	// Servers before version 15 lack this catalog.
	return catalogShows(ctx, conn, "EXISTS (SELECT FROM pg_publication_namespace JOIN pg_namespace n ON n.oid = pnnspid WHERE nspname = "+Literal(schema)+")")
}
