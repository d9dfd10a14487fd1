package mysqlstore

import (
	"context"
	"database/sql"
	"strings"

	"github.com/tenure-go/tenure/store"
)

const (
	tableName = "tenure_registers"
	// format is the version of a store's rows. The row of the book has it, and a handle refuses a higher one.
	format = 1
)

// Schema returns the SQL that makes the table of all stores in the current database. It can run any number of times, and keeps the
// data. A comment at its end has the rights of a member.
func Schema() string {
	return tableSQL(tableName) + ";\n\n-- GRANT " + memberRights + " ON " + tableName + " TO 'USER'@'HOST';\n"
}

const memberRights = "SELECT, INSERT, UPDATE, DELETE"

func tableSQL(table string) string {
	return "CREATE TABLE IF NOT EXISTS " + table + ` (
  store   VARBINARY(128) NOT NULL,
  name    VARBINARY(64)  NOT NULL,
  format  INT            NOT NULL,
  version VARBINARY(32)  NOT NULL,
  server  VARBINARY(512) NOT NULL COMMENT 'the server that has written the row',
  value   MEDIUMBLOB     NOT NULL,
  PRIMARY KEY (store, name)
) ENGINE = InnoDB COMMENT = 'Tenure: leader elections'`
}

func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// locate names the table with its database, because a connection of the program may have selected another one.
func (r *registers) locate(ctx context.Context, c *conn) error {
	var database sql.NullString
	var account string
	if err := c.QueryRowContext(ctx, "SELECT DATABASE(), CURRENT_USER() FOR UPDATE").Scan(&database, &account); err != nil {
		return err
	}
	if database.String == "" {
		return refusal(store.ErrInvalid, "no database is selected: name one after the / of the DSN")
	}
	r.table = quote(database.String) + "." + quote(tableName)
	if at := strings.LastIndexByte(account, '@'); at >= 0 {
		r.account = quote(account[:at]) + "@" + quote(account[at+1:])
	}
	return nil
}

// checkTable finds a missing right now, and not at the first hand-over. It also refuses a table that a crash can empty.
func (r *registers) checkTable(ctx context.Context, c *conn) error {
	for _, statement := range []string{
		"INSERT INTO " + r.table + " (store, name, format, version, server, value) SELECT '', '', 0, '', '', '' FROM DUAL" + c.onlyOn("") +
			" ON DUPLICATE KEY UPDATE version = ''",
		"DELETE FROM " + r.table + r.noRow(c),
	} {
		if _, err := c.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	var engine sql.NullString
	_, err := r.ask(ctx, c, "(SELECT MAX(ENGINE) FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = '"+tableName+"')", &engine)
	if err == nil && engine.Valid && engine.String != "InnoDB" {
		return refusal(store.ErrUnsupported, "the table has the engine %s, which can lose commits: run ALTER TABLE %s ENGINE = InnoDB", engine.String, r.table)
	}
	return err
}
