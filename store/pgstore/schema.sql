-- The tables and functions of Tenure in one schema. A commit, and the end of a lease, is one call of a
-- function, so that no client can leave a transaction open that others wait for. Functions have a version
-- in their names: members of neighbouring releases call their own.
--
-- This is one statement, so it takes effect as a whole or not at all. It makes a new store, or upgrades one
-- while its members run.

DO $all$
DECLARE
	made regclass[] := '{}';
	one  regclass;
	who  text;
BEGIN

IF to_regnamespace('"tenure"') IS NULL THEN -- IF NOT EXISTS would need the right to create a schema
	CREATE SCHEMA "tenure";
END IF;

IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('"tenure"' || '.state') AND attname = 'compacted') THEN
	-- One row. Its lock puts all commits in order.
	CREATE TABLE "tenure".state (
		id        integer PRIMARY KEY CHECK (id = 1),
		format    integer NOT NULL,
		revision  bigint  NOT NULL, -- of the last commit
		compacted bigint  NOT NULL, -- up to which the log is gone
		longest   bigint  NOT NULL, -- the longest TTL of any lease so far, in nanoseconds
		timeline  text    NOT NULL  -- identifies the server and the tables of the last write; see timeline_1
	) WITH (fillfactor = 10);

	-- A renewal replaces the pulse. No clock of the server is used; see observe.go.
	CREATE TABLE "tenure".leases (
		id    bigint PRIMARY KEY,
		ttl   bigint NOT NULL, -- nanoseconds
		pulse bigint NOT NULL
	) WITH (fillfactor = 50);

	CREATE TABLE "tenure".entries (
		key      bytea  NOT NULL,
		value    bytea  NOT NULL,
		created  bigint NOT NULL,
		modified bigint NOT NULL,
		lease    bigint NOT NULL
	) WITH (fillfactor = 50);

	-- An index takes no key of 8 KiB. The lock of state keeps keys unique.
	CREATE INDEX entries_key ON "tenure".entries (substr(key, 1, 1000));
	CREATE INDEX entries_lease ON "tenure".entries (lease) WHERE lease <> 0;

	-- The recent commits, for watches. Each change is a line: the key in hex, the revision that made the key (0 for
	-- a deletion), the lease, and the value in base64.
	CREATE TABLE "tenure".log (
		revision bigint PRIMARY KEY,
		events   text   NOT NULL
	);

	INSERT INTO "tenure".state VALUES (1, 1, 0, 0, 0, '');
END IF;

IF (SELECT format FROM "tenure".state) > 1 THEN
	RAISE 'this store has a newer format than 1; use the statements of a newer release';
END IF;

-- Elections wait behind the following statements, so those must not wait long for a backup or a fenced transaction.
SET LOCAL lock_timeout = '200ms';
LOCK "tenure".state IN EXCLUSIVE MODE;

-- A publication refuses to change a table without a primary key, unless it has a replica identity.
IF (SELECT relreplident <> 'f' FROM pg_class WHERE oid = to_regclass('"tenure"' || '.entries')) THEN
	ALTER TABLE "tenure".entries REPLICA IDENTITY FULL;
END IF;

-- Some values must not travel with a copy of the store. They are in materialized views, because dumps and publications omit
-- their rows, and a restore computes them again. Standbys, VACUUM FULL and pg_upgrade keep them.
--
-- origin_1 holds the time at which the store was created or restored. Refreshing it counts as a restore.
IF to_regclass('"tenure"' || '.origin_1') IS NULL THEN
	CREATE MATERIALIZED VIEW "tenure".origin_1 AS SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint AS micros;
	made := made || to_regclass('"tenure"' || '.origin_1');
END IF;

-- channel_1 holds the secret of write_1. Refresh it to replace the secret.
IF to_regclass('"tenure"' || '.channel_1') IS NULL THEN
	IF current_setting('server_version_num')::integer >= 130000 THEN
		CREATE MATERIALIZED VIEW "tenure".channel_1 AS SELECT pg_catalog.gen_random_uuid()::text AS secret, current_database()::text AS drawn_in;
	ELSE -- PostgreSQL 12 has no cryptographic function for this, but seeds random() in each session from a cryptographic source
		CREATE MATERIALIZED VIEW "tenure".channel_1 AS
			SELECT left(encode(sha256(convert_to(concat(random(), random(), clock_timestamp()), 'UTF8')), 'hex'), 32) AS secret,
				current_database()::text AS drawn_in;
	END IF;
	made := made || to_regclass('"tenure"' || '.channel_1');
END IF;
DELETE FROM "tenure".log WHERE revision = -1; -- the secret of release 0.11.0, which is in its dumps

-- Running members need the new views immediately. Exactly those who may read the log get them, whatever the default privileges are.
FOREACH one IN ARRAY made LOOP
	FOR who IN SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END FROM pg_class c, aclexplode(relacl)
		WHERE c.oid = one AND grantee <> relowner
	LOOP
		EXECUTE format('REVOKE ALL ON %s FROM %s', one, who);
	END LOOP;
	FOR who IN SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
		FROM pg_class c, aclexplode(coalesce(relacl, acldefault('r', relowner)))
		WHERE c.oid = to_regclass('"tenure"' || '.log') AND privilege_type = 'SELECT'
	LOOP
		EXECUTE format('GRANT SELECT ON %s TO %s', one, who);
	END LOOP;
END LOOP;

-- refresh_1 prepares the views of a copy that no restore has refreshed. A former subscriber has empty views, and a database that was
-- made from a template has the secret of the original. Only the owner may refresh a view, hence SECURITY DEFINER.
CREATE OR REPLACE FUNCTION "tenure".refresh_1() RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
	IF NOT (SELECT relispopulated FROM pg_class WHERE oid = to_regclass('"tenure"' || '.origin_1')) THEN
		REFRESH MATERIALIZED VIEW "tenure".origin_1;
	END IF;
	IF (SELECT relispopulated FROM pg_class WHERE oid = to_regclass('"tenure"' || '.channel_1')) THEN
		IF (SELECT drawn_in = current_database() FROM "tenure".channel_1) THEN
			RETURN;
		END IF;
	END IF;
	REFRESH MATERIALIZED VIEW "tenure".channel_1;
EXCEPTION WHEN insufficient_privilege THEN -- the views have another owner; the store also works with empty ones
	NULL;
END $$;

-- timeline_1 returns "SERVER in COPY", a text that changes whenever commits may have been lost; see promotion.go.
--
-- SERVER is the WAL timeline, which changes when a standby is promoted. If the server refuses the WAL functions,
-- it is the time of the server's start, so that a restart counts as a promotion, too. The store then keeps
-- to that time, because members with different rights must get the same answer.
--
-- COPY is "DATABASE/TABLE/ORIGIN". The database's OID changes in a copy of a template, and the table's on a subscriber. Two
-- new servers that restore the same dump assign the same OIDs, so only origin_1 tells them apart.
CREATE OR REPLACE FUNCTION "tenure".timeline_1(stored text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
	ours   oid := to_regclass('"tenure"' || '.state');
	origin bigint;
	place  text;
BEGIN
	IF pg_is_in_recovery() THEN
		RAISE 'recovery is in progress' USING ERRCODE = 'read_only_sql_transaction';
	END IF;
	BEGIN
		SELECT micros INTO origin FROM "tenure".origin_1;
	EXCEPTION WHEN object_not_in_prerequisite_state THEN -- the view is empty
		NULL;
	END;
	-- The path ends with the OID of the database and the number of the file. Some hosts hide pg_database.
	place := concat(' in ', reverse(split_part(reverse(pg_relation_filepath(ours)), '/', 2)), '/', ours, '/', origin);
	IF stored NOT LIKE 'started %' THEN
		BEGIN
			RETURN substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) || place;
		EXCEPTION WHEN object_not_in_prerequisite_state OR feature_not_supported OR insufficient_privilege OR undefined_function
			OR raise_exception THEN
			NULL;
		END;
	END IF;
	RETURN 'started ' || (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint || place;
END $$;

-- Running members need these functions immediately, whatever the default privileges are.
GRANT EXECUTE ON FUNCTION "tenure".timeline_1(text), "tenure".refresh_1() TO PUBLIC;

UPDATE "tenure".state SET timeline = "tenure".timeline_1('') WHERE timeline = ''; -- only in a new store
-- An upgrade is not a restore. It keeps SERVER, because a promotion may still have to be recorded.
UPDATE "tenure".state SET timeline = timeline || substring("tenure".timeline_1(timeline) FROM ' in .*') WHERE timeline NOT LIKE '% in %';

-- A logical subscriber accepts writes, so it would elect a second leader, and its rows would stop the subscription. Every commit
-- updates state, and renewals call no function, so this is a trigger. It does not fire for the subscription's own changes.
CREATE OR REPLACE FUNCTION "tenure".unsubscribed_1() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	IF has_table_privilege('pg_catalog.pg_subscription_rel', 'SELECT') THEN
		IF EXISTS (SELECT FROM pg_catalog.pg_subscription_rel WHERE srrelid = TG_RELID) THEN
			RAISE 'the server is a logical subscriber of Tenure''s tables' USING ERRCODE = 'read_only_sql_transaction', TABLE = TG_TABLE_NAME;
		END IF;
	END IF;
	RETURN NULL;
END $$;

FOREACH one IN ARRAY ARRAY[to_regclass('"tenure"' || '.state'), to_regclass('"tenure"' || '.leases')] LOOP
	IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = one AND tgname = 'unsubscribed_1') THEN
		EXECUTE format('CREATE TRIGGER unsubscribed_1 AFTER INSERT OR UPDATE ON %s FOR EACH ROW EXECUTE FUNCTION %s()',
			one, '"tenure"' || '.unsubscribed_1');
	END IF;
END LOOP;

-- write_1 writes at a new revision, under the lock of state. It returns the present revision.
--
-- These functions have one statement for all keys, because a loop takes several times as long for a hundred. A subquery with
-- LIMIT finds each key by the index, whatever the statistics say.
--
-- Every process with a watch receives the notification. So it has the values only if they are small. Values on a lease get more
-- room, because a hand-over waits for them. Otherwise it has an outline, with "?" for each value, and a process reads the values
-- that it watches.
--
-- Any role may send and receive notifications, so the changes go to a channel with a secret name; see feed_secret.go.
--
-- To recognize this version, members look for "channel_1". Release 0.11.0 looks for the variable "secret_channel".
CREATE OR REPLACE FUNCTION "tenure".write_1(rev bigint, deletes boolean[], keys bytea[], vals bytea[], on_lease bigint[])
RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
	events  text;
	outline text;
	small   boolean;
	notice  text;
	secret_channel text;
BEGIN
	WITH op AS (
		SELECT * FROM unnest(deletes, keys, vals, on_lease) WITH ORDINALITY op(del, k, val, holder, n)
		LEFT JOIN LATERAL (SELECT ctid AS place, created AS made FROM "tenure".entries
			WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k LIMIT 1) e ON true),
	deleted AS (DELETE FROM "tenure".entries WHERE ctid = ANY (ARRAY(SELECT place FROM op WHERE del AND place IS NOT NULL))),
	updated AS (UPDATE "tenure".entries e SET value = val, modified = rev + 1, lease = holder FROM op WHERE NOT del AND e.ctid = place),
	added AS (INSERT INTO "tenure".entries SELECT k, val, rev + 1, rev + 1, holder FROM op WHERE NOT del AND place IS NULL)
	SELECT string_agg(encode(k, 'hex') || ' ' || CASE WHEN del THEN '0 0 '
			ELSE concat_ws(' ', coalesce(made, rev + 1), holder, replace(encode(val, 'base64'), E'\n', '')) END, E'\n' ORDER BY n),
		string_agg(encode(k, 'hex') || ' ' || CASE WHEN del THEN '0 0 '
			ELSE concat_ws(' ', coalesce(made, rev + 1), holder, CASE WHEN val = '' THEN '' ELSE '?' END) END, E'\n' ORDER BY n),
		sum(CASE WHEN del THEN 0 WHEN holder = 0 THEN 8 * octet_length(val) ELSE octet_length(val) END) <= 1024
		INTO events, outline, small FROM op WHERE NOT del OR place IS NOT NULL;
	IF events IS NULL THEN
		RETURN rev;
	END IF;
	INSERT INTO "tenure".log VALUES (rev + 1, events);
	UPDATE "tenure".state SET revision = rev + 1;
	notice := CASE WHEN small THEN events ELSE outline END;
	BEGIN
		SELECT secret INTO secret_channel FROM "tenure".channel_1;
	EXCEPTION WHEN object_not_in_prerequisite_state THEN -- the view is empty, so watches read the log
		NULL;
	END;
	IF secret_channel IS NOT NULL THEN -- a notification takes 8000 bytes; without the events, watches read the log
		PERFORM pg_notify(secret_channel, concat_ws(E'\n', rev + 1, CASE WHEN octet_length(notice) < 7900 THEN notice END));
	END IF;
	PERFORM pg_notify('tenure', (rev + 1)::text); -- second, so that only feeds without the secret read the log
	IF (rev + 1) % 256 = 0 THEN
		PERFORM "tenure".compact_1(rev + 1 - 10000);
	END IF;
	RETURN rev + 1;
END $$;

-- compact_1 drops the log up to a revision.
CREATE OR REPLACE FUNCTION "tenure".compact_1(upto bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	UPDATE "tenure".state SET compacted = upto WHERE compacted < upto;
	IF FOUND THEN
		DELETE FROM "tenure".log WHERE revision BETWEEN 0 AND upto;
	END IF;
END $$;

-- free_1 locks these entries. It returns false if a transaction of a user's holds one; see fence.go.
CREATE OR REPLACE FUNCTION "tenure".free_1(keys bytea[]) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
	RETURN NOT EXISTS (SELECT FROM unnest(keys) k
		WHERE (SELECT true FROM "tenure".entries WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k LIMIT 1)
		AND (SELECT true FROM "tenure".entries WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k LIMIT 1 FOR UPDATE SKIP LOCKED) IS NULL);
END $$;

-- fence_1 fences a transaction of a user's, like the statements in fence.go. seat is the key in hex, and rest is the limit in
-- milliseconds. It fails if the term is over. list_1 explains the settings, which end with the call; the limits stay.
CREATE OR REPLACE FUNCTION "tenure".fence_1(seat text, token bigint, gate bigint, rest integer) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
DECLARE
	k       bytea := decode(seat, 'hex');
	waits   text := current_setting('lock_timeout');
	setting text;
	was     text; -- also takes unused results, because PERFORM would start the executor
BEGIN
	-- A new statement_timeout begins with the next statement, so lock_timeout limits this one.
	FOREACH setting IN ARRAY '{idle_in_transaction_session_timeout,statement_timeout,transaction_timeout,lock_timeout}'::text[] LOOP
		was := current_setting(setting, true);
		IF was = '0' THEN
			was := set_config(setting, rest::text, true);
		ELSIF was::interval > rest * interval '1 ms' THEN
			was := set_config(setting, '0', true); -- stops a timer that is running
			was := set_config(setting, rest::text, true);
		END IF;
	END LOOP;
	-- The server computes the columns before it locks the row.
	PERFORM pg_advisory_xact_lock_shared(nullif(lease, 0)), pg_advisory_xact_lock_shared(gate) FROM "tenure".entries
		WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k AND modified = token FOR SHARE;
	IF NOT FOUND THEN
		RAISE 'tenure_term_is_over';
	END IF;
	was := set_config('lock_timeout', waits, true);
END $$;

-- The function has only the rights of its caller, who may be another user than that of the members.
GRANT EXECUTE ON FUNCTION "tenure".fence_1(text, bigint, bigint, integer) TO PUBLIC;

-- commit_1 is store.Store.Commit. Its outcome is
--
--	committed    refused    lease (revision has the one that was not found)    busy    promoted
--
-- Without the generic plan, each of the first five calls of a connection would take a millisecond to plan. list_1 explains
-- the other settings.
CREATE OR REPLACE FUNCTION "tenure".commit_1(
	if_kind integer[], if_key bytea[], if_revision bigint[],
	deletes boolean[], keys bytea[], vals bytea[], on_lease bigint[], else_key bytea[],
	OUT outcome text, OUT revision bigint,
	OUT found_key bytea[], OUT found_value bytea[], OUT found_created bigint[], OUT found_modified bigint[], OUT found_lease bigint[])
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off AS $$
DECLARE
	here   text;
	wanted bigint;
	alive  bigint; -- the lease that was found last
BEGIN
	SELECT s.revision, s.timeline INTO revision, here FROM "tenure".state s FOR UPDATE;
	IF here <> "tenure".timeline_1(here) THEN
		outcome := 'promoted';
		RETURN;
	END IF;
	IF EXISTS (SELECT FROM unnest(if_kind, if_key, if_revision) c(kind, k, expected)
		LEFT JOIN LATERAL (SELECT modified FROM "tenure".entries WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k LIMIT 1) e ON true
		WHERE CASE kind WHEN 1 THEN modified IS NULL WHEN 2 THEN modified IS NOT NULL ELSE modified = expected END IS NOT TRUE)
	THEN
		outcome := 'refused';
		SELECT array_agg(e.key), array_agg(e.value), array_agg(e.created), array_agg(e.modified), array_agg(e.lease)
			INTO found_key, found_value, found_created, found_modified, found_lease
			FROM "tenure".entries e JOIN unnest(else_key) k ON substr(e.key, 1, 1000) = substr(k, 1, 1000) AND e.key = k;
		RETURN;
	END IF;
	FOREACH wanted IN ARRAY on_lease LOOP
		CONTINUE WHEN wanted = 0 OR wanted = alive;
		SELECT id INTO alive FROM "tenure".leases WHERE id = wanted;
		IF NOT FOUND THEN
			outcome := 'lease';
			revision := wanted;
			RETURN;
		END IF;
	END LOOP;
	IF NOT "tenure".free_1(keys) THEN
		outcome := 'busy';
		RETURN;
	END IF;
	outcome := 'committed';
	revision := "tenure".write_1(revision, deletes, keys, vals, on_lease);
END $$;

-- list_1 returns the entries in some ranges of keys, with the pulses of their leases, after a row with the
-- revision and whether the server is the one that has written last. A standby cannot tell.
--
-- It finds each row by an index. A connection keeps its plan, so a scan that suits small tables would stay when they
-- have grown, and a join would read all leases. Only state is scanned, and its penalty must not start the JIT compiler.
CREATE OR REPLACE FUNCTION "tenure".list_1(low bytea[], high bytea[], standby boolean)
RETURNS TABLE (revision bigint, same boolean, key bytea, value bytea, created bigint, modified bigint, lease bigint, pulse bigint, ttl bigint)
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off AS $$
DECLARE
	here text;
BEGIN
	IF NOT standby THEN
		SELECT "tenure".timeline_1(s.timeline) INTO here FROM "tenure".state s;
	END IF;
	RETURN QUERY SELECT s.revision, standby OR s.timeline = here,
		e.key, e.value, e.created, e.modified, e.lease, l.pulse, l.ttl
	FROM "tenure".state s
	LEFT JOIN (
		SELECT e.* FROM unnest(low, high) AS span(first, last) JOIN "tenure".entries e
		ON substr(e.key, 1, 1000) BETWEEN substr(first, 1, 1000) AND substr(last, 1, 1000) AND e.key >= first AND e.key < last
	) e ON true
	LEFT JOIN LATERAL (SELECT * FROM "tenure".leases l WHERE l.id = e.lease AND e.lease <> 0 LIMIT 1) l ON true;
END $$;

-- grant_1 makes a lease.
CREATE OR REPLACE FUNCTION "tenure".grant_1(lease bigint, ttl bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO "tenure".leases VALUES (lease, ttl, 1);
	UPDATE "tenure".state SET longest = ttl WHERE longest < ttl;
END $$;

-- end_1 ends a lease, if its pulse is still the one that was seen; 0: whatever it is. Its outcome is
--
--	ended    lease (there is none)    alive (it was renewed)    busy    promoted
CREATE OR REPLACE FUNCTION "tenure".end_1(ends bigint, seen bigint) RETURNS text
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off AS $$
DECLARE
	rev  bigint;
	here text;
	now_ bigint;
	gone bytea[];
BEGIN
	SELECT s.revision, s.timeline INTO rev, here FROM "tenure".state s FOR UPDATE;
	IF here <> "tenure".timeline_1(here) THEN
		RETURN 'promoted';
	END IF;
	SELECT l.pulse INTO now_ FROM "tenure".leases l WHERE l.id = ends FOR UPDATE;
	IF NOT FOUND THEN
		RETURN 'lease';
	ELSIF seen <> 0 AND now_ <> seen THEN
		RETURN 'alive';
	END IF;
	SELECT coalesce(array_agg(e.key), '{}') INTO gone FROM "tenure".entries e WHERE e.lease = ends AND e.lease <> 0;
	IF NOT "tenure".free_1(gone) THEN
		RETURN 'busy';
	END IF;
	DELETE FROM "tenure".leases l WHERE l.id = ends;
	PERFORM "tenure".write_1(rev, array_fill(true, ARRAY[cardinality(gone)]), gone, '{}', '{}');
	RETURN 'ended';
END $$;

-- promoted_1 records a promotion or a restore, which may have lost commits. Revisions go on above all
-- that may be lost. Nobody is elected while the lease of the hold lives. The record of the base is deleted,
-- so that every handle notices.
CREATE OR REPLACE FUNCTION "tenure".promoted_1(record bytea, hold bytea, lease bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	rev  bigint;
	here text;
	ttl  bigint;
BEGIN
	SELECT s.revision, s.timeline, s.longest INTO rev, here, ttl FROM "tenure".state s FOR UPDATE;
	IF here = "tenure".timeline_1(here) THEN
		RETURN;
	END IF;
	PERFORM "tenure".refresh_1();
	UPDATE "tenure".state SET timeline = "tenure".timeline_1(here);
	IF lease <> 0 AND ttl > 0 THEN
		INSERT INTO "tenure".leases VALUES (lease, ttl, 1);
		PERFORM "tenure".write_1(rev + 1048576, '{true,false}', ARRAY[record, hold], ARRAY[''::bytea, ''::bytea], ARRAY[0, lease]);
	END IF;
END $$;

END $all$;
