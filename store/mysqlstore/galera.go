package mysqlstore

import "context"

// A backup or a state transfer can lock one node of Galera, while the others commit. That node accepts logins, but its statements hang
// or time out. Both lead to a new login, which asks the node for its state. A slow node is still synced, so it keeps its members.

// hasOtherNodes reports whether c leads to a node of Galera, and the URL has further hosts.
func (p *pool) hasOtherNodes(c *conn) bool { return len(p.hosts) > 1 && c.settings["wsrep_on"] == "ON" }

// desynced reports whether the node says that it does not keep up with its cluster.
func (c *conn) desynced(ctx context.Context) (bool, error) {
	const synced = "4"
	status, err := c.show(ctx, "SHOW GLOBAL STATUS LIKE 'wsrep_local_state'")
	if broken(err) {
		return false, err
	}
	state, shown := status["wsrep_local_state"] // a proxy may refuse the statement
	return shown && state != synced, nil
}

// preferSynced moves a new connection to a synced node of the same cluster. If no node is synced, c keeps its node,
// because many backups take no locks.
func (p *pool) preferSynced(ctx context.Context, c *conn) {
	hosts := int64(len(p.hosts))
	for i := int64(1); c.lagging && i < hosts; i++ {
		other := &conn{host: (c.host + i) % hosts}
		if p.loginAt(ctx, other, loginTime) != nil {
			continue
		}
		if other.lagging || !p.hasOtherNodes(other) || other.settings["wsrep_cluster_name"] != c.settings["wsrep_cluster_name"] {
			other.discard()
			continue
		}
		c.discard()
		c.Conn, c.host, c.settings, c.lagging = other.Conn, other.host, other.settings, false
		p.first.Store(c.host)
	}
}
