package mysqlstore

import (
	"context"
	"crypto/rand"
	"database/sql"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store/regstore"
)

// A restored dump is missing the commits that were made after it, but names the same server as its last writer. A process that starts
// afterwards would reuse tokens, and could lead while a forgotten leader still works. A restore creates the table again, so each version of
// the book ends with a "stamp": the time at which its table was created. A book with another table's stamp counts as a failover.
//
// The stamp is part of the version because release 0.11.0 compares the column "server" with its own name for the server, and treats
// versions as opaque. Its writes have no stamp. Each write of the book checks the stamp in its WHERE clause, so polls and heartbeats cost
// nothing extra.
//
// Each node of a Galera cluster creates the table at its own time, so stamps of different nodes prove nothing.

// stamp is "NODE.SECONDS", or empty if the server does not tell. NODE is empty except on Galera.
type stamp string

func stampOf(v regstore.Version) stamp {
	_, s, _ := strings.Cut(string(v), "@")
	return stamp(s)
}

// newVersion returns a random version that ends with s, and fits into the column "version".
func (s stamp) newVersion() regstore.Version {
	if s == "" {
		return regstore.Version(rand.Text())
	}
	return regstore.Version(rand.Text()[:15] + "@" + string(s))
}

func (s stamp) node() string {
	node, _, _ := strings.Cut(string(s), ".")
	return node
}

// replaces reports whether the table with the stamp s is a copy of the one in which v was written.
func (s stamp) replaces(v regstore.Version) bool {
	old := stampOf(v)
	return s != "" && old != "" && s != old && s.node() == old.node()
}

// fromTable returns a subquery that evaluates an expression on the table's row in information_schema.
func (r *registers) fromTable(expression string) string {
	database := "_utf8mb4 " + literal(r.database)
	if r.database == "" { // see readEarly
		database = "DATABASE()"
	}
	return "(SELECT " + expression + " FROM information_schema.TABLES WHERE TABLE_SCHEMA = " + database + " AND TABLE_NAME = '" + tableName + "')"
}

const createdSQL = "FLOOR(UNIX_TIMESTAMP(MAX(CREATE_TIME)))"

// stampSQL returns an expression for the table's current stamp.
func (r *registers) stampSQL(c *conn) string {
	node := "''"
	if c.knowsGalera() {
		node = "IF(@@wsrep_on AND @@wsrep_provider <> 'none', CRC32(CONCAT(@@hostname, ':', @@port)) % 100000, '')"
	}
	return "CAST(CONCAT(" + node + ", '.', " + r.fromTable(createdSQL) + ") AS BINARY)"
}

// notReplaced returns a condition for a WHERE clause, which is false if the table has been replaced since it had the stamp s.
func (r *registers) notReplaced(c *conn, s stamp) string {
	if s == "" {
		return ""
	}
	return " AND COALESCE(NULLIF(" + r.stampSQL(c) + ", " + literal(s) + "), '') NOT LIKE " + literal(s.node()+".%")
}

// stampFor returns the stamp for a write of the named register.
func (r *registers) stampFor(name string) stamp {
	if s := r.stamp.Load(); s != nil && name == regstore.Book {
		return *s
	}
	return ""
}

// readStamp updates r.stamp. It returns a time shortly after the table's creation, on this host's clock, or zero if that is unknown.
func (r *registers) readStamp(ctx context.Context, c *conn) (created time.Time, err error) {
	var text sql.NullString
	var age sql.NullInt64
	if _, err := r.queryPrimary(ctx, c, r.stampSQL(c)+", UNIX_TIMESTAMP() - "+r.fromTable(createdSQL), &text, &age); err != nil {
		return created, err
	}
	if !text.Valid { // keep the last stamp, because the table may be missing only during a restore
		return created, nil
	}
	r.stamp.Store(new(stamp(text.String)))
	if age.Int64 < 0 {
		return created, nil
	}
	return time.Now().Add(-time.Duration(max(age.Int64-1, 0)) * time.Second), nil // the server rounds both times down
}

// tryStamp calls probe, which runs writes that change no rows, with the condition that checks the stamp. A proxy may refuse that condition:
// Vitess accepts it in a DELETE, but in no other write. Then probe is called again without it, and versions get no stamp. tryStamp reads the
// table's first stamp unless the caller knows it.
func (r *registers) tryStamp(ctx context.Context, c *conn, known sql.NullString, probe func(condition string) error) (err error) {
	if known.Valid {
		r.stamp.Store(new(stamp(known.String)))
	} else {
		_, err = r.readStamp(ctx, c)
	}
	if err == nil {
		err = probe(r.notReplaced(c, r.stampFor(regstore.Book)))
	}
	if unsupported(err) {
		r.stamp.Store(nil)
		err = probe("")
	}
	return err
}
