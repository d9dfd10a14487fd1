SELECT pg_catalog.set_config('search_path', '', false);
CREATE SCHEMA tenure;


CREATE FUNCTION tenure.commit_1(if_kind integer[], if_key bytea[], if_revision bigint[], deletes boolean[], keys bytea[], vals bytea[], on_lease bigint[], else_key bytea[], OUT outcome text, OUT revision bigint, OUT found_key bytea[], OUT found_value bytea[], OUT found_created bigint[], OUT found_modified bigint[], OUT found_lease bigint[]) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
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


CREATE FUNCTION tenure.compact_1(upto bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
	UPDATE "tenure".state SET compacted = upto WHERE compacted < upto;
	IF FOUND THEN
		DELETE FROM "tenure".log WHERE revision BETWEEN 0 AND upto;
	END IF;
END $$;


CREATE FUNCTION tenure.end_1(ends bigint, seen bigint) RETURNS text
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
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


CREATE FUNCTION tenure.fence_1(seat text, token bigint, gate bigint, rest integer) RETURNS void
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    AS $$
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


CREATE FUNCTION tenure.free_1(keys bytea[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
	RETURN NOT EXISTS (SELECT FROM unnest(keys) k
		WHERE (SELECT true FROM "tenure".entries WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k LIMIT 1)
		AND (SELECT true FROM "tenure".entries WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k LIMIT 1 FOR UPDATE SKIP LOCKED) IS NULL);
END $$;


CREATE FUNCTION tenure.grant_1(lease bigint, ttl bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
	INSERT INTO "tenure".leases VALUES (lease, ttl, 1);
	UPDATE "tenure".state SET longest = ttl WHERE longest < ttl;
END $$;


CREATE FUNCTION tenure.list_1(low bytea[], high bytea[], standby boolean) RETURNS TABLE(revision bigint, same boolean, key bytea, value bytea, created bigint, modified bigint, lease bigint, pulse bigint, ttl bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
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


CREATE FUNCTION tenure.promoted_1(record bytea, hold bytea, lease bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
	rev  bigint;
	here text;
	ttl  bigint;
BEGIN
	SELECT s.revision, s.timeline, s.longest INTO rev, here, ttl FROM "tenure".state s FOR UPDATE;
	IF here = "tenure".timeline_1(here) THEN
		RETURN;
	END IF;
	UPDATE "tenure".state SET timeline = "tenure".timeline_1(here);
	IF lease <> 0 AND ttl > 0 THEN
		INSERT INTO "tenure".leases VALUES (lease, ttl, 1);
		PERFORM "tenure".write_1(rev + 1048576, '{true,false}', ARRAY[record, hold], ARRAY[''::bytea, ''::bytea], ARRAY[0, lease]);
	END IF;
END $$;


CREATE FUNCTION tenure.timeline_1(stored text) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
	IF pg_is_in_recovery() THEN
		RAISE 'recovery is in progress' USING ERRCODE = 'read_only_sql_transaction';
	END IF;
	IF stored NOT LIKE 'started %' THEN
		BEGIN
			RETURN substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8);
		EXCEPTION WHEN object_not_in_prerequisite_state OR feature_not_supported OR insufficient_privilege OR undefined_function
			OR raise_exception THEN
			NULL;
		END;
	END IF;
	RETURN 'started ' || (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint;
END $$;


CREATE FUNCTION tenure.write_1(rev bigint, deletes boolean[], keys bytea[], vals bytea[], on_lease bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
	events  text;
	outline text;
	small   boolean;
	notice  text;
	secret  text;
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
	SELECT l.events INTO secret FROM "tenure".log l WHERE l.revision = -1;
	IF NOT FOUND THEN
		IF current_setting('server_version_num')::integer >= 130000 THEN
			secret := pg_catalog.gen_random_uuid();
		ELSE -- PostgreSQL 12 has no cryptographic function for this, but seeds random() in each session from a cryptographic source
			secret := left(encode(sha256(convert_to(concat(random(), random(), clock_timestamp()), 'UTF8')), 'hex'), 32);
		END IF;
		INSERT INTO "tenure".log VALUES (-1, secret);
	END IF;
	secret_channel := secret || ' ' || to_regnamespace('"tenure"')::oid;
	-- A notification takes 8000 bytes. Without the events, watches read the log.
	PERFORM pg_notify(secret_channel, concat_ws(E'\n', rev + 1, CASE WHEN octet_length(notice) < 7900 THEN notice END));
	PERFORM pg_notify('tenure', (rev + 1)::text); -- second, so that only older members read the log
	IF (rev + 1) % 256 = 0 THEN
		PERFORM "tenure".compact_1(rev + 1 - 10000);
	END IF;
	RETURN rev + 1;
END $$;


CREATE TABLE tenure.entries (
    key bytea NOT NULL,
    value bytea NOT NULL,
    created bigint NOT NULL,
    modified bigint NOT NULL,
    lease bigint NOT NULL
)
WITH (fillfactor='50');

ALTER TABLE ONLY tenure.entries REPLICA IDENTITY FULL;


CREATE TABLE tenure.leases (
    id bigint NOT NULL,
    ttl bigint NOT NULL,
    pulse bigint NOT NULL
)
WITH (fillfactor='50');


CREATE TABLE tenure.log (
    revision bigint NOT NULL,
    events text NOT NULL
);


CREATE TABLE tenure.state (
    id integer NOT NULL,
    format integer NOT NULL,
    revision bigint NOT NULL,
    compacted bigint NOT NULL,
    longest bigint NOT NULL,
    timeline text NOT NULL,
    CONSTRAINT state_id_check CHECK ((id = 1))
)
WITH (fillfactor='10');


COPY tenure.entries (key, value, created, modified, lease) FROM stdin;
history/waited	{"v":1,"terms":[{"token":4,"member":"waited","from":"2027-01-04T21:55:24.444Z","to":"2027-01-04T21:55:24.492Z","cause":"tenure: resigned"},{"token":1048610,"member":"patient","from":"2027-01-04T21:56:14.02Z","to":"2027-01-04T21:56:14.078Z","cause":"tenure: resigned"}]}	5	1048613	0
history/middle	{"v":1,"terms":[{"token":12,"member":"middle","from":"2027-01-04T21:55:24.884Z","to":"2027-01-04T21:55:24.897Z","cause":"tenure: resigned"}]}	14	14	0
history/long	{"v":1,"terms":[{"token":19,"member":"long","from":"2027-01-04T21:55:25.981Z","to":"2027-01-04T21:55:25.991Z","cause":"tenure: resigned"}]}	20	20	0
members/k	{"v":1,"id":"k","session":"026da076b80d29fe","instance":"e5dhu7epda","ttl":3600000000000,"host":"vm","version":"v0.9.1-dev+local"}	23	23	174972392291772926
leaders/kept	{"v":1,"session":"026da076b80d29fe","member":"k","ttl":3600000000000}	25	25	174972392291772926
sessions/026da076b80d29fe/terms/kept	{"v":1,"session":"026da076b80d29fe","member":"k","ttl":3600000000000}	25	25	174972392291772926
candidates/kept/026da076b80d29fe	{"v":1,"session":"026da076b80d29fe","member":"k","ttl":3600000000000,"state":"leading","heartbeat":1000000000}	25	25	174972392291772926
history/kept	{"v":1,"terms":[{"token":25,"member":"k","from":"2027-01-04T21:55:26.994Z"}]}	26	26	0
.tenure/jump	26	1048604	1048604	0
.tenure/base	{"v":1,"life":"6JWTZKHQXFTPC7A2ERVLY7Y7QG","base":0,"ttl":3600000000000,"floor":10000000000,"scopes":{"2142026857":3600000000000,"3205725959":3600000000000,"3930491742":1800000000000,"821170448":40000000000},"origin":"3S2CXUHMODTEQATC73QZMMJZDZ"}	1048604	1048604	0
.tenure/waited	{"began":"2027-01-04T21:55:29.599104167Z","length":3600000000000}	1048605	1048605	0
.tenure/jumps	[{"from":26,"to":1048602,"timer":174972392291772928}]	1048605	1048605	0
.tenure/failover	3600000000000	1048603	1048605	174972392291772928
.tenure/timers/026da076b80d2a00/844ba05f2351f64f16601df5		1048606	1048606	174972392291772928
.tenure/timers/026da076b80d2a00/progress	{"waited":40216910915,"began":"2027-01-04T21:55:29.599154412Z"}	1048605	1048609	174972392291772928
\.


COPY tenure.leases (id, ttl, pulse) FROM stdin;
174972392291772927	3600000000000	1
174972392291772928	3600000000000	6498178816491237529
174972392291772926	3600000000000	6498178863821861063
\.


COPY tenure.log (revision, events) FROM stdin;
-1	6a20421f-268b-4fba-90c3-4612f13ec58b
1048605	2e74656e7572652f6661696c6f766572 1048603 174972392291772928 MzYwMDAwMDAwMDAwMA==\n2e74656e7572652f74696d6572732f303236646130373662383064326130302f70726f6772657373 1048605 174972392291772928 eyJ3YWl0ZWQiOjAsImJlZ2FuIjoiMjAyNy0wMS0wNFQyMTo1NToyOS41OTkxNTQ0MTJaIn0=\n2e74656e7572652f776169746564 1048605 0 eyJiZWdhbiI6IjIwMjctMDEtMDRUMjE6NTU6MjkuNTk5MTA0MTY3WiIsImxlbmd0aCI6MzYwMDAwMDAwMDAwMH0=\n2e74656e7572652f6a756d7073 1048605 0 W3siZnJvbSI6MjYsInRvIjoxMDQ4NjAyLCJ0aW1lciI6MTc0OTcyMzkyMjkxNzcyOTI4fV0=
1048606	2e74656e7572652f74696d6572732f303236646130373662383064326130302f383434626130356632333531663634663136363031646635 1048606 174972392291772928 
1048607	6d656d626572732f70617469656e74 1048607 4002183159309903321 eyJ2IjoxLCJpZCI6InBhdGllbnQiLCJzZXNzaW9uIjoiMzc4YTljNjEwMGI3YTVkOSIsImluc3RhbmNlIjoicWRoYWNld3ZqciIsInR0bCI6NDAwMDAwMDAwMDAsImhvc3QiOiJ2bSIsInZlcnNpb24iOiJ2MC45LjEtZGV2K2xvY2FsIn0=
1048608	63616e646964617465732f7761697465642f33373861396336313030623761356439 1048608 4002183159309903321 eyJ2IjoxLCJzZXNzaW9uIjoiMzc4YTljNjEwMGI3YTVkOSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmciLCJoZWFydGJlYXQiOjgwMDAwMDAwMDB9
1048609	2e74656e7572652f74696d6572732f303236646130373662383064326130302f70726f6772657373 1048605 174972392291772928 eyJ3YWl0ZWQiOjQwMjE2OTEwOTE1LCJiZWdhbiI6IjIwMjctMDEtMDRUMjE6NTU6MjkuNTk5MTU0NDEyWiJ9
1048610	6c6561646572732f776169746564 1048610 4002183159309903321 eyJ2IjoxLCJzZXNzaW9uIjoiMzc4YTljNjEwMGI3YTVkOSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwfQ==\n73657373696f6e732f333738613963363130306237613564392f7465726d732f776169746564 1048610 4002183159309903321 eyJ2IjoxLCJzZXNzaW9uIjoiMzc4YTljNjEwMGI3YTVkOSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwfQ==\n63616e646964617465732f7761697465642f33373861396336313030623761356439 1048608 4002183159309903321 eyJ2IjoxLCJzZXNzaW9uIjoiMzc4YTljNjEwMGI3YTVkOSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmciLCJoZWFydGJlYXQiOjgwMDAwMDAwMDB9
1048611	686973746f72792f776169746564 5 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjQsIm1lbWJlciI6IndhaXRlZCIsImZyb20iOiIyMDI3LTAxLTA0VDIxOjU1OjI0LjQ0NFoiLCJ0byI6IjIwMjctMDEtMDRUMjE6NTU6MjQuNDkyWiIsImNhdXNlIjoidGVudXJlOiByZXNpZ25lZCJ9LHsidG9rZW4iOjEwNDg2MTAsIm1lbWJlciI6InBhdGllbnQiLCJmcm9tIjoiMjAyNy0wMS0wNFQyMTo1NjoxNC4wMloifV19
1048612	6c6561646572732f776169746564 0 0 \n73657373696f6e732f333738613963363130306237613564392f7465726d732f776169746564 0 0 \n63616e646964617465732f7761697465642f33373861396336313030623761356439 1048608 4002183159309903321 eyJ2IjoxLCJzZXNzaW9uIjoiMzc4YTljNjEwMGI3YTVkOSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwLCJzdGF0ZSI6IndpdGhkcmF3biIsImhlYXJ0YmVhdCI6ODAwMDAwMDAwMH0=
1048613	686973746f72792f776169746564 5 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjQsIm1lbWJlciI6IndhaXRlZCIsImZyb20iOiIyMDI3LTAxLTA0VDIxOjU1OjI0LjQ0NFoiLCJ0byI6IjIwMjctMDEtMDRUMjE6NTU6MjQuNDkyWiIsImNhdXNlIjoidGVudXJlOiByZXNpZ25lZCJ9LHsidG9rZW4iOjEwNDg2MTAsIm1lbWJlciI6InBhdGllbnQiLCJmcm9tIjoiMjAyNy0wMS0wNFQyMTo1NjoxNC4wMloiLCJ0byI6IjIwMjctMDEtMDRUMjE6NTY6MTQuMDc4WiIsImNhdXNlIjoidGVudXJlOiByZXNpZ25lZCJ9XX0=
1048614	6d656d626572732f70617469656e74 0 0 \n63616e646964617465732f7761697465642f33373861396336313030623761356439 0 0 
\.


COPY tenure.state (id, format, revision, compacted, longest, timeline) FROM stdin;
1	1	1048614	1048604	3600000000000	00000002
\.


ALTER TABLE ONLY tenure.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (id);


ALTER TABLE ONLY tenure.log
    ADD CONSTRAINT log_pkey PRIMARY KEY (revision);


ALTER TABLE ONLY tenure.state
    ADD CONSTRAINT state_pkey PRIMARY KEY (id);


CREATE INDEX entries_key ON tenure.entries USING btree (substr(key, 1, 1000));


CREATE INDEX entries_lease ON tenure.entries USING btree (lease) WHERE (lease <> 0);


