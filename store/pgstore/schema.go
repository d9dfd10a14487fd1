package pgstore

import (
	_ "embed"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

const (
	// DefaultSchema is the schema that is used if Options.Schema is empty.
	DefaultSchema = "tenure"
	// format is the version of the tables. Members refuse a higher version, so don't raise it while the last release can still use the tables.
	format = 1
	// oldest is the oldest supported server version, in the format of server_version_num.
	oldest = 120000
)

//go:embed schema.sql
var schemaSQL string

// Schema returns the SQL that creates a store's tables and functions, or upgrades them while members run. It is for administrators who
// don't let programs change the schema. Members then need the privileges that Rights lists.
func Schema(name string) string {
	unused := func(quote string) string { // find a dollar quote that does not occur in the schema name
		for strings.Contains(name, quote) {
			quote = "$_" + quote[1:]
		}
		return quote
	}
	return within(strings.NewReplacer("$$", unused("$$"), "$all$", unused("$all$")).Replace(schemaSQL), name)
}

// Rights returns, as SQL comments, the GRANT statements for the privileges that members need.
func Rights(name string) string {
	return within(`
-- Replace "app" by the user of your programs:
-- GRANT USAGE ON SCHEMA "tenure" TO app;
-- GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA "tenure" TO app;
-- GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA "tenure" TO app;
`, strings.NewReplacer("\n", "\n-- ", "\r", "\r-- ").Replace(name)) // a line break would end the comment
}

// within rewrites SQL that was written for the default schema to use the given one. That includes the notification channel, so each schema
// gets its own notifications.
func within(sql, schema string) string {
	if schema == "" || schema == DefaultSchema {
		return sql
	}
	return strings.NewReplacer(
		"pg_notify('tenure'", "pg_notify("+connpool.Literal(channel(schema)),
		`'"tenure"'`, connpool.Literal(pgx.Identifier{schema}.Sanitize()),
		`"tenure"`, pgx.Identifier{schema}.Sanitize(),
	).Replace(sql)
}

// channel returns the name of a schema's public notification channel; see feed_secret.go. Names are truncated, so two schemas with long
// names may share a channel.
func channel(schema string) string {
	if schema == DefaultSchema {
		return schema
	}
	const longest = 63 // PostgreSQL's limit for names, in bytes
	return cut.Head(DefaultSchema+"/"+schema, longest)
}
