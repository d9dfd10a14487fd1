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
history/waited	{"v":1,"terms":[{"token":4,"member":"waited","from":"2027-01-05T18:32:56.657Z","to":"2027-01-05T18:32:56.665Z","cause":"tenure: resigned"},{"token":1048611,"member":"patient","from":"2027-01-05T18:33:51.671Z","to":"2027-01-05T18:33:51.738Z","cause":"tenure: resigned"}]}	6	1048614	0
history/middle	{"v":1,"terms":[{"token":11,"member":"middle","from":"2027-01-05T18:32:58.799Z","to":"2027-01-05T18:32:58.903Z","cause":"tenure: resigned"}]}	12	15	0
history/long	{"v":1,"terms":[{"token":19,"member":"long","from":"2027-01-05T18:33:01.938Z","to":"2027-01-05T18:33:02.007Z","cause":"tenure: resigned"}]}	20	22	0
members/k	{"v":1,"id":"k","session":"34f2852575278fbd","instance":"ejogomu4bg","ttl":3600000000000,"host":"vm","version":"v0.10.1-dev+local"}	24	24	3815258230262042557
leaders/kept	{"v":1,"session":"34f2852575278fbd","member":"k","ttl":3600000000000}	26	26	3815258230262042557
sessions/34f2852575278fbd/terms/kept	{"v":1,"session":"34f2852575278fbd","member":"k","ttl":3600000000000}	26	26	3815258230262042557
candidates/kept/34f2852575278fbd	{"v":1,"session":"34f2852575278fbd","member":"k","ttl":3600000000000,"state":"leading","heartbeat":1000000000}	26	26	3815258230262042557
history/kept	{"v":1,"terms":[{"token":26,"member":"k","from":"2027-01-05T18:33:03.496Z"}]}	27	27	0
.tenure/jump	27	1048605	1048605	0
.tenure/base	{"v":1,"life":"GBTLDMEB6BZQ7PBHUWUX6OEGXO","base":0,"ttl":3600000000000,"floor":10000000000,"scopes":{"2142026857":3600000000000,"3205725959":3600000000000,"3930491742":1800000000000,"821170448":40000000000},"origin":"66TPS3KWGU2B4JU4YWUPIBMVPP"}	1048605	1048605	0
.tenure/waited	{"began":"2027-01-05T18:33:06.723996484Z","length":3600000000000}	1048606	1048606	0
.tenure/jumps	[{"from":27,"to":1048603,"timer":3815258230262042559}]	1048606	1048606	0
.tenure/failover	3600000000000	1048604	1048606	3815258230262042559
.tenure/timers/34f2852575278fbf/844ba05f2351f64f16601df5		1048607	1048607	3815258230262042559
.tenure/timers/34f2852575278fbf/progress	{"waited":40555164215,"began":"2027-01-05T18:33:06.724201549Z"}	1048606	1048610	3815258230262042559
\.


COPY tenure.leases (id, ttl, pulse) FROM stdin;
3815258230262042558	3600000000000	1
3815258230262042559	3600000000000	6498256680701278645
3815258230262042557	3600000000000	6498256727394367971
\.


COPY tenure.log (revision, events) FROM stdin;
-1	335ece20-9f04-4e4e-b3e0-53bc2149caee
1048606	2e74656e7572652f6661696c6f766572 1048604 3815258230262042559 MzYwMDAwMDAwMDAwMA==\n2e74656e7572652f74696d6572732f333466323835323537353237386662662f70726f6772657373 1048606 3815258230262042559 eyJ3YWl0ZWQiOjAsImJlZ2FuIjoiMjAyNy0wMS0wNVQxODozMzowNi43MjQyMDE1NDlaIn0=\n2e74656e7572652f776169746564 1048606 0 eyJiZWdhbiI6IjIwMjctMDEtMDVUMTg6MzM6MDYuNzIzOTk2NDg0WiIsImxlbmd0aCI6MzYwMDAwMDAwMDAwMH0=\n2e74656e7572652f6a756d7073 1048606 0 W3siZnJvbSI6MjcsInRvIjoxMDQ4NjAzLCJ0aW1lciI6MzgxNTI1ODIzMDI2MjA0MjU1OX1d
1048607	2e74656e7572652f74696d6572732f333466323835323537353237386662662f383434626130356632333531663634663136363031646635 1048607 3815258230262042559 
1048608	6d656d626572732f70617469656e74 1048608 2012699272038423898 eyJ2IjoxLCJpZCI6InBhdGllbnQiLCJzZXNzaW9uIjoiMWJlZThiNTJmZDg5OWQ1YSIsImluc3RhbmNlIjoibzRzNm41aGk1NyIsInR0bCI6NDAwMDAwMDAwMDAsImhvc3QiOiJ2bSIsInZlcnNpb24iOiJ2MC4xMC4xLWRlditsb2NhbCJ9
1048609	63616e646964617465732f7761697465642f31626565386235326664383939643561 1048609 2012699272038423898 eyJ2IjoxLCJzZXNzaW9uIjoiMWJlZThiNTJmZDg5OWQ1YSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmciLCJoZWFydGJlYXQiOjgwMDAwMDAwMDB9
1048610	2e74656e7572652f74696d6572732f333466323835323537353237386662662f70726f6772657373 1048606 3815258230262042559 eyJ3YWl0ZWQiOjQwNTU1MTY0MjE1LCJiZWdhbiI6IjIwMjctMDEtMDVUMTg6MzM6MDYuNzI0MjAxNTQ5WiJ9
1048611	6c6561646572732f776169746564 1048611 2012699272038423898 eyJ2IjoxLCJzZXNzaW9uIjoiMWJlZThiNTJmZDg5OWQ1YSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwfQ==\n73657373696f6e732f316265653862353266643839396435612f7465726d732f776169746564 1048611 2012699272038423898 eyJ2IjoxLCJzZXNzaW9uIjoiMWJlZThiNTJmZDg5OWQ1YSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwfQ==\n63616e646964617465732f7761697465642f31626565386235326664383939643561 1048609 2012699272038423898 eyJ2IjoxLCJzZXNzaW9uIjoiMWJlZThiNTJmZDg5OWQ1YSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmciLCJoZWFydGJlYXQiOjgwMDAwMDAwMDB9
1048612	686973746f72792f776169746564 6 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjQsIm1lbWJlciI6IndhaXRlZCIsImZyb20iOiIyMDI3LTAxLTA1VDE4OjMyOjU2LjY1N1oiLCJ0byI6IjIwMjctMDEtMDVUMTg6MzI6NTYuNjY1WiIsImNhdXNlIjoidGVudXJlOiByZXNpZ25lZCJ9LHsidG9rZW4iOjEwNDg2MTEsIm1lbWJlciI6InBhdGllbnQiLCJmcm9tIjoiMjAyNy0wMS0wNVQxODozMzo1MS42NzFaIn1dfQ==
1048613	6c6561646572732f776169746564 0 0 \n73657373696f6e732f316265653862353266643839396435612f7465726d732f776169746564 0 0 \n63616e646964617465732f7761697465642f31626565386235326664383939643561 1048609 2012699272038423898 eyJ2IjoxLCJzZXNzaW9uIjoiMWJlZThiNTJmZDg5OWQ1YSIsIm1lbWJlciI6InBhdGllbnQiLCJ0dGwiOjQwMDAwMDAwMDAwLCJzdGF0ZSI6IndpdGhkcmF3biIsImhlYXJ0YmVhdCI6ODAwMDAwMDAwMH0=
1048614	686973746f72792f776169746564 6 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjQsIm1lbWJlciI6IndhaXRlZCIsImZyb20iOiIyMDI3LTAxLTA1VDE4OjMyOjU2LjY1N1oiLCJ0byI6IjIwMjctMDEtMDVUMTg6MzI6NTYuNjY1WiIsImNhdXNlIjoidGVudXJlOiByZXNpZ25lZCJ9LHsidG9rZW4iOjEwNDg2MTEsIm1lbWJlciI6InBhdGllbnQiLCJmcm9tIjoiMjAyNy0wMS0wNVQxODozMzo1MS42NzFaIiwidG8iOiIyMDI3LTAxLTA1VDE4OjMzOjUxLjczOFoiLCJjYXVzZSI6InRlbnVyZTogcmVzaWduZWQifV19
1048615	6d656d626572732f70617469656e74 0 0 \n63616e646964617465732f7761697465642f31626565386235326664383939643561 0 0 
\.


COPY tenure.state (id, format, revision, compacted, longest, timeline) FROM stdin;
1	1	1048615	1048605	3600000000000	00000002
\.


ALTER TABLE ONLY tenure.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (id);


ALTER TABLE ONLY tenure.log
    ADD CONSTRAINT log_pkey PRIMARY KEY (revision);


ALTER TABLE ONLY tenure.state
    ADD CONSTRAINT state_pkey PRIMARY KEY (id);


CREATE INDEX entries_key ON tenure.entries USING btree (substr(key, 1, 1000));


CREATE INDEX entries_lease ON tenure.entries USING btree (lease) WHERE (lease <> 0);


