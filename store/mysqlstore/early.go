package mysqlstore

import (
	"context"
	"database/sql"

	"github.com/tenure-go/tenure/store/regstore"
)

// Open needs the database's name, the book, and the table's engine and stamp. The SQL driver cannot pipeline statements, so asking in turn
// would take four round trips. Open therefore asks for all of them in one "early read". Its result counts only in the ordinary case: the
// server is writable, it wrote the book last, and the book has a known format. In any other case, and if the server or a proxy refuses the
// statement, Open asks each question separately, so that each check finds its own error.

// earlyRead is the result of the early read. It is zero if that does not count.
type earlyRead struct {
	book          row
	engine, stamp sql.NullString
}

// readEarly does the work of locate, and tries the early read in the same round trip.
func (r *registers) readEarly(ctx context.Context, c *conn) (early earlyRead, err error) {
	unlocated := &registers{opts: r.opts, table: quote(tableName)} // its statements use the connection's current database
	var database, account sql.NullString
	more := ", " + locationSQL + ", " + engineSQL + " AS e, " + unlocated.stampSQL(c) + " AS t"
	early.book, err = unlocated.queryRow(ctx, c, regstore.Book, "value", more, &database, &account, &early.engine, &early.stamp)
	switch {
	case broken(err):
		return earlyRead{}, err
	case err != nil, database.String == "":
		return earlyRead{}, r.locate(ctx, c)
	}
	r.setLocation(database.String, account.String)
	if early.book.writer != early.book.server || early.book.format > format {
		return earlyRead{}, nil
	}
	return early, nil
}
