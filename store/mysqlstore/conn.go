package mysqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
)

// conn is a connection of the pool.
type conn struct {
	*sql.Conn
	generation int
	first      int64 // the host at which its login began
	host       int64
	settings   map[string]string // behind a proxy they may be those of a replica
	began      time.Time         // its login
	lagging    bool              // its node of Galera was not synced at the login

	state    connState       // guarded by the pool's mu
	answered bool            // since the last overdue call; also guarded by mu
	unused   *time.Timer     // see closeIfUnused; also guarded by mu
	life     context.Context // of its login and its statements; nil for the connection of a survey
	cancel   context.CancelFunc
	late     <-chan error // the result of a statement that its call has left
}

// The waits for locks are short, because a server does not notice that the client of a waiting statement has left. Such statements
// would pile up. A client that still waits repeats its statement.
const sessionSQL = `SET NAMES utf8mb4, autocommit = 1, sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION', sql_select_limit = 1000000,
	wait_timeout = 600, lock_wait_timeout = 1, innodb_lock_wait_timeout = 1`

const settingsSQL = `SHOW %s VARIABLES WHERE Variable_name IN ('version', 'max_allowed_packet', 'log_bin', 'binlog_format', 'sync_binlog',
	'innodb_flush_log_at_trx_commit', 'tx_isolation', 'transaction_isolation', 'wsrep_on', 'rpl_semi_sync_master_enabled', 'rpl_semi_sync_source_enabled',
	'group_replication_group_name', 'group_replication_single_primary_mode', 'binlog_annotate_row_events', 'ndb_connectstring', 'wsrep_cluster_name')`

// setUp makes the session independent of the server's defaults, and refuses a server that cannot hold a store.
func (c *conn) setUp(ctx context.Context, used bool) (err error) {
	if used { // switching autocommit on would commit what the program has left open
		if _, err := c.ExecContext(ctx, "ROLLBACK AND NO CHAIN NO RELEASE"); err != nil {
			return err
		}
	}
	if _, err := c.ExecContext(ctx, sessionSQL); err != nil {
		return err
	}
	c.settings, err = c.readSettings(ctx, "SESSION")
	if err != nil {
		return err
	}
	if level := cmp.Or(c.settings["transaction_isolation"], c.settings["tx_isolation"]); level != "REPEATABLE-READ" && level != "READ-COMMITTED" {
		if _, err := c.ExecContext(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"); err != nil {
			return err
		}
	}
	if err = checkSettings(c.settings); err == nil && c.knowsGalera() {
		_, err = c.ExecContext(ctx, "SET wsrep_sync_wait = 7, wsrep_dirty_reads = 0")
	}
	return err
}

// checkSettings refuses a server that cannot hold a store.
func checkSettings(s map[string]string) error {
	var packet int
	_, _ = fmt.Sscan(s["max_allowed_packet"], &packet) // 0: a proxy hides it
	switch {
	case packet > 0 && packet < leastPacket:
		return refusal(store.ErrUnsupported, "max_allowed_packet is %d, too little for a full store: set it to at least %d", packet, leastPacket)
	case s["log_bin"] == "ON" && s["binlog_format"] == "STATEMENT":
		return refusal(store.ErrUnsupported, "binlog_format is STATEMENT, so replicas would skip Tenure's writes: set it to ROW or MIXED")
	case s["group_replication_group_name"] != "" && s["group_replication_single_primary_mode"] == "OFF":
		return refusal(store.ErrUnsupported, "Group Replication has several primaries, whose reads can be stale: use single-primary mode")
	case s["ndb_connectstring"] != "":
		return refusal(store.ErrUnsupported, "the server is an SQL node of NDB Cluster, whose nodes share no InnoDB table, so each would elect a leader: use another store")
	}
	return nil
}

func (c *conn) readSettings(ctx context.Context, scope string) (map[string]string, error) {
	return c.show(ctx, fmt.Sprintf(settingsSQL, scope))
}

// show returns the result of a statement whose rows have a name and a value.
func (c *conn) show(ctx context.Context, statement string) (map[string]string, error) {
	rows, err := c.QueryContext(ctx, statement)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }() // Err reports a failure
	settings := map[string]string{}
	for rows.Next() {
		var name string
		var value sql.NullString
		if err := rows.Scan(&name, &value); err != nil {
			return nil, err
		}
		settings[name] = value.String
	}
	return settings, rows.Err()
}

func (c *conn) knowsGalera() bool { return c.settings["wsrep_on"] != "" }
func (c *conn) mariaDB() bool     { return strings.Contains(c.settings["version"], "MariaDB") }

// The next three return SQL expressions. Each statement evaluates them anew, because a proxy can change the server of a connection.

// server names the server that runs the statement. The nodes of a Galera cluster count as one server.
func (c *conn) server() string {
	name := "CONCAT(@@hostname, ':', @@port, ' #', @@global.server_id)"
	if c.knowsGalera() {
		name = "IF(@@wsrep_on AND @@wsrep_provider <> 'none', CONCAT('Galera ', @@wsrep_cluster_name), " + name + ")"
	}
	return "CAST(" + name + " AS BINARY)"
}

// writable is false on a read-only server, also for an account that may write there. Newer MariaDBs have words in read_only.
func (*conn) writable() string {
	return "(CONCAT(@@global.read_only) IN ('0', 'OFF') AND CONCAT(@@global.innodb_read_only) IN ('0', 'OFF'))"
}

// intact is false if a proxy has dropped the settings of the session.
func (c *conn) intact() string {
	if c.knowsGalera() {
		return "(@@autocommit AND (NOT @@wsrep_on OR @@wsrep_sync_wait & 7 = 7))"
	}
	return "@@autocommit"
}

// alive reports, without a request, whether the server has left an idle connection open, and the program's driver accepts it.
func (c *conn) alive(ctx context.Context) bool {
	return c.Raw(func(raw any) error {
		if v, ok := raw.(driver.Validator); ok && !v.IsValid() {
			return driver.ErrBadConn
		}
		if r, ok := raw.(driver.SessionResetter); ok {
			return r.ResetSession(ctx)
		}
		return nil
	}) == nil
}

// discard closes the connection. Close would return it to its DB, with the settings of the session.
func (c *conn) discard() {
	if c.Conn != nil {
		_ = c.Raw(func(any) error { return driver.ErrBadConn })
	}
}
