//go:build unix

package test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// mySQLDump is the table of a store.
type mySQLDump struct {
	Table string     `json:"table"` // the statement that makes it
	Rows  []mySQLRow `json:"rows"`
}

// mySQLRow is a row without the column "server", which always holds thisMySQLServer.
type mySQLRow struct {
	Store   string `json:"store"`
	Name    string `json:"name"`
	Format  int    `json:"format"`
	Version string `json:"version"`
	rawValue
}

// thisMySQLServer is the name that a row has for the server that wrote it. With the name of another
// server, members would see a failover, and wait for the longest TTL.
const thisMySQLServer = "CONCAT(@@hostname, ':', @@port, ' #', @@global.server_id)"

// defaultCharset matches the part of a table's definition that depends on the version of the server.
var defaultCharset = regexp.MustCompile(` DEFAULT CHARSET=\w+( COLLATE=\w+)?`)

func dumpMySQL(t *testing.T, s *storeenv.Store) []byte {
	server := s.Server.(*mysqltest.Server)
	if tables := server.Must(t, "SHOW TABLES"); tables != "tenure_registers" {
		t.Fatalf("the database has the tables %q; add the new ones to the dump", tables)
	}
	_, table, _ := strings.Cut(server.Must(t, "SHOW CREATE TABLE tenure_registers"), "\t")
	d := mySQLDump{Table: strings.ReplaceAll(defaultCharset.ReplaceAllString(table, ""), `\n`, "")}
	const query = "SELECT store, name, format, version, server = " + thisMySQLServer + ", HEX(value) FROM tenure_registers ORDER BY store, name"
	for line := range strings.Lines(server.Must(t, query)) {
		var row mySQLRow
		var named bool
		var value []byte
		_, err := fmt.Sscanf(line, "%s %s %d %s %t %x", &row.Store, &row.Name, &row.Format, &row.Version, &named, &value)
		testenv.Check(t, err)
		if !named {
			t.Fatalf("the row %s names its server in a new way; add that to the dump", row.Name)
		}
		row.rawValue = rawValueOf(value)
		d.Rows = append(d.Rows, row)
	}
	return indentedJSON(t, d)
}

func restoreMySQL(t *testing.T, dump []byte) string {
	s, d := storeenv.Own(t, storeenv.MySQL), parseJSON[mySQLDump](t, dump)
	statements := []string{d.Table}
	for _, row := range d.Rows {
		const insert = "INSERT INTO tenure_registers (store, name, format, version, server, value) VALUES (X'%x', X'%x', %d, X'%x', %s, X'%x')"
		statements = append(statements, fmt.Sprintf(insert, row.Store, row.Name, row.Format, row.Version, thisMySQLServer, justRenewed(row.bytes())))
	}
	s.Server.(*mysqltest.Server).Must(t, statements...)
	return s.URL
}
