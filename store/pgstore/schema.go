package pgstore

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store"
)

const (
	// DefaultSchema is the schema of a store that names none.
	DefaultSchema = "tenure"
	// format is the version of the tables.
	format = 1
	// oldest is the oldest server that works, as server_version_num has it.
	oldest = 120000
)

//go:embed schema.sql
var schemaSQL string

// Schema returns the statements that make the tables and functions of a store, for administrators
// who do not let programs do that. Members then need the rights that Rights lists.
func Schema(name string) string {
	quote := "$$" // around the bodies of functions, which contain the name
	for strings.Contains(name, quote) {
		quote = "$_" + quote[1:]
	}
	return within(strings.ReplaceAll(schemaSQL, "$$", quote), name)
}

// Rights returns, as SQL comments, the statements that give members the rights that they need.
func Rights(name string) string {
	return within(`
-- Replace "app" by the user of your programs:
-- GRANT USAGE ON SCHEMA "tenure" TO app;
-- GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA "tenure" TO app;
`, strings.NewReplacer("\n", "\n-- ", "\r", "\r-- ").Replace(name)) // a line break would end the comment
}

// within puts the objects of a statement into a schema. Notifications are for one schema only, too.
func within(sql, schema string) string {
	if schema == "" || schema == DefaultSchema {
		return sql
	}
	return strings.NewReplacer(
		"pg_notify('tenure'", "pg_notify("+literal(channel(schema)),
		`"tenure"`, pgx.Identifier{schema}.Sanitize(),
	).Replace(sql)
}

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// channel returns the channel for the notifications of a schema.
func channel(schema string) string {
	if schema == DefaultSchema {
		return schema
	}
	const longest = 63 // bytes
	name := DefaultSchema + "/" + schema
	return strings.ToValidUTF8(name[:min(len(name), longest)], "")
}

// prepare makes the tables unless they are there, and checks that this program can use them.
func (s *Store) prepare(ctx context.Context) error {
	for range 10 { // other processes may make the tables at the same time
		var version, found int
		var exists bool
		err := s.pool.QueryRow(ctx, "SELECT current_setting('server_version_num')::int, to_regclass($1) IS NOT NULL",
			pgx.Identifier{s.schema, "state"}.Sanitize()).Scan(&version, &exists)
		if err != nil {
			return s.fail(ctx, err)
		}
		if version < oldest {
			return fmt.Errorf("%w: PostgreSQL %d: Tenure needs version %d or newer", store.ErrUnsupported, version/10000, oldest/10000)
		}
		if exists {
			err = s.pool.QueryRow(ctx, s.sql(`SELECT format FROM "tenure".state`)).Scan(&found)
			if err == nil && found > format {
				return fmt.Errorf("%w: schema %q has format %d, and this program uses format %d; upgrade this program",
					store.ErrUnsupported, s.schema, found, format)
			}
			return s.fail(ctx, err)
		}
		if s.readOnly {
			return fmt.Errorf("%w: schema %q has no tables of Tenure; start a member first, or run \"tenure schema postgres\"", store.ErrUnavailable, s.schema)
		}
		err = pgx.BeginFunc(ctx, s.pool, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, Schema(s.schema), pgx.QueryExecModeSimpleProtocol)
			return err
		})
		if err != nil && !madeByAnother(err) {
			return s.fail(ctx, err)
		}
	}
	return fmt.Errorf("%w: schema %q: others make and drop its tables all the time", store.ErrUnavailable, s.schema)
}

// madeByAnother reports whether err means that another process has just made the same object.
func madeByAnother(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	switch e.Code {
	case "23505", "42P06", "42P07", "42723", "42710", "XX000": // unique violation; duplicate schema, table, function, object; concurrent update
		return true
	}
	return false
}
