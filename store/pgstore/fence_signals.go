package pgstore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// signalsColumns selects two arrays of privileges that the user is missing: those that fence_queue.go needs, and those that
// fence_holders.go needs. Every user has them unless they were revoked.
const signalsColumns = `
	ARRAY(SELECT 'EXECUTE ON FUNCTION ' || f FROM unnest('{pg_advisory_xact_lock(bigint),pg_advisory_xact_lock_shared(bigint)}'::text[]) f
		WHERE NOT has_function_privilege(f, 'EXECUTE')),
	ARRAY(SELECT 'EXECUTE ON FUNCTION ' || oid::regprocedure FROM pg_proc
			WHERE proname IN ('pg_terminate_backend', 'pg_lock_status') AND pronamespace = 'pg_catalog'::regnamespace
			AND NOT has_function_privilege(oid, 'EXECUTE')
		UNION ALL SELECT 'SELECT ON ' || v FROM unnest('{pg_locks,pg_stat_activity}'::text[]) v WHERE NOT has_table_privilege(v, 'SELECT'))`

// unkillableUsersSQL returns the users who may run fenced transactions, but whose backends the current user may not terminate. Superusers
// and the owner of the tables are often just administrators, so they count only while they have a connection that could be a member's.
const unkillableUsersSQL = `SELECT r.rolname::text, r.rolsuper FROM pg_roles r, pg_class c
	WHERE c.oid = to_regclass('"tenure"' || '.entries') AND r.rolcanlogin
	AND NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user)
	AND (r.rolsuper OR NOT pg_has_role(r.oid, 'USAGE') AND NOT pg_has_role('pg_signal_backend', 'USAGE'))
	AND (r.rolname = session_user OR has_any_column_privilege(r.oid, c.oid, 'UPDATE') AND (NOT pg_has_role(r.oid, c.relowner, 'USAGE')
		OR EXISTS (SELECT FROM pg_stat_activity WHERE usesysid = r.oid AND datname = current_database()
			AND (application_name = 'tenure' OR r.oid = c.relowner AND application_name NOT IN ('psql', 'pg_dump')))))
	ORDER BY r.rolsuper, 1 LIMIT 5`

// checkSignals returns a warning if this member would be unable to end the fenced transaction of a frozen leader.
func (s *Store) checkSignals(ctx context.Context, c catalog) (warning string, err error) {
	user := c.user
	s.ungated = len(c.forGates) > 0
	const frozen = "postgres: a leader that freezes in Store.Tx can block its election, because user %q "
	to := " TO " + pgx.Identifier{user}.Sanitize()
	if lacks := slices.Concat(c.forGates, c.forSignals); len(lacks) > 0 {
		return fmt.Sprintf(frozen+"lacks rights; ask an administrator to run: GRANT %s%s", user, strings.Join(lacks, to+"; GRANT "), to), nil
	}
	var strangers []string
	var name string
	var super bool // whether the last user is a superuser; superusers sort last
	read := func(rows pgx.Rows) error {
		strangers = nil
		_, err := pgx.ForEachRow(rows, []any{&name, &super}, func() error {
			strangers = append(strangers, fmt.Sprintf("%q", name))
			return nil
		})
		return err
	}
	if !readEarly(c.early.users, read) {
		err = s.call(ctx, read, unkillableUsersSQL)
	}
	if err != nil || len(strangers) == 0 {
		return "", err
	}
	remedy := "use the same user for all members, or ask an administrator to run: GRANT pg_signal_backend" + to
	if super {
		remedy = "use the same user for all members, and not a superuser"
	}
	return fmt.Sprintf(frozen+"may not terminate the backends of %s; %s", user, strings.Join(strangers, ", "), remedy), nil
}
