package mysqlstore

import "context"

// By default MariaDB logs the text of a statement beside its rows, and only an administrator may switch that off. The text has the book in
// hexadecimal, so it doubles the binary log. Of a compound statement the server logs only the inner one. So the outer one puts the book
// into a variable. A separate SET would cost a round trip, and a proxy could send it to another session.

// annotates reports whether a compound statement would shrink the binary log. Galera keeps plain statements: it replays those that
// conflict, and a swap depends on their count of rows.
func (c *conn) annotates() bool {
	return c.settings["log_bin"] == "ON" && c.settings["binlog_annotate_row_events"] == "ON" && c.settings["wsrep_on"] != "ON"
}

// compound returns a statement that assigns a value to valueVariable, and then runs another one.
func compound(value []byte, statement string) string {
	return "IF (" + valueVariable + " := " + literal(value) + ") IS NOT NULL THEN " + statement + "; END IF"
}

const valueVariable = "@tenure_value"

// tryCompound finds out whether a proxy refuses compound statements. Its own changes no row.
func (r *registers) tryCompound(ctx context.Context, c *conn) error {
	if !c.annotates() {
		return nil
	}
	_, err := c.ExecContext(ctx, compound(nil, "UPDATE "+r.table+" SET value = "+valueVariable+r.noRow(c)))
	r.takesCompound = err == nil
	if broken(err) || rolledBack(err) || notPrimary(err) {
		return err
	}
	return nil
}

// noRow is a WHERE clause that matches nothing. It reads system variables, or binlog_format=MIXED would log the statement all the same.
func (r *registers) noRow(c *conn) string { return c.onlyOn("") + " AND " + r.key("") }
