package mysqlstore

import "context"

// By default, MariaDB writes each statement's text to the binary log in addition to the changed rows, and only an administrator can turn
// that off. Our UPDATE contains the store's whole state in hexadecimal, which doubles the size of the log. For a compound statement,
// however, the server logs only the inner statement. So we wrap the UPDATE in an IF that assigns the value to a variable. A separate SET
// would cost a round trip, and a proxy could route it to a different session.

// annotates reports whether the server logs statement text, so that a compound statement would shrink the binary log. It is always false on
// Galera: Galera replays conflicting statements, and our compare-and-swap needs an accurate count of affected rows.
func (c *conn) annotates() bool {
	return c.settings["log_bin"] == "ON" && c.settings["binlog_annotate_row_events"] == "ON" && c.settings["wsrep_on"] != "ON"
}

// compound returns SQL that assigns value to valueVariable and then runs statement.
func compound(value []byte, statement string) string {
	return "IF (" + valueVariable + " := " + literal(value) + ") IS NOT NULL THEN " + statement + "; END IF"
}

const valueVariable = "@tenure_value"

// tryCompound runs a write that changes no rows. It uses that write to test whether compound statements work, since a proxy may reject them,
// and sets r.takesCompound.
func (r *registers) tryCompound(ctx context.Context, c *conn, write string) error {
	if c.annotates() {
		_, err := c.ExecContext(ctx, compound(nil, write))
		r.takesCompound = err == nil
		if !unsupported(err) {
			return err
		}
	}
	_, err := c.ExecContext(ctx, write)
	return err
}

// noRow returns a WHERE clause that matches no rows. The clause reads system variables to force row-based logging. Otherwise
// binlog_format=MIXED would log the statement even though it changes nothing.
func (r *registers) noRow(c *conn) string { return c.onlyOn("") + " AND " + r.key("") }
