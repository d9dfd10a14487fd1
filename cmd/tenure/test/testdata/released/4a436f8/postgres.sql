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
		DELETE FROM "tenure".log WHERE revision <= upto;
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
	events text;
BEGIN
	WITH op AS (
		SELECT * FROM unnest(deletes, keys, vals, on_lease) WITH ORDINALITY op(del, k, val, holder, n)
		LEFT JOIN LATERAL (SELECT ctid AS place, created AS made FROM "tenure".entries
			WHERE substr(key, 1, 1000) = substr(k, 1, 1000) AND key = k LIMIT 1) e ON true),
	deleted AS (DELETE FROM "tenure".entries WHERE ctid = ANY (ARRAY(SELECT place FROM op WHERE del AND place IS NOT NULL))),
	updated AS (UPDATE "tenure".entries e SET value = val, modified = rev + 1, lease = holder FROM op WHERE NOT del AND e.ctid = place),
	added AS (INSERT INTO "tenure".entries SELECT k, val, rev + 1, rev + 1, holder FROM op WHERE NOT del AND place IS NULL)
	SELECT string_agg(encode(k, 'hex') || ' ' || CASE WHEN del THEN '0 0 '
			ELSE concat_ws(' ', coalesce(made, rev + 1), holder, replace(encode(val, 'base64'), E'\n', '')) END, E'\n' ORDER BY n)
		INTO events FROM op WHERE NOT del OR place IS NOT NULL;
	IF events IS NULL THEN
		RETURN rev;
	END IF;
	INSERT INTO "tenure".log VALUES (rev + 1, events);
	UPDATE "tenure".state SET revision = rev + 1;
	-- A notification takes 8000 bytes. Without the events, watches read the log.
	PERFORM pg_notify('tenure', concat_ws(E'\n', rev + 1, CASE WHEN octet_length(events) < 7900 THEN events END));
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
moves/id	WODKGUXIMQTYDQYQUNB7GEGRRS	1	1	0
data/once-jobs/arrived/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"h0","since":"2026-03-01T00:01:00Z"}	4	4	0
data/once/arrived/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"h0","token":5,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"h0","tries":1}	4	4	0
moves/last/arrived	1048589	5	5	0
candidates/left/3b0b310415061f36	{"v":1,"session":"3b0b310415061f36","member":"m-left","ttl":3600000000000,"state":"waiting"}	14	18	4254548166583918390
members/m-arrived	{"v":1,"id":"m-arrived","session":"09fdc946736f944c","instance":"snavblskyt","ttl":3600000000000}	7	7	719952819870733388
moves/last/left	1048604	19	19	0
leaders/arrived	{"v":1,"session":"09fdc946736f944c","member":"m-arrived","ttl":3600000000000}	9	9	719952819870733388
sessions/09fdc946736f944c/terms/arrived	{"v":1,"session":"09fdc946736f944c","member":"m-arrived","ttl":3600000000000}	9	9	719952819870733388
candidates/arrived/09fdc946736f944c	{"v":1,"session":"09fdc946736f944c","member":"m-arrived","ttl":3600000000000,"state":"leading"}	9	9	719952819870733388
history/arrived	{"v":1,"terms":[{"token":5,"member":"h0","from":"2026-12-30T06:16:39.012Z","to":"2026-12-30T06:16:39.025Z","cause":"tenure: resigned"},{"token":1048595,"member":"m-arrived","from":"2026-12-30T06:16:40.017Z"}]}	4	10	0
control/elections/arriving	{"v":1,"by":"operations","why":"moves here from another store: new servers","move":"in"}	11	11	0
members/m-left	{"v":1,"id":"m-left","session":"3b0b310415061f36","instance":"rl6ljh3uu6","ttl":3600000000000}	12	12	4254548166583918390
history/left	{"v":1,"terms":[{"token":1048600,"member":"m-left","from":"2026-12-30T06:16:41.007Z","to":"2026-12-30T06:16:41.059Z","cause":"tenure: transferred to another store by operations: new servers"}]}	15	17	0
control/elections/left	{"v":1,"by":"operations","why":"moved to another store: new servers","move":"out","store":"UNL7FTSVH3LGA34EHXNRWTQIW2","left":1048604}	16	19	0
data/once-jobs/backup%2F\\303\\274 1%25/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"h1","since":"2026-03-01T00:01:00Z"}	20	20	0
.tenure/base	{"v":1,"life":"Z2C6EISASFM2L5NYE3F3DIAVVX","base":1048586,"ttl":3600000000000,"floor":10000000000,"scopes":{"1046278761":3600000000000,"1065415672":3600000000000,"1446453106":3600000000000,"1591220175":3600000000000,"1724804616":3600000000000,"1886916164":3600000000000,"2006847438":3600000000000,"2132017323":3600000000000,"2552552018":3600000000000,"2745542418":3600000000000,"2968118805":3600000000000,"3056497857":3600000000000,"3108972175":3600000000000,"3147956455":3600000000000,"3208068691":3600000000000,"3512943868":3600000000000,"3567111860":3600000000000,"3618838426":3600000000000,"567946671":3600000000000,"737717343":3600000000000,"767851333":3600000000000,"846716682":3600000000000}}	3	301	0
history/backup%2F\\303\\274 1%25	{"v":1,"terms":[{"token":1048609,"member":"h1","from":"2026-12-30T06:16:42.064Z","to":"2026-12-30T06:16:42.082Z","cause":"tenure: resigned"},{"token":1048616,"member":"h2","from":"2026-12-30T06:16:42.221Z","to":"2026-12-30T06:16:42.254Z","cause":"failed: the disk is 100% full"},{"token":1048623,"member":"h3","from":"2026-12-30T06:16:42.401Z","to":"2026-12-30T06:16:42.454Z","cause":"failed: once: the run was lost"},{"token":1048634,"member":"h4","from":"2026-12-30T06:16:42.816Z","to":"2026-12-30T06:16:42.846Z","cause":"failed: once: the run was lost"},{"token":1048640,"member":"h5","from":"2026-12-30T06:16:42.972Z"}]}	27	56	0
data/once/backup%2F\\303\\274 1%25/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"h1","token":1048609,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"h1","tries":1}	24	25	0
data/once/backup%2F\\303\\274 1%25/2026-03-02T00:00:00Z	{"v":1,"state":"failed","member":"h2","token":1048616,"began":"2026-03-02T00:01:00Z","ended":"2026-03-02T00:01:00Z","error":"the disk is 100% full","host":"h2","tries":1}	31	32	0
data/once/backup%2F\\303\\274 1%25/2026-03-03T00:00:00Z	{"v":1,"state":"lost","member":"h3","token":1048623,"began":"2026-03-03T00:01:00Z","host":"h3","tries":1,"losses":1}	38	44	0
data/once/backup%2F\\303\\274 1%25/2026-03-04T00:00:00Z	{"v":1,"state":"running","member":"h4","token":1048634,"began":"2026-03-04T00:01:00Z","host":"h4","tries":1}                                                                                                                        	49	49	0
members/h5	{"v":1,"id":"h5","session":"279e3f00406a69fd","instance":"u5mdhbj2ws","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	53	53	2854788484112738813
data/.shards/failing/homes	{"v":1,"members":[{"id":"f1","runs":"AAE="}]}	222	222	0
leaders/backup%2F\\303\\274 1%25	{"v":1,"session":"279e3f00406a69fd","member":"h5","ttl":3600000000000}	54	54	2854788484112738813
sessions/279e3f00406a69fd/terms/backup%2F\\303\\274 1%25	{"v":1,"session":"279e3f00406a69fd","member":"h5","ttl":3600000000000}	54	54	2854788484112738813
candidates/backup%2F\\303\\274 1%25/279e3f00406a69fd	{"v":1,"session":"279e3f00406a69fd","member":"h5","ttl":3600000000000,"state":"leading"}	54	54	2854788484112738813
data/once/backup%2F\\303\\274 1%25/2026-03-05T00:00:00Z	{"v":1,"state":"running","member":"h5","token":1048640,"began":"2026-03-05T00:01:00Z","host":"h5","tries":1}                                                                                                                        	55	55	0
members/a	{"v":1,"id":"a","session":"2aeab2ee4936f1ea","instance":"lgnc7cjuzf","endpoint":"10.0.0.1:80","ttl":3600000000000}	57	57	3092480830643565034
members/b%2F\\303\\274	{"v":1,"id":"b/\\303\\274","session":"1d665da8453d2588","instance":"ygop5pnkyg","endpoint":"10.0.0.1:80","ttl":3600000000000}	61	61	2118483652021921160
members/c 1%25	{"v":1,"id":"c 1%","session":"3022a93eb9b49e2c","instance":"g4xaxj5xo6","endpoint":"10.0.0.1:80","ttl":3600000000000}	63	63	3468520749897391660
sessions/3022a93eb9b49e2c/terms/jobs%2FK\\303\\266ln 100%25	{"v":1,"session":"3022a93eb9b49e2c","member":"c 1%","endpoint":"10.0.0.1:80","ttl":3600000000000,"transfer":true}	70	70	3468520749897391660
candidates/jobs%2FK\\303\\266ln 100%25/2aeab2ee4936f1ea	{"v":1,"session":"2aeab2ee4936f1ea","member":"a","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"waiting"}	59	67	3092480830643565034
leaders/jobs%2FK\\303\\266ln 100%25	{"v":1,"session":"3022a93eb9b49e2c","member":"c 1%","endpoint":"10.0.0.1:80","ttl":3600000000000,"transfer":true}	59	70	3468520749897391660
candidates/jobs%2FK\\303\\266ln 100%25/3022a93eb9b49e2c	{"v":1,"session":"3022a93eb9b49e2c","member":"c 1%","endpoint":"10.0.0.1:80","ttl":3600000000000,"transfer":true,"priority":-1,"state":"offered"}	64	70	3468520749897391660
candidates/jobs%2FK\\303\\266ln 100%25/1d665da8453d2588	{"v":1,"session":"1d665da8453d2588","member":"b/\\303\\274","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"waiting"}	62	70	2118483652021921160
history/jobs%2FK\\303\\266ln 100%25	{"v":1,"terms":[{"token":1048645,"member":"a","endpoint":"10.0.0.1:80","from":"2026-12-30T06:16:43.769Z","to":"2026-12-30T06:16:45.163Z","cause":"tenure: transferred to b/\\303\\274 by operations: its host is 100% ready"},{"token":1048653,"member":"b/\\303\\274","endpoint":"10.0.0.1:80","from":"2026-12-30T06:16:45.431Z"},{"token":1048656,"member":"c 1%","endpoint":"10.0.0.1:80","from":"2026-12-30T06:16:45.685Z"}]}	60	71	0
members/p	{"v":1,"id":"p","session":"0fd565d068befad0","instance":"3awecxldi7","endpoint":"10.0.0.1:80","ttl":3600000000000}	72	72	1140930026393238224
leaders/paused	{"v":1,"session":"0fd565d068befad0","member":"p","endpoint":"10.0.0.1:80","ttl":3600000000000}	74	74	1140930026393238224
sessions/0fd565d068befad0/terms/paused	{"v":1,"session":"0fd565d068befad0","member":"p","endpoint":"10.0.0.1:80","ttl":3600000000000}	74	74	1140930026393238224
candidates/paused/0fd565d068befad0	{"v":1,"session":"0fd565d068befad0","member":"p","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"leading"}	74	74	1140930026393238224
history/paused	{"v":1,"terms":[{"token":1048660,"member":"p","endpoint":"10.0.0.1:80","from":"2026-12-30T06:16:46.498Z"}]}	76	76	0
control/elections/paused	{"v":1,"by":"operations","why":"until Monday: \\302\\275 of the disks"}	75	75	0
members/d	{"v":1,"id":"d","session":"2229685c353b9907","instance":"f24dz57yf6","endpoint":"10.0.0.1:80","ttl":3600000000000}	77	77	2461613416574064903
members/e	{"v":1,"id":"e","session":"0d6c2d420caac81e","instance":"acbbbtm7it","endpoint":"10.0.0.1:80","ttl":3600000000000}	81	81	967197781681424414
control/members/d	{"v":1,"by":"operations","why":"new kernel"}	83	83	0
sessions/0d6c2d420caac81e/terms/drained	{"v":1,"session":"0d6c2d420caac81e","member":"e","endpoint":"10.0.0.1:80","ttl":3600000000000}	85	85	967197781681424414
leaders/drained	{"v":1,"session":"0d6c2d420caac81e","member":"e","endpoint":"10.0.0.1:80","ttl":3600000000000}	79	85	967197781681424414
candidates/drained/0d6c2d420caac81e	{"v":1,"session":"0d6c2d420caac81e","member":"e","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"offered"}	82	85	967197781681424414
candidates/drained/2229685c353b9907	{"v":1,"session":"2229685c353b9907","member":"d","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"draining"}	79	85	2461613416574064903
history/drained	{"v":1,"terms":[{"token":1048665,"member":"d","endpoint":"10.0.0.1:80","from":"2026-12-30T06:16:47.225Z","to":"2026-12-30T06:16:47.925Z","cause":"tenure: member drained by operations: new kernel"},{"token":1048671,"member":"e","endpoint":"10.0.0.1:80","from":"2026-12-30T06:16:48.144Z"}]}	80	86	0
members/v	{"v":1,"id":"v","session":"21a5f035e64a90cf","instance":"3bmj2sn7kt","endpoint":"10.0.0.1:80","ttl":3600000000000}	87	87	2424608088696459471
sessions/21a5f035e64a90cf/terms/deposed	{"v":1,"session":"21a5f035e64a90cf","member":"v","endpoint":"10.0.0.1:80","ttl":3600000000000}	89	89	2424608088696459471
candidates/deposed/21a5f035e64a90cf	{"v":1,"session":"21a5f035e64a90cf","member":"v","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"leading"}	89	89	2424608088696459471
history/deposed	{"v":1,"terms":[{"token":1048675,"member":"v","endpoint":"10.0.0.1:80","from":"2026-12-30T06:16:49.11Z"}]}	90	90	0
members/w	{"v":1,"id":"w","session":"36c5d0d97f876792","instance":"bwt35t7dtq","endpoint":"10.0.0.1:80","ttl":3600000000000}	91	91	3946790281026168722
leaders/deposed	{"v":1,"session":"21a5f035e64a90cf","member":"v","endpoint":"10.0.0.1:80","ttl":3600000000000,"vacancy":{"token":1048675,"by":"operations","why":"hangs"}}	89	93	0
candidates/deposed/36c5d0d97f876792	{"v":1,"session":"36c5d0d97f876792","member":"w","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"waiting"}	92	92	3946790281026168722
clusters/fleet%2F\\303\\274 50%25/members/n%2F1	{"v":1,"id":"n/1","session":"00122e80856af30f","instance":"ualeaon5am","endpoint":"10.0.0.2:80","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	94	94	5117679109862159
clusters/fleet%2F\\303\\274 50%25/nodes/n%2F1	{"v":1,"id":"n/1","incarnation":"K6RFJSYSBZ","endpoint":"10.0.0.2:80","version":"1.2","tags":{"zone":"b/\\303\\274"},"started":"2026-12-30T06:16:51.198341716Z","tick":3600000000000}	95	95	5117679109862159
members/fleet%2F\\303\\274 50%25%2Fn%2F1	{"v":1,"id":"fleet/\\303\\274 50%/n/1","session":"00122e80856af310","instance":"i2dubobrtu","endpoint":"10.0.0.2:80","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	96	96	5117679109862160
clusters/fleet%2F\\303\\274 50%25/state/load/n%2F1	0.3	97	97	5117679109862159
leaders/fleet%2F\\303\\274 50%25	{"v":1,"session":"00122e80856af310","member":"fleet/\\303\\274 50%/n/1","endpoint":"10.0.0.2:80","ttl":3600000000000}	99	99	5117679109862160
sessions/00122e80856af310/terms/fleet%2F\\303\\274 50%25	{"v":1,"session":"00122e80856af310","member":"fleet/\\303\\274 50%/n/1","endpoint":"10.0.0.2:80","ttl":3600000000000}	99	99	5117679109862160
candidates/fleet%2F\\303\\274 50%25/00122e80856af310	{"v":1,"session":"00122e80856af310","member":"fleet/\\303\\274 50%/n/1","endpoint":"10.0.0.2:80","ttl":3600000000000,"state":"leading"}	99	99	5117679109862160
clusters/fleet%2F\\303\\274 50%25/state/shards%2F1 100%25/n%2F1	\\303\\274	100	100	5117679109862159
clusters/fleet%2F\\303\\274 50%25/state/empty/n%2F1		101	101	5117679109862159
clusters/fleet%2F\\303\\274 50%25/members/n 2	{"v":1,"id":"n 2","session":"215bc8ce488d5d59","instance":"dcwnoumgia","endpoint":"10.0.0.2:80","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	102	102	2403735614438333785
clusters/fleet%2F\\303\\274 50%25/nodes/n 2	{"v":1,"id":"n 2","incarnation":"L2HZGHCXJT","endpoint":"10.0.0.2:80","version":"1.2","tags":{"zone":"b/\\303\\274"},"started":"2026-12-30T06:16:51.747331937Z","tick":3600000000000}	103	103	2403735614438333785
clusters/fleet%2F\\303\\274 50%25/state/load/n 2	\\000\\377	104	104	2403735614438333785
members/l	{"v":1,"id":"l","session":"02af961b00c6abdb","instance":"67gv6u7z3x","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	105	105	193538351721524187
leaders/announced	{"v":1,"session":"02af961b00c6abdb","member":"l","ttl":3600000000000}	107	107	193538351721524187
sessions/02af961b00c6abdb/terms/announced	{"v":1,"session":"02af961b00c6abdb","member":"l","ttl":3600000000000}	107	107	193538351721524187
candidates/announced/02af961b00c6abdb	{"v":1,"session":"02af961b00c6abdb","member":"l","ttl":3600000000000,"state":"leading"}	107	107	193538351721524187
announce/announced	{"v":1,"member":"l","token":1048693,"data":"c2hhcmRzOgD/"}	108	108	193538351721524187
data/jobs/1 \\303\\274%	done	109	109	0
data/once-jobs/report/spec	{"v":1,"schedule":"0 9 * * *","zone":"Asia/Tokyo","host":"r1","since":"2026-03-04T00:01:00Z","missed":["2026-03-02T00:00:00Z"]}	110	127	0
data/once/report/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"r1","token":1048699,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"r1","tries":1}	114	115	0
data/once-jobs/report/output/2026-03-03T00:00:00Z	no room: \\302\\275 is \\033[1mmissing\\012	122	122	0
data/once/report/2026-03-03T00:00:00Z	{"v":1,"state":"failed","member":"r1","token":1048706,"began":"2026-03-03T00:01:00Z","ended":"2026-03-03T00:01:00Z","error":"exit code 37","host":"r1","exit":37,"tries":1}	121	122	0
data/once/report/2026-03-04T00:00:00Z	{"v":1,"state":"failed","member":"r1","token":1048714,"began":"2026-03-04T00:01:00Z","ended":"2026-03-04T00:01:00Z","error":"once: the run has reached its time limit of 1ms","host":"r1","timeout":true,"tries":1}	129	131	0
members/scheduler	{"v":1,"id":"scheduler","session":"31ccf6901860ee89","instance":"4yp5j4fc55","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	153	153	3588514101852171913
data/once-jobs/listed/spec	{"v":1,"host":"r1","since":"2026-03-01T00:01:00Z","times":["2026-03-01T00:00:00Z","2026-03-02T00:00:00Z"]}	135	135	0
history/listed	{"v":1,"terms":[{"token":1048724,"member":"r1","from":"2026-12-30T06:16:54.012Z","to":"2026-12-30T06:16:54.142Z","cause":"tenure: resigned"}]}	141	143	0
data/once-jobs/report/hand/2026-03-04T01:00:00Z	{"v":1,"state":"done","member":"r2","token":1048732,"began":"2026-03-04T01:00:00Z","ended":"2026-03-04T01:00:00Z","host":"r2","hand":true,"tries":1}	147	148	0
data/once-jobs/task/spec	{"v":1,"schedule":"@daily","zone":"UTC","host":"scheduler","since":"2026-03-01T01:00:00Z"}	155	155	0
history/report	{"v":1,"terms":[{"token":1048699,"member":"r1","from":"2026-12-30T06:16:53.399Z","to":"2026-12-30T06:16:53.418Z","cause":"tenure: resigned"},{"token":1048706,"member":"r1","from":"2026-12-30T06:16:53.561Z","to":"2026-12-30T06:16:53.591Z","cause":"failed: exit code 37"},{"token":1048714,"member":"r1","from":"2026-12-30T06:16:53.743Z","to":"2026-12-30T06:16:53.853Z","cause":"failed: once: the run has reached its time limit of 1ms"},{"token":1048732,"member":"r2","from":"2026-12-30T06:16:54.407Z","to":"2026-12-30T06:16:54.516Z","cause":"tenure: resigned"}]}	116	152	0
data/once/missed/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"r3","token":1048751,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"r3","tries":1}	166	167	0
history/missed	{"v":1,"terms":[{"token":1048751,"member":"r3","from":"2026-12-30T06:16:55.791Z","to":"2026-12-30T06:16:55.821Z","cause":"tenure: resigned"},{"token":1048758,"member":"r3","from":"2026-12-30T06:16:55.918Z","to":"2026-12-30T06:16:55.936Z","cause":"tenure: resigned"}]}	168	176	0
data/once/listed/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"r1","token":1048724,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"r1","tries":1}	139	140	0
data/once-replicas/scheduler	{"v":1,"host":"scheduler","member":"scheduler"}	154	154	3588514101852171913
data/once-replicas-jobs/scheduler	{"v":1,"host":"scheduler","member":"scheduler","jobs":"DrtCn6htAAAA"}	154	154	3588514101852171913
members/replica	{"v":1,"id":"replica","session":"0b9905c29d905084","instance":"hm7cbnnacw","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	156	156	835705539279212676
data/once-replicas/replica	{"v":1,"host":"replica","member":"replica"}	157	157	835705539279212676
data/once-jobs/shop%2Fexport/source	{"v":1,"scope":"shop","file":"/etc/cron.d/shop","line":1,"command":"export --to \\303\\274","id":"id-export","digest":"digest-export"}	157	157	0
data/once-jobs/shop%2Fremoved/source	{"v":1,"scope":"shop","file":"/etc/cron.d/shop","line":2,"command":"removed --to \\303\\274","id":"id-removed","digest":"digest-removed","retired":"2026-03-01T01:00:00Z","schedule":"@daily","zone":"UTC"}	157	159	0
data/once-jobs/shop%2Fexport/spec	{"v":1,"schedule":"@daily","zone":"UTC","host":"replica","since":"2026-03-01T01:00:00Z"}	160	160	0
data/once-guard	{"life":"UZJTLLRFUC"}	154	161	0
data/once-replicas-jobs/replica	{"v":1,"host":"replica","member":"replica","scope":"shop","jobs":"j33oiWl/DcKn","refused":"/etc/cron.d/shop:3: \\302\\275 is no minute"}	157	161	835705539279212676
data/once-jobs/missed/spec	{"v":1,"zone":"UTC","host":"r3","since":"2026-03-01T00:01:00Z","last_missed":"2026-03-03T00:00:00Z","reported":"2026-03-03T00:00:00Z","reporter":"A54NCQWH","schedule7":"0 0 0 1-4 3 * 2026"}	162	178	0
data/once/missed/2026-03-04T00:00:00Z	{"v":1,"state":"done","member":"r3","token":1048758,"began":"2026-03-04T00:01:00Z","ended":"2026-03-04T00:01:00Z","host":"r3","tries":1}	173	174	0
data/once-jobs/given-up/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"u1","since":"2026-03-01T00:01:00Z"}	179	179	0
history/given-up	{"v":1,"terms":[{"token":1048768,"member":"u1","from":"2026-12-30T06:16:56.4Z","to":"2026-12-30T06:16:56.421Z","cause":"failed: the mirror is \\302\\275 ready"},{"token":1048775,"member":"u1","from":"2026-12-30T06:16:56.665Z","to":"2026-12-30T06:16:56.704Z","cause":"failed: the mirror is \\302\\275 ready"}]}	186	193	0
data/once-jobs/retrying/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"u2","since":"2026-03-01T00:01:00Z"}	195	195	0
data/once/given-up/2026-03-01T00:00:00Z	{"v":1,"state":"failed","member":"u1","token":1048775,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","error":"the mirror is \\302\\275 ready","host":"u1","tries":2,"note":"100% of nothing","closer":1048775}	183	191	0
data/once/retrying/2026-03-01T00:00:00Z	{"v":1,"state":"failed","member":"u2","token":1048784,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","error":"the mirror is \\302\\275 ready","host":"u2","tries":1,"note":"100% of nothing","retry":"2026-03-01T01:01:00Z"}	199	200	0
control/elections/retrying	{"v":1,"by":"operations","why":"a broken mirror"}	201	201	0
history/retrying	{"v":1,"terms":[{"token":1048784,"member":"u2","from":"2026-12-30T06:16:56.885Z","to":"2026-12-30T06:16:56.946Z","cause":"failed: the mirror is \\302\\275 ready"}]}	202	202	0
members/peer1	{"v":1,"id":"peer1","session":"2cfc05a8e54b7a22","instance":"4f6dwn3eug","ttl":3600000000000}	205	205	3241472054759488034
leaders/with-peers	{"v":1,"session":"2cfc05a8e54b7a22","member":"peer1","ttl":3600000000000}	208	208	3241472054759488034
sessions/2cfc05a8e54b7a22/terms/with-peers	{"v":1,"session":"2cfc05a8e54b7a22","member":"peer1","ttl":3600000000000}	208	208	3241472054759488034
candidates/with-peers/2cfc05a8e54b7a22	{"v":1,"session":"2cfc05a8e54b7a22","member":"peer1","ttl":3600000000000,"state":"leading"}	208	208	3241472054759488034
history/with-peers	{"v":1,"terms":[{"token":1048794,"member":"peer1","from":"2026-12-30T06:16:57.852Z"}]}	209	209	0
members/peer2	{"v":1,"id":"peer2","session":"1af2cf8384b67340","instance":"itcfxyanpv","ttl":3600000000000}	210	210	1941842553124320064
deputies/2cfc05a8e54b7a22/48c60dc4586e907a	{"v":1,"deputy":"peer2"}	212	212	3241472054759488034
peers/2cfc05a8e54b7a22	{"v":1,"member":"peer1","address":"127.0.0.1:58322","host":"a8499e5a33190d37","key":"BLobLIsAYXHhXFvOrGuK0h7khjgLJw2aa0LosO0ul8KIhSi2V1XnPOGDjtzyKKNXiCRGrjRrJDVZaThVuHUdDJg="}	206	212	3241472054759488034
candidates/with-peers/1af2cf8384b67340	{"v":1,"session":"1af2cf8384b67340","member":"peer2","ttl":3600000000000,"state":"waiting"}	213	213	1941842553124320064
data/.shards/failing/spec	{"v":1,"count":1,"keyed":true}	215	215	0
data/.shards/stuck/plan	{"v":1,"placement":{}}	230	238	0
data/.shards/failing/plan	{"v":1,"placement":{}}	215	221	0
deputies/1af2cf8384b67340/53e30a816fcd1058	{"v":1,"deputy":"peer1"}	239	239	1941842553124320064
data/.shards/stuck/spec	{"v":1,"count":1,"keyed":true}	230	230	0
leaders/stuck	{"v":1,"session":"3c488886cee605b9","member":"k1","ttl":3600000000000}	232	232	4343871953177019833
peers/1af2cf8384b67340	{"v":1,"member":"peer2","address":"127.0.0.1:60721","host":"a8499e5a33190d37","key":"BLzy+D168jO//v0/3eN1U4kr48kcyQGl9LHNmhLS2wyXUz02cqVlcpGoxApKP1uCZBvNbDFFfrGB4py9LrL0QFA="}	211	239	1941842553124320064
data/.shards/failing/f/0	{"v":1,"token":1048807,"setbacks":1,"failures":1,"member":"f1","since":"2026-12-30T06:16:59.004164791Z","error":"the queue is 100% full","lasted":21951}	223	223	0
members/k1	{"v":1,"id":"k1","session":"3c488886cee605b9","instance":"k5u6nmvora","ttl":3600000000000,"process":"a8499e5a33190d37 pid:[4026531836] 5007 53469"}	229	229	4343871953177019833
sessions/3c488886cee605b9/terms/stuck	{"v":1,"session":"3c488886cee605b9","member":"k1","ttl":3600000000000}	232	232	4343871953177019833
candidates/stuck/3c488886cee605b9	{"v":1,"session":"3c488886cee605b9","member":"k1","ttl":3600000000000,"state":"leading"}	232	232	4343871953177019833
leaders/stuck%2Fmembers%2Fk1	{"v":1,"session":"3c488886cee605b9","member":"k1","ttl":3600000000000}	233	233	4343871953177019833
sessions/3c488886cee605b9/terms/stuck%2Fmembers%2Fk1	{"v":1,"session":"3c488886cee605b9","member":"k1","ttl":3600000000000}	233	233	4343871953177019833
candidates/stuck%2Fmembers%2Fk1/3c488886cee605b9	{"v":1,"session":"3c488886cee605b9","member":"k1","ttl":3600000000000,"state":"leading"}	233	233	4343871953177019833
data/.shards/orders%2F\\303\\274 4%25/spec	{"v":1,"count":4,"keyed":true,"edition":1048842}	247	256	0
data/.shards/stuck/s/0		236	236	4343871953177019833
data/.shards/stuck/homes	{"v":1,"members":[{"id":"k1","runs":"AAE="}]}	237	237	0
data/.shards/stuck/o/0	{"v":1,"token":1048822,"depose":true}	238	238	0
data/.shards/stuck/m/3c488886cee605b9	{"v":1,"id":"k1","weight":1,"level":1,"stuck":{"0":"2026-12-30T06:16:59.214835415Z"}}	234	240	4343871953177019833
members/docker%2F1	{"v":1,"id":"docker/1","session":"11a579f107a8180e","instance":"ernm6spbed","ttl":3600000000000}	241	241	1271556545924569102
leaders/container%2F\\303\\274	{"v":1,"session":"11a579f107a8180e","member":"docker/1","ttl":3600000000000}	243	243	1271556545924569102
sessions/11a579f107a8180e/terms/container%2F\\303\\274	{"v":1,"session":"11a579f107a8180e","member":"docker/1","ttl":3600000000000}	243	243	1271556545924569102
candidates/container%2F\\303\\274/11a579f107a8180e	{"v":1,"session":"11a579f107a8180e","member":"docker/1","ttl":3600000000000,"state":"leading"}	243	243	1271556545924569102
history/container%2F\\303\\274	{"v":1,"terms":[{"token":1048829,"member":"docker/1","from":"2026-12-30T06:17:01.069Z"}]}	244	244	0
unstopped/docker%2F1	{"v":1,"member":"docker/1","work":{"container/\\303\\274":{"reason":"the stop command has failed: exit code 1","since":"2026-12-30T06:17:01.098Z"}}}	245	245	1271556545924569102
members/g%2F1	{"v":1,"id":"g/1","session":"3de21bd55ba52d4b","instance":"4gv3s7kpcl","endpoint":"10.0.0.3:80","ttl":3600000000000}	246	246	4459157184229748043
leaders/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F1	{"v":1,"session":"3de21bd55ba52d4b","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	249	249	4459157184229748043
sessions/3de21bd55ba52d4b/terms/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F1	{"v":1,"session":"3de21bd55ba52d4b","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	249	249	4459157184229748043
candidates/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F1/3de21bd55ba52d4b	{"v":1,"session":"3de21bd55ba52d4b","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	249	249	4459157184229748043
leaders/orders%2F\\303\\274 4%25	{"v":1,"session":"3de21bd55ba52d4b","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	250	250	4459157184229748043
data/.shards/orders%2F\\303\\274 4%25/plan	{"v":1,"placement":{}}	247	266	0
sessions/3de21bd55ba52d4b/terms/orders%2F\\303\\274 4%25	{"v":1,"session":"3de21bd55ba52d4b","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	250	250	4459157184229748043
candidates/orders%2F\\303\\274 4%25/3de21bd55ba52d4b	{"v":1,"session":"3de21bd55ba52d4b","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	250	250	4459157184229748043
history/orders%2F\\303\\274 4%25	{"v":1,"terms":[{"token":1048836,"member":"g/1","endpoint":"10.0.0.3:80","from":"2026-12-30T06:17:02.56Z"}]}	255	255	0
data/.shards/orders%2F\\303\\274 4%25/s/0		258	258	4459157184229748043
members/g%2F2	{"v":1,"id":"g/2","session":"381c7ae3983057e5","instance":"2tnj5rktab","endpoint":"10.0.0.3:80","ttl":3600000000000}	260	260	4043241683401332709
leaders/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F2	{"v":1,"session":"381c7ae3983057e5","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000}	261	261	4043241683401332709
sessions/381c7ae3983057e5/terms/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F2	{"v":1,"session":"381c7ae3983057e5","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000}	261	261	4043241683401332709
candidates/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F2/381c7ae3983057e5	{"v":1,"session":"381c7ae3983057e5","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	261	261	4043241683401332709
data/.shards/orders%2F\\303\\274 4%25/m/381c7ae3983057e5	{"v":1,"id":"g/2","endpoint":"10.0.0.3:80","weight":3,"level":1}	262	263	4043241683401332709
data/.shards/orders%2F\\303\\274 4%25/m/3de21bd55ba52d4b	{"v":1,"id":"g/1","endpoint":"10.0.0.3:80","weight":1,"level":1}	251	265	4459157184229748043
data/.shards/orders%2F\\303\\274 4%25/s/1		266	266	4043241683401332709
data/.shards/orders%2F\\303\\274 4%25/s/2		266	266	4043241683401332709
data/.shards/orders%2F\\303\\274 4%25/s/3		266	266	4043241683401332709
data/.shards/orders%2F\\303\\274 4%25/homes	{"v":1,"members":[{"id":"g/1","runs":"AAE="},{"id":"g/2","runs":"AQM="}]}	254	267	0
candidates/orders%2F\\303\\274 4%25/381c7ae3983057e5	{"v":1,"session":"381c7ae3983057e5","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"waiting"}	268	268	4043241683401332709
members/t1	{"v":1,"id":"t1","session":"0bf1eaa1dd9eb19b","instance":"igc7zis6q5","endpoint":"10.0.0.3:80","ttl":3600000000000}	269	269	860726984733274523
data/.shards/tenants/spec	{"v":1,"names":["acme/\\303\\274 1%","b","c"]}	270	270	0
leaders/tenants%2Fmembers%2Ft1	{"v":1,"session":"0bf1eaa1dd9eb19b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	272	272	860726984733274523
sessions/0bf1eaa1dd9eb19b/terms/tenants%2Fmembers%2Ft1	{"v":1,"session":"0bf1eaa1dd9eb19b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	272	272	860726984733274523
candidates/tenants%2Fmembers%2Ft1/0bf1eaa1dd9eb19b	{"v":1,"session":"0bf1eaa1dd9eb19b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	272	272	860726984733274523
leaders/tenants	{"v":1,"session":"0bf1eaa1dd9eb19b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	273	273	860726984733274523
sessions/0bf1eaa1dd9eb19b/terms/tenants	{"v":1,"session":"0bf1eaa1dd9eb19b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	273	273	860726984733274523
candidates/tenants/0bf1eaa1dd9eb19b	{"v":1,"session":"0bf1eaa1dd9eb19b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	273	273	860726984733274523
data/.shards/tenants/m/0bf1eaa1dd9eb19b	{"v":1,"id":"t1","endpoint":"10.0.0.3:80","weight":1,"max":2,"level":1}	274	275	860726984733274523
history/tenants	{"v":1,"terms":[{"token":1048859,"member":"t1","endpoint":"10.0.0.3:80","from":"2026-12-30T06:17:04.849Z"}]}	276	276	0
data/.shards/tenants/s/acme%2F\\303\\274 1%25		277	277	860726984733274523
data/.shards/tenants/s/b		277	277	860726984733274523
data/.shards/tenants/plan	{"v":1,"placement":{}}	270	277	0
control/elections/tenants	{"v":1,"by":"operations","why":"an audit"}	278	278	0
members/s1	{"v":1,"id":"s1","session":"028d2a4a355c87d1","instance":"s2tv5sgqf2","endpoint":"10.0.0.3:80","ttl":3600000000000}	279	279	183849658003261393
data/.shards/slots/spec	{"v":1,"names":["0","1"],"slots":true,"edition":1}	280	280	0
leaders/slots%2Fmembers%2Fs1	{"v":1,"session":"028d2a4a355c87d1","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	282	282	183849658003261393
sessions/028d2a4a355c87d1/terms/slots%2Fmembers%2Fs1	{"v":1,"session":"028d2a4a355c87d1","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	282	282	183849658003261393
candidates/slots%2Fmembers%2Fs1/028d2a4a355c87d1	{"v":1,"session":"028d2a4a355c87d1","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	282	282	183849658003261393
leaders/slots	{"v":1,"session":"028d2a4a355c87d1","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	284	284	183849658003261393
sessions/028d2a4a355c87d1/terms/slots	{"v":1,"session":"028d2a4a355c87d1","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	284	284	183849658003261393
data/.shards/slots/m/028d2a4a355c87d1	{"v":1,"id":"s1","endpoint":"10.0.0.3:80","weight":1,"max":1,"level":1,"slots":true}	283	285	183849658003261393
data/.shards/slots/plan	{"v":1,"placement":{}}	280	293	0
candidates/slots/028d2a4a355c87d1	{"v":1,"session":"028d2a4a355c87d1","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	284	284	183849658003261393
history/slots	{"v":1,"terms":[{"token":1048870,"member":"s1","endpoint":"10.0.0.3:80","from":"2026-12-30T06:17:07.002Z"}]}	286	286	0
data/.shards/slots/s/0		287	287	183849658003261393
members/s2	{"v":1,"id":"s2","session":"325e0252c31fcea3","instance":"l74zhpgbdg","endpoint":"10.0.0.3:80","ttl":3600000000000}	288	288	3629340904191413923
leaders/slots%2Fmembers%2Fs2	{"v":1,"session":"325e0252c31fcea3","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000}	289	289	3629340904191413923
sessions/325e0252c31fcea3/terms/slots%2Fmembers%2Fs2	{"v":1,"session":"325e0252c31fcea3","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000}	289	289	3629340904191413923
candidates/slots%2Fmembers%2Fs2/325e0252c31fcea3	{"v":1,"session":"325e0252c31fcea3","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	289	289	3629340904191413923
candidates/slots/325e0252c31fcea3	{"v":1,"session":"325e0252c31fcea3","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"waiting"}	291	291	3629340904191413923
data/.shards/slots/m/325e0252c31fcea3	{"v":1,"id":"s2","endpoint":"10.0.0.3:80","weight":1,"max":1,"level":1,"slots":true}	290	292	3629340904191413923
data/.shards/slots/s/1		293	293	3629340904191413923
members/s3	{"v":1,"id":"s3","session":"000cd9112855fdc1","instance":"ud4u3v2ekk","endpoint":"10.0.0.3:80","ttl":3600000000000}	294	294	3616367434923457
leaders/slots%2Fmembers%2Fs3	{"v":1,"session":"000cd9112855fdc1","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000}	295	295	3616367434923457
sessions/000cd9112855fdc1/terms/slots%2Fmembers%2Fs3	{"v":1,"session":"000cd9112855fdc1","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000}	295	295	3616367434923457
candidates/slots%2Fmembers%2Fs3/000cd9112855fdc1	{"v":1,"session":"000cd9112855fdc1","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	295	295	3616367434923457
data/.shards/slots/m/000cd9112855fdc1	{"v":1,"id":"s3","endpoint":"10.0.0.3:80","weight":1,"max":1,"level":1,"slots":true}	296	297	3616367434923457
candidates/slots/000cd9112855fdc1	{"v":1,"session":"000cd9112855fdc1","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"waiting"}	298	298	3616367434923457
data/.shards/stopped/spec	{"v":1,"count":2,"keyed":true}	300	300	0
data/.shards/stopped/plan	{"v":1,"placement":{}}	300	307	0
data/.shards/stopped/homes	{"v":1,"members":[{"id":"q1","runs":"AAI="}]}	308	308	0
history/stopped	{"v":1,"terms":[{"token":1048888,"member":"q1","endpoint":"10.0.0.3:80","from":"2026-12-30T06:17:10.394Z","to":"2026-12-30T06:17:11.511Z","cause":"told to stop by a signal: terminated"}]}	304	311	0
\.


COPY tenure.leases (id, ttl, pulse) FROM stdin;
719952819870733388	3600000000000	6497666765530203069
4254548166583918390	3600000000000	6497666766583082822
4043241683401332709	3600000000000	6497666790532789543
860726984733274523	3600000000000	6497666791339443392
183849658003261393	3600000000000	6497666793645439338
2854788484112738813	3600000000000	6497666768895996757
3092480830643565034	3600000000000	6497666769406997966
2118483652021921160	3600000000000	6497666770210842968
3468520749897391660	3600000000000	6497666770871151506
1140930026393238224	3600000000000	6497666772264726429
2461613416574064903	3600000000000	6497666773043528999
967197781681424414	3600000000000	6497666773721186948
2424608088696459471	3600000000000	6497666774960753613
3946790281026168722	3600000000000	6497666776599000599
5117679109862160	3600000000000	6497666777707180889
5117679109862159	3600000000000	6497666777536262999
2403735614438333785	3600000000000	6497666778111931227
193538351721524187	3600000000000	6497666778491515741
3629340904191413923	3600000000000	6497666794908052894
3616367434923457	3600000000000	6497666796451317657
3588514101852171913	3600000000000	6497666781262902121
835705539279212676	3600000000000	6497666781839618923
3241472054759488034	3600000000000	6497666784141834116
1941842553124320064	3600000000000	6497666784951823790
4343871953177019833	3600000000000	6497666785791701881
1271556545924569102	3600000000000	6497666787435363408
4459157184229748043	3600000000000	6497666789188232140
\.


COPY tenure.log (revision, events) FROM stdin;
1	6d6f7665732f6964 1 0 V09ES0dVWElNUVRZRFFZUVVOQjdHRUdSUlM=
2	636f6e74726f6c2f656c656374696f6e732f61727269766564 2 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlcyBoZXJlIGZyb20gYW5vdGhlciBzdG9yZTogbmV3IHNlcnZlcnMiLCJtb3ZlIjoiaW4ifQ==
3	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjB9
4	646174612f6f6e63652d6a6f62732f617272697665642f73706563 4 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoiaDAiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=\n646174612f6f6e63652f617272697665642f323032362d30332d30315430303a30303a30305a 4 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJoMCIsInRva2VuIjo1LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJoMCIsInRyaWVzIjoxfQ==\n686973746f72792f61727269766564 4 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjUsIm1lbWJlciI6ImgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6MzkuMDEyWiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjozOS4wMjVaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
5	636f6e74726f6c2f656c656374696f6e732f61727269766564 0 0 \n6d6f7665732f6c6173742f61727269766564 5 0 MTA0ODU4OQ==
6	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMH0=
7	6d656d626572732f6d2d61727269766564 7 719952819870733388 eyJ2IjoxLCJpZCI6Im0tYXJyaXZlZCIsInNlc3Npb24iOiIwOWZkYzk0NjczNmY5NDRjIiwiaW5zdGFuY2UiOiJzbmF2Ymxza3l0IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
8	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDB9fQ==
9	6c6561646572732f61727269766564 9 719952819870733388 eyJ2IjoxLCJzZXNzaW9uIjoiMDlmZGM5NDY3MzZmOTQ0YyIsIm1lbWJlciI6Im0tYXJyaXZlZCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f303966646339343637333666393434632f7465726d732f61727269766564 9 719952819870733388 eyJ2IjoxLCJzZXNzaW9uIjoiMDlmZGM5NDY3MzZmOTQ0YyIsIm1lbWJlciI6Im0tYXJyaXZlZCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f617272697665642f30396664633934363733366639343463 9 719952819870733388 eyJ2IjoxLCJzZXNzaW9uIjoiMDlmZGM5NDY3MzZmOTQ0YyIsIm1lbWJlciI6Im0tYXJyaXZlZCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
10	686973746f72792f61727269766564 4 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjUsIm1lbWJlciI6ImgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6MzkuMDEyWiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjozOS4wMjVaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODU5NSwibWVtYmVyIjoibS1hcnJpdmVkIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDAuMDE3WiJ9XX0=
11	636f6e74726f6c2f656c656374696f6e732f6172726976696e67 11 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlcyBoZXJlIGZyb20gYW5vdGhlciBzdG9yZTogbmV3IHNlcnZlcnMiLCJtb3ZlIjoiaW4ifQ==
12	6d656d626572732f6d2d6c656674 12 4254548166583918390 eyJ2IjoxLCJpZCI6Im0tbGVmdCIsInNlc3Npb24iOiIzYjBiMzEwNDE1MDYxZjM2IiwiaW5zdGFuY2UiOiJybDZsamgzdXU2IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
13	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDB9fQ==
14	6c6561646572732f6c656674 14 4254548166583918390 eyJ2IjoxLCJzZXNzaW9uIjoiM2IwYjMxMDQxNTA2MWYzNiIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f336230623331303431353036316633362f7465726d732f6c656674 14 4254548166583918390 eyJ2IjoxLCJzZXNzaW9uIjoiM2IwYjMxMDQxNTA2MWYzNiIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f6c6566742f33623062333130343135303631663336 14 4254548166583918390 eyJ2IjoxLCJzZXNzaW9uIjoiM2IwYjMxMDQxNTA2MWYzNiIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
15	686973746f72792f6c656674 15 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDAsIm1lbWJlciI6Im0tbGVmdCIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE2OjQxLjAwN1oifV19
16	636f6e74726f6c2f656c656374696f6e732f6c656674 16 674508290364048927 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlcyB0byBhbm90aGVyIHN0b3JlOiBuZXcgc2VydmVycyIsIm1vdmUiOiJvdXQiLCJzdG9yZSI6IlVOTDdGVFNWSDNMR0EzNEVIWE5SV1RRSVcyIn0=\n636f6e74726f6c2f7472616e73666572732f6c656674 16 4254548166583918390 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJuZXcgc2VydmVycyIsInRva2VuIjoxMDQ4NjAwLCJ0byI6ImFub3RoZXIgc3RvcmUifQ==
17	686973746f72792f6c656674 15 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDAsIm1lbWJlciI6Im0tbGVmdCIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE2OjQxLjAwN1oiLCJ0byI6IjIwMjYtMTItMzBUMDY6MTY6NDEuMDU5WiIsImNhdXNlIjoidGVudXJlOiB0cmFuc2ZlcnJlZCB0byBhbm90aGVyIHN0b3JlIGJ5IG9wZXJhdGlvbnM6IG5ldyBzZXJ2ZXJzIn1dfQ==
18	6c6561646572732f6c656674 0 0 \n73657373696f6e732f336230623331303431353036316633362f7465726d732f6c656674 0 0 \n63616e646964617465732f6c6566742f33623062333130343135303631663336 14 4254548166583918390 eyJ2IjoxLCJzZXNzaW9uIjoiM2IwYjMxMDQxNTA2MWYzNiIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJ3YWl0aW5nIn0=\n636f6e74726f6c2f7472616e73666572732f6c656674 0 0 
19	636f6e74726f6c2f656c656374696f6e732f6c656674 16 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlZCB0byBhbm90aGVyIHN0b3JlOiBuZXcgc2VydmVycyIsIm1vdmUiOiJvdXQiLCJzdG9yZSI6IlVOTDdGVFNWSDNMR0EzNEVIWE5SV1RRSVcyIiwibGVmdCI6MTA0ODYwNH0=\n6d6f7665732f6c6173742f6c656674 19 0 MTA0ODYwNA==
20	646174612f6f6e63652d6a6f62732f6261636b7570253246c3bc20312532352f73706563 20 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoiaDEiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=
21	6d656d626572732f6831 21 2854788484112738808 eyJ2IjoxLCJpZCI6ImgxIiwic2Vzc2lvbiI6IjI3OWUzZjAwNDA2YTY5ZjgiLCJpbnN0YW5jZSI6InIyZWYyMmluZDIiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
22	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDB9fQ==
23	6c6561646572732f6261636b7570253246c3bc2031253235 23 2854788484112738808 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmOCIsIm1lbWJlciI6ImgxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323739653366303034303661363966382f7465726d732f6261636b7570253246c3bc2031253235 23 2854788484112738808 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmOCIsIm1lbWJlciI6ImgxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396638 23 2854788484112738808 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmOCIsIm1lbWJlciI6ImgxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
24	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30315430303a30303a30305a 24 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoMSIsInRva2VuIjoxMDQ4NjA5LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6ImgxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
25	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30315430303a30303a30305a 24 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJoMSIsInRva2VuIjoxMDQ4NjA5LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJoMSIsInRyaWVzIjoxfQ==
26	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f323739653366303034303661363966382f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396638 0 0 
27	686973746f72792f6261636b7570253246c3bc2031253235 27 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDksIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDIuMDY0WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4wODJaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
28	6d656d626572732f6831 0 0 
29	6d656d626572732f6832 29 2854788484112738809 eyJ2IjoxLCJpZCI6ImgyIiwic2Vzc2lvbiI6IjI3OWUzZjAwNDA2YTY5ZjkiLCJpbnN0YW5jZSI6ImRscTZzM2d2eWMiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
30	6c6561646572732f6261636b7570253246c3bc2031253235 30 2854788484112738809 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmOSIsIm1lbWJlciI6ImgyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323739653366303034303661363966392f7465726d732f6261636b7570253246c3bc2031253235 30 2854788484112738809 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmOSIsIm1lbWJlciI6ImgyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396639 30 2854788484112738809 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmOSIsIm1lbWJlciI6ImgyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
31	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30325430303a30303a30305a 31 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoMiIsInRva2VuIjoxMDQ4NjE2LCJiZWdhbiI6IjIwMjYtMDMtMDJUMDA6MDE6MDBaIiwiaG9zdCI6ImgyIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
32	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30325430303a30303a30305a 31 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6ImgyIiwidG9rZW4iOjEwNDg2MTYsImJlZ2FuIjoiMjAyNi0wMy0wMlQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDJUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgZGlzayBpcyAxMDAlIGZ1bGwiLCJob3N0IjoiaDIiLCJ0cmllcyI6MX0=
33	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f323739653366303034303661363966392f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396639 0 0 
34	686973746f72792f6261636b7570253246c3bc2031253235 27 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDksIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDIuMDY0WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4wODJaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxNiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4yMjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjI1NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn1dfQ==
35	6d656d626572732f6832 0 0 
36	6d656d626572732f6833 36 2854788484112738810 eyJ2IjoxLCJpZCI6ImgzIiwic2Vzc2lvbiI6IjI3OWUzZjAwNDA2YTY5ZmEiLCJpbnN0YW5jZSI6InFpdDVzbW5sdnMiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
37	6c6561646572732f6261636b7570253246c3bc2031253235 37 2854788484112738810 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYSIsIm1lbWJlciI6ImgzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323739653366303034303661363966612f7465726d732f6261636b7570253246c3bc2031253235 37 2854788484112738810 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYSIsIm1lbWJlciI6ImgzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396661 37 2854788484112738810 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYSIsIm1lbWJlciI6ImgzIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
38	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30335430303a30303a30305a 38 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoMyIsInRva2VuIjoxMDQ4NjIzLCJiZWdhbiI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiaG9zdCI6ImgzIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
39	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f323739653366303034303661363966612f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396661 0 0 
40	6d656d626572732f6833 0 0 
41	686973746f72792f6261636b7570253246c3bc2031253235 27 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDksIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDIuMDY0WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4wODJaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxNiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4yMjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjI1NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn0seyJ0b2tlbiI6MTA0ODYyMywibWVtYmVyIjoiaDMiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi40MDFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjQ1NFoiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9XX0=
42	6d656d626572732f7769746e657373 42 2854788484112738811 eyJ2IjoxLCJpZCI6IndpdG5lc3MiLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYiIsImluc3RhbmNlIjoicXRjM3ZrdHF3cSIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImE4NDk5ZTVhMzMxOTBkMzcgcGlkOls0MDI2NTMxODM2XSA1MDA3IDUzNDY5In0=
43	6c6561646572732f6261636b7570253246c3bc2031253235 43 2854788484112738811 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYiIsIm1lbWJlciI6IndpdG5lc3MiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f323739653366303034303661363966622f7465726d732f6261636b7570253246c3bc2031253235 43 2854788484112738811 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYiIsIm1lbWJlciI6IndpdG5lc3MiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396662 43 2854788484112738811 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYiIsIm1lbWJlciI6IndpdG5lc3MiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
44	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30335430303a30303a30305a 38 0 eyJ2IjoxLCJzdGF0ZSI6Imxvc3QiLCJtZW1iZXIiOiJoMyIsInRva2VuIjoxMDQ4NjIzLCJiZWdhbiI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiaG9zdCI6ImgzIiwidHJpZXMiOjEsImxvc3NlcyI6MX0=
45	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f323739653366303034303661363966622f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396662 0 0 
46	6d656d626572732f7769746e657373 0 0 
47	6d656d626572732f6834 47 2854788484112738812 eyJ2IjoxLCJpZCI6Img0Iiwic2Vzc2lvbiI6IjI3OWUzZjAwNDA2YTY5ZmMiLCJpbnN0YW5jZSI6Im5mYnh3Z3ZsYXMiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
48	6c6561646572732f6261636b7570253246c3bc2031253235 48 2854788484112738812 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYyIsIm1lbWJlciI6Img0IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323739653366303034303661363966632f7465726d732f6261636b7570253246c3bc2031253235 48 2854788484112738812 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYyIsIm1lbWJlciI6Img0IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396663 48 2854788484112738812 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmYyIsIm1lbWJlciI6Img0IiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
49	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30345430303a30303a30305a 49 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoNCIsInRva2VuIjoxMDQ4NjM0LCJiZWdhbiI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiaG9zdCI6Img0IiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
50	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f323739653366303034303661363966632f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396663 0 0 
51	686973746f72792f6261636b7570253246c3bc2031253235 27 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDksIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDIuMDY0WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4wODJaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxNiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4yMjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjI1NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn0seyJ0b2tlbiI6MTA0ODYyMywibWVtYmVyIjoiaDMiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi40MDFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjQ1NFoiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9LHsidG9rZW4iOjEwNDg2MzQsIm1lbWJlciI6Img0IiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDIuODE2WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi44NDZaIiwiY2F1c2UiOiJmYWlsZWQ6IG9uY2U6IHRoZSBydW4gd2FzIGxvc3QifV19
52	6d656d626572732f6834 0 0 
53	6d656d626572732f6835 53 2854788484112738813 eyJ2IjoxLCJpZCI6Img1Iiwic2Vzc2lvbiI6IjI3OWUzZjAwNDA2YTY5ZmQiLCJpbnN0YW5jZSI6InU1bWRoYmoyd3MiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
54	6c6561646572732f6261636b7570253246c3bc2031253235 54 2854788484112738813 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmZCIsIm1lbWJlciI6Img1IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323739653366303034303661363966642f7465726d732f6261636b7570253246c3bc2031253235 54 2854788484112738813 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmZCIsIm1lbWJlciI6Img1IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f32373965336630303430366136396664 54 2854788484112738813 eyJ2IjoxLCJzZXNzaW9uIjoiMjc5ZTNmMDA0MDZhNjlmZCIsIm1lbWJlciI6Img1IiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
55	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30355430303a30303a30305a 55 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoNSIsInRva2VuIjoxMDQ4NjQwLCJiZWdhbiI6IjIwMjYtMDMtMDVUMDA6MDE6MDBaIiwiaG9zdCI6Img1IiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
56	686973746f72792f6261636b7570253246c3bc2031253235 27 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDksIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDIuMDY0WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4wODJaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxNiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi4yMjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjI1NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn0seyJ0b2tlbiI6MTA0ODYyMywibWVtYmVyIjoiaDMiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi40MDFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjQ1NFoiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9LHsidG9rZW4iOjEwNDg2MzQsIm1lbWJlciI6Img0IiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDIuODE2WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Mi44NDZaIiwiY2F1c2UiOiJmYWlsZWQ6IG9uY2U6IHRoZSBydW4gd2FzIGxvc3QifSx7InRva2VuIjoxMDQ4NjQwLCJtZW1iZXIiOiJoNSIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE2OjQyLjk3MloifV19
57	6d656d626572732f61 57 3092480830643565034 eyJ2IjoxLCJpZCI6ImEiLCJzZXNzaW9uIjoiMmFlYWIyZWU0OTM2ZjFlYSIsImluc3RhbmNlIjoibGduYzdjanV6ZiIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
58	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDB9fQ==
59	6c6561646572732f6a6f62732532464bc3b66c6e20313030253235 59 3092480830643565034 eyJ2IjoxLCJzZXNzaW9uIjoiMmFlYWIyZWU0OTM2ZjFlYSIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f326165616232656534393336663165612f7465726d732f6a6f62732532464bc3b66c6e20313030253235 59 3092480830643565034 eyJ2IjoxLCJzZXNzaW9uIjoiMmFlYWIyZWU0OTM2ZjFlYSIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f32616561623265653439333666316561 59 3092480830643565034 eyJ2IjoxLCJzZXNzaW9uIjoiMmFlYWIyZWU0OTM2ZjFlYSIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
60	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 60 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDUsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDMuNzY5WiJ9XX0=
61	6d656d626572732f62253246c3bc 61 2118483652021921160 eyJ2IjoxLCJpZCI6ImIvw7wiLCJzZXNzaW9uIjoiMWQ2NjVkYTg0NTNkMjU4OCIsImluc3RhbmNlIjoieWdvcDVwbmt5ZyIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
62	63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f31643636356461383435336432353838 62 2118483652021921160 eyJ2IjoxLCJzZXNzaW9uIjoiMWQ2NjVkYTg0NTNkMjU4OCIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
63	6d656d626572732f632031253235 63 3468520749897391660 eyJ2IjoxLCJpZCI6ImMgMSUiLCJzZXNzaW9uIjoiMzAyMmE5M2ViOWI0OWUyYyIsImluc3RhbmNlIjoiZzR4YXhqNXhvNiIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
64	63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f33303232613933656239623439653263 64 3468520749897391660 eyJ2IjoxLCJzZXNzaW9uIjoiMzAyMmE5M2ViOWI0OWUyYyIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJwcmlvcml0eSI6LTEsInN0YXRlIjoid2FpdGluZyJ9
65	636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 65 3092480830643565034 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJpdHMgaG9zdCBpcyAxMDAlIHJlYWR5IiwidG9rZW4iOjEwNDg2NDUsInRvIjoiYi/DvCIsInNlc3Npb24iOiIxZDY2NWRhODQ1M2QyNTg4In0=
66	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 60 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDUsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDMuNzY5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0NS4xNjNaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGIvw7wgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9XX0=
67	6c6561646572732f6a6f62732532464bc3b66c6e20313030253235 59 2118483652021921160 eyJ2IjoxLCJzZXNzaW9uIjoiMWQ2NjVkYTg0NTNkMjU4OCIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n73657373696f6e732f316436363564613834353364323538382f7465726d732f6a6f62732532464bc3b66c6e20313030253235 67 2118483652021921160 eyJ2IjoxLCJzZXNzaW9uIjoiMWQ2NjVkYTg0NTNkMjU4OCIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f31643636356461383435336432353838 62 2118483652021921160 eyJ2IjoxLCJzZXNzaW9uIjoiMWQ2NjVkYTg0NTNkMjU4OCIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZSwic3RhdGUiOiJvZmZlcmVkIn0=\n73657373696f6e732f326165616232656534393336663165612f7465726d732f6a6f62732532464bc3b66c6e20313030253235 0 0 \n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f32616561623265653439333666316561 59 3092480830643565034 eyJ2IjoxLCJzZXNzaW9uIjoiMmFlYWIyZWU0OTM2ZjFlYSIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==\n636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 0 0 
68	636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 68 2118483652021921160 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJpdHMgaG9zdCBpcyAxMDAlIHJlYWR5IiwidG9rZW4iOjEwNDg2NTMsInRvIjoiYyAxJSIsInNlc3Npb24iOiIzMDIyYTkzZWI5YjQ5ZTJjIn0=
69	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 60 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDUsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDMuNzY5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0NS4xNjNaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGIvw7wgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9LHsidG9rZW4iOjEwNDg2NTMsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDUuNDMxWiJ9XX0=
75	636f6e74726f6c2f656c656374696f6e732f706175736564 75 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJ1bnRpbCBNb25kYXk6IMK9IG9mIHRoZSBkaXNrcyJ9
83	636f6e74726f6c2f6d656d626572732f64 83 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJuZXcga2VybmVsIn0=
88	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
93	6c6561646572732f6465706f736564 89 0 eyJ2IjoxLCJzZXNzaW9uIjoiMjFhNWYwMzVlNjRhOTBjZiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ2YWNhbmN5Ijp7InRva2VuIjoxMDQ4Njc1LCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJoYW5ncyJ9fQ==
70	6c6561646572732f6a6f62732532464bc3b66c6e20313030253235 59 3468520749897391660 eyJ2IjoxLCJzZXNzaW9uIjoiMzAyMmE5M2ViOWI0OWUyYyIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n73657373696f6e732f333032326139336562396234396532632f7465726d732f6a6f62732532464bc3b66c6e20313030253235 70 3468520749897391660 eyJ2IjoxLCJzZXNzaW9uIjoiMzAyMmE5M2ViOWI0OWUyYyIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f33303232613933656239623439653263 64 3468520749897391660 eyJ2IjoxLCJzZXNzaW9uIjoiMzAyMmE5M2ViOWI0OWUyYyIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZSwicHJpb3JpdHkiOi0xLCJzdGF0ZSI6Im9mZmVyZWQifQ==\n73657373696f6e732f316436363564613834353364323538382f7465726d732f6a6f62732532464bc3b66c6e20313030253235 0 0 \n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f31643636356461383435336432353838 62 2118483652021921160 eyJ2IjoxLCJzZXNzaW9uIjoiMWQ2NjVkYTg0NTNkMjU4OCIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==\n636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 0 0 
71	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 60 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDUsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDMuNzY5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0NS4xNjNaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGIvw7wgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9LHsidG9rZW4iOjEwNDg2NTMsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDUuNDMxWiJ9LHsidG9rZW4iOjEwNDg2NTYsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDUuNjg1WiJ9XX0=
72	6d656d626572732f70 72 1140930026393238224 eyJ2IjoxLCJpZCI6InAiLCJzZXNzaW9uIjoiMGZkNTY1ZDA2OGJlZmFkMCIsImluc3RhbmNlIjoiM2F3ZWN4bGRpNyIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
73	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
74	6c6561646572732f706175736564 74 1140930026393238224 eyJ2IjoxLCJzZXNzaW9uIjoiMGZkNTY1ZDA2OGJlZmFkMCIsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f306664353635643036386265666164302f7465726d732f706175736564 74 1140930026393238224 eyJ2IjoxLCJzZXNzaW9uIjoiMGZkNTY1ZDA2OGJlZmFkMCIsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7061757365642f30666435363564303638626566616430 74 1140930026393238224 eyJ2IjoxLCJzZXNzaW9uIjoiMGZkNTY1ZDA2OGJlZmFkMCIsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
76	686973746f72792f706175736564 76 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NjAsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDYuNDk4WiJ9XX0=
77	6d656d626572732f64 77 2461613416574064903 eyJ2IjoxLCJpZCI6ImQiLCJzZXNzaW9uIjoiMjIyOTY4NWMzNTNiOTkwNyIsImluc3RhbmNlIjoiZjI0ZHo1N3lmNiIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
78	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
79	6c6561646572732f647261696e6564 79 2461613416574064903 eyJ2IjoxLCJzZXNzaW9uIjoiMjIyOTY4NWMzNTNiOTkwNyIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323232393638356333353362393930372f7465726d732f647261696e6564 79 2461613416574064903 eyJ2IjoxLCJzZXNzaW9uIjoiMjIyOTY4NWMzNTNiOTkwNyIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f647261696e65642f32323239363835633335336239393037 79 2461613416574064903 eyJ2IjoxLCJzZXNzaW9uIjoiMjIyOTY4NWMzNTNiOTkwNyIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
80	686973746f72792f647261696e6564 80 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NjUsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDcuMjI1WiJ9XX0=
81	6d656d626572732f65 81 967197781681424414 eyJ2IjoxLCJpZCI6ImUiLCJzZXNzaW9uIjoiMGQ2YzJkNDIwY2FhYzgxZSIsImluc3RhbmNlIjoiYWNiYmJ0bTdpdCIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
82	63616e646964617465732f647261696e65642f30643663326434323063616163383165 82 967197781681424414 eyJ2IjoxLCJzZXNzaW9uIjoiMGQ2YzJkNDIwY2FhYzgxZSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
84	686973746f72792f647261696e6564 80 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NjUsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDcuMjI1WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Ny45MjVaIiwiY2F1c2UiOiJ0ZW51cmU6IG1lbWJlciBkcmFpbmVkIGJ5IG9wZXJhdGlvbnM6IG5ldyBrZXJuZWwifV19
85	6c6561646572732f647261696e6564 79 967197781681424414 eyJ2IjoxLCJzZXNzaW9uIjoiMGQ2YzJkNDIwY2FhYzgxZSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f306436633264343230636161633831652f7465726d732f647261696e6564 85 967197781681424414 eyJ2IjoxLCJzZXNzaW9uIjoiMGQ2YzJkNDIwY2FhYzgxZSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f647261696e65642f30643663326434323063616163383165 82 967197781681424414 eyJ2IjoxLCJzZXNzaW9uIjoiMGQ2YzJkNDIwY2FhYzgxZSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6Im9mZmVyZWQifQ==\n73657373696f6e732f323232393638356333353362393930372f7465726d732f647261696e6564 0 0 \n63616e646964617465732f647261696e65642f32323239363835633335336239393037 79 2461613416574064903 eyJ2IjoxLCJzZXNzaW9uIjoiMjIyOTY4NWMzNTNiOTkwNyIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImRyYWluaW5nIn0=
86	686973746f72792f647261696e6564 80 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NjUsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDcuMjI1WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo0Ny45MjVaIiwiY2F1c2UiOiJ0ZW51cmU6IG1lbWJlciBkcmFpbmVkIGJ5IG9wZXJhdGlvbnM6IG5ldyBrZXJuZWwifSx7InRva2VuIjoxMDQ4NjcxLCJtZW1iZXIiOiJlIiwiZW5kcG9pbnQiOiIxMC4wLjAuMTo4MCIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE2OjQ4LjE0NFoifV19
87	6d656d626572732f76 87 2424608088696459471 eyJ2IjoxLCJpZCI6InYiLCJzZXNzaW9uIjoiMjFhNWYwMzVlNjRhOTBjZiIsImluc3RhbmNlIjoiM2JtajJzbjdrdCIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
135	646174612f6f6e63652d6a6f62732f6c69737465642f73706563 135 0 eyJ2IjoxLCJob3N0IjoicjEiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwidGltZXMiOlsiMjAyNi0wMy0wMVQwMDowMDowMFoiLCIyMDI2LTAzLTAyVDAwOjAwOjAwWiJdfQ==
89	6c6561646572732f6465706f736564 89 2424608088696459471 eyJ2IjoxLCJzZXNzaW9uIjoiMjFhNWYwMzVlNjRhOTBjZiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323161356630333565363461393063662f7465726d732f6465706f736564 89 2424608088696459471 eyJ2IjoxLCJzZXNzaW9uIjoiMjFhNWYwMzVlNjRhOTBjZiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6465706f7365642f32316135663033356536346139306366 89 2424608088696459471 eyJ2IjoxLCJzZXNzaW9uIjoiMjFhNWYwMzVlNjRhOTBjZiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
90	686973746f72792f6465706f736564 90 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NzUsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NDkuMTFaIn1dfQ==
91	6d656d626572732f77 91 3946790281026168722 eyJ2IjoxLCJpZCI6InciLCJzZXNzaW9uIjoiMzZjNWQwZDk3Zjg3Njc5MiIsImluc3RhbmNlIjoiYnd0MzV0N2R0cSIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
92	63616e646964617465732f6465706f7365642f33366335643064393766383736373932 92 3946790281026168722 eyJ2IjoxLCJzZXNzaW9uIjoiMzZjNWQwZDk3Zjg3Njc5MiIsIm1lbWJlciI6InciLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
94	636c7573746572732f666c656574253246c3bc2035302532352f6d656d626572732f6e25324631 94 5117679109862159 eyJ2IjoxLCJpZCI6Im4vMSIsInNlc3Npb24iOiIwMDEyMmU4MDg1NmFmMzBmIiwiaW5zdGFuY2UiOiJ1YWxlYW9uNWFtIiwiZW5kcG9pbnQiOiIxMC4wLjAuMjo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImE4NDk5ZTVhMzMxOTBkMzcgcGlkOls0MDI2NTMxODM2XSA1MDA3IDUzNDY5In0=
95	636c7573746572732f666c656574253246c3bc2035302532352f6e6f6465732f6e25324631 95 5117679109862159 eyJ2IjoxLCJpZCI6Im4vMSIsImluY2FybmF0aW9uIjoiSzZSRkpTWVNCWiIsImVuZHBvaW50IjoiMTAuMC4wLjI6ODAiLCJ2ZXJzaW9uIjoiMS4yIiwidGFncyI6eyJ6b25lIjoiYi/DvCJ9LCJzdGFydGVkIjoiMjAyNi0xMi0zMFQwNjoxNjo1MS4xOTgzNDE3MTZaIiwidGljayI6MzYwMDAwMDAwMDAwMH0=
96	6d656d626572732f666c656574253246c3bc2035302532352532466e25324631 96 5117679109862160 eyJ2IjoxLCJpZCI6ImZsZWV0L8O8IDUwJS9uLzEiLCJzZXNzaW9uIjoiMDAxMjJlODA4NTZhZjMxMCIsImluc3RhbmNlIjoiaTJkdWJvYnJ0dSIsImVuZHBvaW50IjoiMTAuMC4wLjI6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
97	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f6c6f61642f6e25324631 97 5117679109862159 MC4z
98	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
99	6c6561646572732f666c656574253246c3bc203530253235 99 5117679109862160 eyJ2IjoxLCJzZXNzaW9uIjoiMDAxMjJlODA4NTZhZjMxMCIsIm1lbWJlciI6ImZsZWV0L8O8IDUwJS9uLzEiLCJlbmRwb2ludCI6IjEwLjAuMC4yOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303031323265383038353661663331302f7465726d732f666c656574253246c3bc203530253235 99 5117679109862160 eyJ2IjoxLCJzZXNzaW9uIjoiMDAxMjJlODA4NTZhZjMxMCIsIm1lbWJlciI6ImZsZWV0L8O8IDUwJS9uLzEiLCJlbmRwb2ludCI6IjEwLjAuMC4yOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f666c656574253246c3bc2035302532352f30303132326538303835366166333130 99 5117679109862160 eyJ2IjoxLCJzZXNzaW9uIjoiMDAxMjJlODA4NTZhZjMxMCIsIm1lbWJlciI6ImZsZWV0L8O8IDUwJS9uLzEiLCJlbmRwb2ludCI6IjEwLjAuMC4yOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
100	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f73686172647325324631203130302532352f6e25324631 100 5117679109862159 w7w=
101	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f656d7074792f6e25324631 101 5117679109862159 
102	636c7573746572732f666c656574253246c3bc2035302532352f6d656d626572732f6e2032 102 2403735614438333785 eyJ2IjoxLCJpZCI6Im4gMiIsInNlc3Npb24iOiIyMTViYzhjZTQ4OGQ1ZDU5IiwiaW5zdGFuY2UiOiJkY3dub3VtZ2lhIiwiZW5kcG9pbnQiOiIxMC4wLjAuMjo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImE4NDk5ZTVhMzMxOTBkMzcgcGlkOls0MDI2NTMxODM2XSA1MDA3IDUzNDY5In0=
103	636c7573746572732f666c656574253246c3bc2035302532352f6e6f6465732f6e2032 103 2403735614438333785 eyJ2IjoxLCJpZCI6Im4gMiIsImluY2FybmF0aW9uIjoiTDJIWkdIQ1hKVCIsImVuZHBvaW50IjoiMTAuMC4wLjI6ODAiLCJ2ZXJzaW9uIjoiMS4yIiwidGFncyI6eyJ6b25lIjoiYi/DvCJ9LCJzdGFydGVkIjoiMjAyNi0xMi0zMFQwNjoxNjo1MS43NDczMzE5MzdaIiwidGljayI6MzYwMDAwMDAwMDAwMH0=
104	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f6c6f61642f6e2032 104 2403735614438333785 AP8=
105	6d656d626572732f6c 105 193538351721524187 eyJ2IjoxLCJpZCI6ImwiLCJzZXNzaW9uIjoiMDJhZjk2MWIwMGM2YWJkYiIsImluc3RhbmNlIjoiNjdndjZ1N3ozeCIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImE4NDk5ZTVhMzMxOTBkMzcgcGlkOls0MDI2NTMxODM2XSA1MDA3IDUzNDY5In0=
106	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
107	6c6561646572732f616e6e6f756e636564 107 193538351721524187 eyJ2IjoxLCJzZXNzaW9uIjoiMDJhZjk2MWIwMGM2YWJkYiIsIm1lbWJlciI6ImwiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f303261663936316230306336616264622f7465726d732f616e6e6f756e636564 107 193538351721524187 eyJ2IjoxLCJzZXNzaW9uIjoiMDJhZjk2MWIwMGM2YWJkYiIsIm1lbWJlciI6ImwiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f616e6e6f756e6365642f30326166393631623030633661626462 107 193538351721524187 eyJ2IjoxLCJzZXNzaW9uIjoiMDJhZjk2MWIwMGM2YWJkYiIsIm1lbWJlciI6ImwiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
108	616e6e6f756e63652f616e6e6f756e636564 108 193538351721524187 eyJ2IjoxLCJtZW1iZXIiOiJsIiwidG9rZW4iOjEwNDg2OTMsImRhdGEiOiJjMmhoY21Sek9nRC8ifQ==
109	646174612f6a6f62732f3120c3bc25 109 0 ZG9uZQ==
110	646174612f6f6e63652d6a6f62732f7265706f72742f73706563 110 0 eyJ2IjoxLCJzY2hlZHVsZSI6IjAgMCAxLTkgKiAqIiwiem9uZSI6IlVUQyIsImhvc3QiOiJyMSIsInNpbmNlIjoiMjAyNi0wMy0wMVQwMDowMTowMFoifQ==
111	6d656d626572732f7231 111 3588514101852171908 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjMxY2NmNjkwMTg2MGVlODQiLCJpbnN0YW5jZSI6IjRsM29tM3J4c2oiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
112	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
113	6c6561646572732f7265706f7274 113 3588514101852171908 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NCIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f333163636636393031383630656538342f7465726d732f7265706f7274 113 3588514101852171908 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NCIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33316363663639303138363065653834 113 3588514101852171908 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NCIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
114	646174612f6f6e63652f7265706f72742f323032362d30332d30315430303a30303a30305a 114 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4Njk5LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
115	646174612f6f6e63652f7265706f72742f323032362d30332d30315430303a30303a30305a 114 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4Njk5LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJyMSIsInRyaWVzIjoxfQ==
116	686973746f72792f7265706f7274 116 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2OTksIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTMuMzk5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1My40MThaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
117	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f333163636636393031383630656538342f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33316363663639303138363065653834 0 0 
118	6d656d626572732f7231 0 0 
119	6d656d626572732f7231 119 3588514101852171909 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjMxY2NmNjkwMTg2MGVlODUiLCJpbnN0YW5jZSI6IjJva3Q2ZXZ5eWwiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
120	6c6561646572732f7265706f7274 120 3588514101852171909 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f333163636636393031383630656538352f7465726d732f7265706f7274 120 3588514101852171909 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33316363663639303138363065653835 120 3588514101852171909 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
121	646174612f6f6e63652f7265706f72742f323032362d30332d30335430303a30303a30305a 121 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4NzA2LCJiZWdhbiI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
122	646174612f6f6e63652f7265706f72742f323032362d30332d30335430303a30303a30305a 121 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InIxIiwidG9rZW4iOjEwNDg3MDYsImJlZ2FuIjoiMjAyNi0wMy0wM1QwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiZXJyb3IiOiJleGl0IGNvZGUgMzciLCJob3N0IjoicjEiLCJleGl0IjozNywidHJpZXMiOjF9\n646174612f6f6e63652d6a6f62732f7265706f72742f6f75747075742f323032362d30332d30335430303a30303a30305a 122 0 bm8gcm9vbTogwr0gaXMgG1sxbW1pc3NpbmcK
123	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f333163636636393031383630656538352f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33316363663639303138363065653835 0 0 
124	6d656d626572732f7231 0 0 
125	686973746f72792f7265706f7274 116 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2OTksIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTMuMzk5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1My40MThaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODcwNiwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My41NjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjU5MVoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In1dfQ==
126	6d656d626572732f7231 126 3588514101852171910 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjMxY2NmNjkwMTg2MGVlODYiLCJpbnN0YW5jZSI6Im5nbGV1NjZ0c3YiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
127	646174612f6f6e63652d6a6f62732f7265706f72742f73706563 110 0 eyJ2IjoxLCJzY2hlZHVsZSI6IjAgOSAqICogKiIsInpvbmUiOiJBc2lhL1Rva3lvIiwiaG9zdCI6InIxIiwic2luY2UiOiIyMDI2LTAzLTA0VDAwOjAxOjAwWiIsIm1pc3NlZCI6WyIyMDI2LTAzLTAyVDAwOjAwOjAwWiJdfQ==
128	6c6561646572732f7265706f7274 128 3588514101852171910 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NiIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f333163636636393031383630656538362f7465726d732f7265706f7274 128 3588514101852171910 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NiIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33316363663639303138363065653836 128 3588514101852171910 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NiIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
129	646174612f6f6e63652f7265706f72742f323032362d30332d30345430303a30303a30305a 129 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4NzE0LCJiZWdhbiI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjEsImxpbWl0IjoxfSAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
130	686973746f72792f7265706f7274 116 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2OTksIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTMuMzk5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1My40MThaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODcwNiwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My41NjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjU5MVoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In0seyJ0b2tlbiI6MTA0ODcxNCwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My43NDNaIn1dfQ==
131	646174612f6f6e63652f7265706f72742f323032362d30332d30345430303a30303a30305a 129 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InIxIiwidG9rZW4iOjEwNDg3MTQsImJlZ2FuIjoiMjAyNi0wMy0wNFQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiZXJyb3IiOiJvbmNlOiB0aGUgcnVuIGhhcyByZWFjaGVkIGl0cyB0aW1lIGxpbWl0IG9mIDFtcyIsImhvc3QiOiJyMSIsInRpbWVvdXQiOnRydWUsInRyaWVzIjoxfQ==
132	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f333163636636393031383630656538362f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33316363663639303138363065653836 0 0 
133	6d656d626572732f7231 0 0 
134	686973746f72792f7265706f7274 116 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2OTksIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTMuMzk5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1My40MThaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODcwNiwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My41NjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjU5MVoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In0seyJ0b2tlbiI6MTA0ODcxNCwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My43NDNaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjg1M1oiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biBoYXMgcmVhY2hlZCBpdHMgdGltZSBsaW1pdCBvZiAxbXMifV19
136	6d656d626572732f7231 136 3588514101852171911 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjMxY2NmNjkwMTg2MGVlODciLCJpbnN0YW5jZSI6InBqdGVxM251NnAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
141	686973746f72792f6c6973746564 141 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3MjQsIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTQuMDEyWiJ9XX0=
142	6c6561646572732f6c6973746564 0 0 \n73657373696f6e732f333163636636393031383630656538372f7465726d732f6c6973746564 0 0 \n63616e646964617465732f6c69737465642f33316363663639303138363065653837 0 0 
143	686973746f72792f6c6973746564 141 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3MjQsIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTQuMDEyWiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1NC4xNDJaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
144	6d656d626572732f7231 0 0 
145	6d656d626572732f7232 145 3588514101852171912 eyJ2IjoxLCJpZCI6InIyIiwic2Vzc2lvbiI6IjMxY2NmNjkwMTg2MGVlODgiLCJpbnN0YW5jZSI6InRueDJ0YnZjeDYiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
151	6d656d626572732f7232 0 0 
152	686973746f72792f7265706f7274 116 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2OTksIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTMuMzk5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1My40MThaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODcwNiwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My41NjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjU5MVoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In0seyJ0b2tlbiI6MTA0ODcxNCwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My43NDNaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjg1M1oiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biBoYXMgcmVhY2hlZCBpdHMgdGltZSBsaW1pdCBvZiAxbXMifSx7InRva2VuIjoxMDQ4NzMyLCJtZW1iZXIiOiJyMiIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE2OjU0LjQwN1oiLCJ0byI6IjIwMjYtMTItMzBUMDY6MTY6NTQuNTE2WiIsImNhdXNlIjoidGVudXJlOiByZXNpZ25lZCJ9XX0=
137	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
138	6c6561646572732f6c6973746564 138 3588514101852171911 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NyIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f333163636636393031383630656538372f7465726d732f6c6973746564 138 3588514101852171911 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NyIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6c69737465642f33316363663639303138363065653837 138 3588514101852171911 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4NyIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
139	646174612f6f6e63652f6c69737465642f323032362d30332d30315430303a30303a30305a 139 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4NzI0LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
140	646174612f6f6e63652f6c69737465642f323032362d30332d30315430303a30303a30305a 139 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4NzI0LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJyMSIsInRyaWVzIjoxfQ==
154	646174612f6f6e63652d6775617264 154 0 eyJsaWZlIjoiVVpKVExMUkZVQyJ9\n646174612f6f6e63652d7265706c696361732f7363686564756c6572 154 3588514101852171913 eyJ2IjoxLCJob3N0Ijoic2NoZWR1bGVyIiwibWVtYmVyIjoic2NoZWR1bGVyIn0=\n646174612f6f6e63652d7265706c696361732d6a6f62732f7363686564756c6572 154 3588514101852171913 eyJ2IjoxLCJob3N0Ijoic2NoZWR1bGVyIiwibWVtYmVyIjoic2NoZWR1bGVyIiwiam9icyI6IkRydENuNmh0QUFBQSJ9
146	6c6561646572732f7265706f7274 146 3588514101852171912 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4OCIsIm1lbWJlciI6InIyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f333163636636393031383630656538382f7465726d732f7265706f7274 146 3588514101852171912 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4OCIsIm1lbWJlciI6InIyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33316363663639303138363065653838 146 3588514101852171912 eyJ2IjoxLCJzZXNzaW9uIjoiMzFjY2Y2OTAxODYwZWU4OCIsIm1lbWJlciI6InIyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
147	646174612f6f6e63652d6a6f62732f7265706f72742f68616e642f323032362d30332d30345430313a30303a30305a 147 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMiIsInRva2VuIjoxMDQ4NzMyLCJiZWdhbiI6IjIwMjYtMDMtMDRUMDE6MDA6MDBaIiwiaG9zdCI6InIyIiwiaGFuZCI6dHJ1ZSwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
148	646174612f6f6e63652d6a6f62732f7265706f72742f68616e642f323032362d30332d30345430313a30303a30305a 147 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMiIsInRva2VuIjoxMDQ4NzMyLCJiZWdhbiI6IjIwMjYtMDMtMDRUMDE6MDA6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTA0VDAxOjAwOjAwWiIsImhvc3QiOiJyMiIsImhhbmQiOnRydWUsInRyaWVzIjoxfQ==
149	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f333163636636393031383630656538382f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33316363663639303138363065653838 0 0 
150	686973746f72792f7265706f7274 116 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2OTksIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTMuMzk5WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1My40MThaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODcwNiwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My41NjFaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjU5MVoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In0seyJ0b2tlbiI6MTA0ODcxNCwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1My43NDNaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjUzLjg1M1oiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biBoYXMgcmVhY2hlZCBpdHMgdGltZSBsaW1pdCBvZiAxbXMifSx7InRva2VuIjoxMDQ4NzMyLCJtZW1iZXIiOiJyMiIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE2OjU0LjQwN1oifV19
153	6d656d626572732f7363686564756c6572 153 3588514101852171913 eyJ2IjoxLCJpZCI6InNjaGVkdWxlciIsInNlc3Npb24iOiIzMWNjZjY5MDE4NjBlZTg5IiwiaW5zdGFuY2UiOiI0eXA1ajRmYzU1IiwidHRsIjozNjAwMDAwMDAwMDAwLCJwcm9jZXNzIjoiYTg0OTllNWEzMzE5MGQzNyBwaWQ6WzQwMjY1MzE4MzZdIDUwMDcgNTM0NjkifQ==
155	646174612f6f6e63652d6a6f62732f7461736b2f73706563 155 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBkYWlseSIsInpvbmUiOiJVVEMiLCJob3N0Ijoic2NoZWR1bGVyIiwic2luY2UiOiIyMDI2LTAzLTAxVDAxOjAwOjAwWiJ9
156	6d656d626572732f7265706c696361 156 835705539279212676 eyJ2IjoxLCJpZCI6InJlcGxpY2EiLCJzZXNzaW9uIjoiMGI5OTA1YzI5ZDkwNTA4NCIsImluc3RhbmNlIjoiaG03Y2JubmFjdyIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImE4NDk5ZTVhMzMxOTBkMzcgcGlkOls0MDI2NTMxODM2XSA1MDA3IDUzNDY5In0=
157	646174612f6f6e63652d6775617264 154 0 eyJsaWZlIjoiVVpKVExMUkZVQyJ9\n646174612f6f6e63652d7265706c696361732f7265706c696361 157 835705539279212676 eyJ2IjoxLCJob3N0IjoicmVwbGljYSIsIm1lbWJlciI6InJlcGxpY2EifQ==\n646174612f6f6e63652d7265706c696361732d6a6f62732f7265706c696361 157 835705539279212676 eyJ2IjoxLCJob3N0IjoicmVwbGljYSIsIm1lbWJlciI6InJlcGxpY2EiLCJzY29wZSI6InNob3AiLCJqb2JzIjoiZjBFbDd6MDlyd1crajMzb2lXbC9EY0tuIn0=\n646174612f6f6e63652d6a6f62732f73686f702532466578706f72742f736f75726365 157 0 eyJ2IjoxLCJzY29wZSI6InNob3AiLCJmaWxlIjoiL2V0Yy9jcm9uLmQvc2hvcCIsImxpbmUiOjEsImNvbW1hbmQiOiJleHBvcnQgLS10byDDvCIsImlkIjoiaWQtZXhwb3J0IiwiZGlnZXN0IjoiZGlnZXN0LWV4cG9ydCJ9\n646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f736f75726365 157 0 eyJ2IjoxLCJzY29wZSI6InNob3AiLCJmaWxlIjoiL2V0Yy9jcm9uLmQvc2hvcCIsImxpbmUiOjIsImNvbW1hbmQiOiJyZW1vdmVkIC0tdG8gw7wiLCJpZCI6ImlkLXJlbW92ZWQiLCJkaWdlc3QiOiJkaWdlc3QtcmVtb3ZlZCJ9
158	646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f73706563 158 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBkYWlseSIsInpvbmUiOiJVVEMiLCJob3N0IjoicmVwbGljYSIsInNpbmNlIjoiMjAyNi0wMy0wMVQwMTowMDowMFoifQ==
159	646174612f6f6e63652d6775617264 154 0 eyJsaWZlIjoiVVpKVExMUkZVQyJ9\n646174612f6f6e63652d7265706c696361732d6a6f62732f7265706c696361 157 835705539279212676 eyJ2IjoxLCJob3N0IjoicmVwbGljYSIsIm1lbWJlciI6InJlcGxpY2EiLCJzY29wZSI6InNob3AiLCJqb2JzIjoiajMzb2lXbC9EY0tuIn0=\n646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f736f75726365 157 0 eyJ2IjoxLCJzY29wZSI6InNob3AiLCJmaWxlIjoiL2V0Yy9jcm9uLmQvc2hvcCIsImxpbmUiOjIsImNvbW1hbmQiOiJyZW1vdmVkIC0tdG8gw7wiLCJpZCI6ImlkLXJlbW92ZWQiLCJkaWdlc3QiOiJkaWdlc3QtcmVtb3ZlZCIsInJldGlyZWQiOiIyMDI2LTAzLTAxVDAxOjAwOjAwWiIsInNjaGVkdWxlIjoiQGRhaWx5Iiwiem9uZSI6IlVUQyJ9\n646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f73706563 0 0 
160	646174612f6f6e63652d6a6f62732f73686f702532466578706f72742f73706563 160 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBkYWlseSIsInpvbmUiOiJVVEMiLCJob3N0IjoicmVwbGljYSIsInNpbmNlIjoiMjAyNi0wMy0wMVQwMTowMDowMFoifQ==
161	646174612f6f6e63652d6775617264 154 0 eyJsaWZlIjoiVVpKVExMUkZVQyJ9\n646174612f6f6e63652d7265706c696361732d6a6f62732f7265706c696361 157 835705539279212676 eyJ2IjoxLCJob3N0IjoicmVwbGljYSIsIm1lbWJlciI6InJlcGxpY2EiLCJzY29wZSI6InNob3AiLCJqb2JzIjoiajMzb2lXbC9EY0tuIiwicmVmdXNlZCI6Ii9ldGMvY3Jvbi5kL3Nob3A6Mzogwr0gaXMgbm8gbWludXRlIn0=
162	646174612f6f6e63652d6a6f62732f6d69737365642f73706563 162 0 eyJ2IjoxLCJ6b25lIjoiVVRDIiwiaG9zdCI6InIzIiwic2luY2UiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsInNjaGVkdWxlNyI6IjAgMCAwIDEtNCAzICogMjAyNiJ9
163	6d656d626572732f7233 163 807022999489052577 eyJ2IjoxLCJpZCI6InIzIiwic2Vzc2lvbiI6IjBiMzMxZjI0NmExZDdmYTEiLCJpbnN0YW5jZSI6IjRqNTVzdG1yNWkiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
164	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
165	6c6561646572732f6d6973736564 165 807022999489052577 eyJ2IjoxLCJzZXNzaW9uIjoiMGIzMzFmMjQ2YTFkN2ZhMSIsIm1lbWJlciI6InIzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f306233333166323436613164376661312f7465726d732f6d6973736564 165 807022999489052577 eyJ2IjoxLCJzZXNzaW9uIjoiMGIzMzFmMjQ2YTFkN2ZhMSIsIm1lbWJlciI6InIzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6d69737365642f30623333316632343661316437666131 165 807022999489052577 eyJ2IjoxLCJzZXNzaW9uIjoiMGIzMzFmMjQ2YTFkN2ZhMSIsIm1lbWJlciI6InIzIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
166	646174612f6f6e63652f6d69737365642f323032362d30332d30315430303a30303a30305a 166 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMyIsInRva2VuIjoxMDQ4NzUxLCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InIzIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
167	646174612f6f6e63652f6d69737365642f323032362d30332d30315430303a30303a30305a 166 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMyIsInRva2VuIjoxMDQ4NzUxLCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJyMyIsInRyaWVzIjoxfQ==
168	686973746f72792f6d6973736564 168 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3NTEsIm1lbWJlciI6InIzIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTUuNzkxWiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1NS44MjFaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
169	6c6561646572732f6d6973736564 0 0 \n73657373696f6e732f306233333166323436613164376661312f7465726d732f6d6973736564 0 0 \n63616e646964617465732f6d69737365642f30623333316632343661316437666131 0 0 
170	6d656d626572732f7233 0 0 
171	6d656d626572732f7233 171 807022999489052578 eyJ2IjoxLCJpZCI6InIzIiwic2Vzc2lvbiI6IjBiMzMxZjI0NmExZDdmYTIiLCJpbnN0YW5jZSI6InppdGlqcWVkNTQiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
172	6c6561646572732f6d6973736564 172 807022999489052578 eyJ2IjoxLCJzZXNzaW9uIjoiMGIzMzFmMjQ2YTFkN2ZhMiIsIm1lbWJlciI6InIzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f306233333166323436613164376661322f7465726d732f6d6973736564 172 807022999489052578 eyJ2IjoxLCJzZXNzaW9uIjoiMGIzMzFmMjQ2YTFkN2ZhMiIsIm1lbWJlciI6InIzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6d69737365642f30623333316632343661316437666132 172 807022999489052578 eyJ2IjoxLCJzZXNzaW9uIjoiMGIzMzFmMjQ2YTFkN2ZhMiIsIm1lbWJlciI6InIzIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
173	646174612f6f6e63652f6d69737365642f323032362d30332d30345430303a30303a30305a 173 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMyIsInRva2VuIjoxMDQ4NzU4LCJiZWdhbiI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiaG9zdCI6InIzIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
174	646174612f6f6e63652f6d69737365642f323032362d30332d30345430303a30303a30305a 173 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMyIsInRva2VuIjoxMDQ4NzU4LCJiZWdhbiI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTA0VDAwOjAxOjAwWiIsImhvc3QiOiJyMyIsInRyaWVzIjoxfQ==
175	6c6561646572732f6d6973736564 0 0 \n73657373696f6e732f306233333166323436613164376661322f7465726d732f6d6973736564 0 0 \n63616e646964617465732f6d69737365642f30623333316632343661316437666132 0 0 
176	686973746f72792f6d6973736564 168 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3NTEsIm1lbWJlciI6InIzIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTUuNzkxWiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1NS44MjFaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODc1OCwibWVtYmVyIjoicjMiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1NS45MThaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjU1LjkzNloiLCJjYXVzZSI6InRlbnVyZTogcmVzaWduZWQifV19
177	6d656d626572732f7233 0 0 
178	646174612f6f6e63652d6a6f62732f6d69737365642f73706563 162 0 eyJ2IjoxLCJ6b25lIjoiVVRDIiwiaG9zdCI6InIzIiwic2luY2UiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImxhc3RfbWlzc2VkIjoiMjAyNi0wMy0wM1QwMDowMDowMFoiLCJyZXBvcnRlZCI6IjIwMjYtMDMtMDNUMDA6MDA6MDBaIiwicmVwb3J0ZXIiOiJBNTROQ1FXSCIsInNjaGVkdWxlNyI6IjAgMCAwIDEtNCAzICogMjAyNiJ9
179	646174612f6f6e63652d6a6f62732f676976656e2d75702f73706563 179 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoidTEiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=
180	6d656d626572732f7531 180 163838733646831178 eyJ2IjoxLCJpZCI6InUxIiwic2Vzc2lvbiI6IjAyNDYxMjc1Y2Y3ODFlNGEiLCJpbnN0YW5jZSI6IndtejR6ajRnc3EiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
181	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiODQ2NzE2NjgyIjozNjAwMDAwMDAwMDAwfX0=
182	6c6561646572732f676976656e2d7570 182 163838733646831178 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YSIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303234363132373563663738316534612f7465726d732f676976656e2d7570 182 163838733646831178 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YSIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f676976656e2d75702f30323436313237356366373831653461 182 163838733646831178 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YSIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
183	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 183 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJ1MSIsInRva2VuIjoxMDQ4NzY4LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InUxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICA=
184	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 183 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InUxIiwidG9rZW4iOjEwNDg3NjgsImJlZ2FuIjoiMjAyNi0wMy0wMVQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgbWlycm9yIGlzIMK9IHJlYWR5IiwiaG9zdCI6InUxIiwidHJpZXMiOjEsIm5vdGUiOiIxMDAlIG9mIG5vdGhpbmciLCJyZXRyeSI6IjIwMjYtMDMtMDFUMDA6MDE6MDAuMDAxWiJ9
185	6c6561646572732f676976656e2d7570 0 0 \n73657373696f6e732f303234363132373563663738316534612f7465726d732f676976656e2d7570 0 0 \n63616e646964617465732f676976656e2d75702f30323436313237356366373831653461 0 0 
186	686973746f72792f676976656e2d7570 186 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3NjgsIm1lbWJlciI6InUxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTYuNFoiLCJ0byI6IjIwMjYtMTItMzBUMDY6MTY6NTYuNDIxWiIsImNhdXNlIjoiZmFpbGVkOiB0aGUgbWlycm9yIGlzIMK9IHJlYWR5In1dfQ==
187	6d656d626572732f7531 0 0 
188	6d656d626572732f7531 188 163838733646831179 eyJ2IjoxLCJpZCI6InUxIiwic2Vzc2lvbiI6IjAyNDYxMjc1Y2Y3ODFlNGIiLCJpbnN0YW5jZSI6Inpuemdtcm9yczciLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
189	6c6561646572732f676976656e2d7570 189 163838733646831179 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YiIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303234363132373563663738316534622f7465726d732f676976656e2d7570 189 163838733646831179 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YiIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f676976656e2d75702f30323436313237356366373831653462 189 163838733646831179 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YiIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
190	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 183 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJ1MSIsInRva2VuIjoxMDQ4Nzc1LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InUxIiwidHJpZXMiOjJ9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICA=
191	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 183 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InUxIiwidG9rZW4iOjEwNDg3NzUsImJlZ2FuIjoiMjAyNi0wMy0wMVQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgbWlycm9yIGlzIMK9IHJlYWR5IiwiaG9zdCI6InUxIiwidHJpZXMiOjIsIm5vdGUiOiIxMDAlIG9mIG5vdGhpbmciLCJjbG9zZXIiOjEwNDg3NzV9
192	6c6561646572732f676976656e2d7570 0 0 \n73657373696f6e732f303234363132373563663738316534622f7465726d732f676976656e2d7570 0 0 \n63616e646964617465732f676976656e2d75702f30323436313237356366373831653462 0 0 
193	686973746f72792f676976656e2d7570 186 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3NjgsIm1lbWJlciI6InUxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTYuNFoiLCJ0byI6IjIwMjYtMTItMzBUMDY6MTY6NTYuNDIxWiIsImNhdXNlIjoiZmFpbGVkOiB0aGUgbWlycm9yIGlzIMK9IHJlYWR5In0seyJ0b2tlbiI6MTA0ODc3NSwibWVtYmVyIjoidTEiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNjo1Ni42NjVaIiwidG8iOiIyMDI2LTEyLTMwVDA2OjE2OjU2LjcwNFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIG1pcnJvciBpcyDCvSByZWFkeSJ9XX0=
194	6d656d626572732f7531 0 0 
195	646174612f6f6e63652d6a6f62732f7265747279696e672f73706563 195 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoidTIiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=
196	6d656d626572732f7532 196 163838733646831180 eyJ2IjoxLCJpZCI6InUyIiwic2Vzc2lvbiI6IjAyNDYxMjc1Y2Y3ODFlNGMiLCJpbnN0YW5jZSI6IjYzd3ZxbnJ6cG0iLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
202	686973746f72792f7265747279696e67 202 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3ODQsIm1lbWJlciI6InUyIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTYuODg1WiIsInRvIjoiMjAyNi0xMi0zMFQwNjoxNjo1Ni45NDZaIiwiY2F1c2UiOiJmYWlsZWQ6IHRoZSBtaXJyb3IgaXMgwr0gcmVhZHkifV19
203	6c6561646572732f7265747279696e67 0 0 \n73657373696f6e732f303234363132373563663738316534632f7465726d732f7265747279696e67 0 0 \n63616e646964617465732f7265747279696e672f30323436313237356366373831653463 0 0 
197	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiODQ2NzE2NjgyIjozNjAwMDAwMDAwMDAwfX0=
198	6c6561646572732f7265747279696e67 198 163838733646831180 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YyIsIm1lbWJlciI6InUyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303234363132373563663738316534632f7465726d732f7265747279696e67 198 163838733646831180 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YyIsIm1lbWJlciI6InUyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265747279696e672f30323436313237356366373831653463 198 163838733646831180 eyJ2IjoxLCJzZXNzaW9uIjoiMDI0NjEyNzVjZjc4MWU0YyIsIm1lbWJlciI6InUyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
199	646174612f6f6e63652f7265747279696e672f323032362d30332d30315430303a30303a30305a 199 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJ1MiIsInRva2VuIjoxMDQ4Nzg0LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InUyIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICA=
200	646174612f6f6e63652f7265747279696e672f323032362d30332d30315430303a30303a30305a 199 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InUyIiwidG9rZW4iOjEwNDg3ODQsImJlZ2FuIjoiMjAyNi0wMy0wMVQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgbWlycm9yIGlzIMK9IHJlYWR5IiwiaG9zdCI6InUyIiwidHJpZXMiOjEsIm5vdGUiOiIxMDAlIG9mIG5vdGhpbmciLCJyZXRyeSI6IjIwMjYtMDMtMDFUMDE6MDE6MDBaIn0=
201	636f6e74726f6c2f656c656374696f6e732f7265747279696e67 201 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJhIGJyb2tlbiBtaXJyb3IifQ==
204	6d656d626572732f7532 0 0 
205	6d656d626572732f7065657231 205 3241472054759488034 eyJ2IjoxLCJpZCI6InBlZXIxIiwic2Vzc2lvbiI6IjJjZmMwNWE4ZTU0YjdhMjIiLCJpbnN0YW5jZSI6IjRmNmR3bjNldWciLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
206	70656572732f32636663303561386535346237613232 206 3241472054759488034 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMSIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NTgzMjIiLCJob3N0IjoiYTg0OTllNWEzMzE5MGQzNyIsImtleSI6IkJMb2JMSXNBWVhIaFhGdk9yR3VLMGg3a2hqZ0xKdzJhYTBMb3NPMHVsOEtJaFNpMlYxWG5QT0dEanR6eUtLTlhpQ1JHcmpSckpEVlphVGhWdUhVZERKZz0ifQ==
207	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiODQ2NzE2NjgyIjozNjAwMDAwMDAwMDAwfX0=
208	6c6561646572732f776974682d7065657273 208 3241472054759488034 eyJ2IjoxLCJzZXNzaW9uIjoiMmNmYzA1YThlNTRiN2EyMiIsIm1lbWJlciI6InBlZXIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f326366633035613865353462376132322f7465726d732f776974682d7065657273 208 3241472054759488034 eyJ2IjoxLCJzZXNzaW9uIjoiMmNmYzA1YThlNTRiN2EyMiIsIm1lbWJlciI6InBlZXIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f776974682d70656572732f32636663303561386535346237613232 208 3241472054759488034 eyJ2IjoxLCJzZXNzaW9uIjoiMmNmYzA1YThlNTRiN2EyMiIsIm1lbWJlciI6InBlZXIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
209	686973746f72792f776974682d7065657273 209 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3OTQsIm1lbWJlciI6InBlZXIxIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTY6NTcuODUyWiJ9XX0=
210	6d656d626572732f7065657232 210 1941842553124320064 eyJ2IjoxLCJpZCI6InBlZXIyIiwic2Vzc2lvbiI6IjFhZjJjZjgzODRiNjczNDAiLCJpbnN0YW5jZSI6Iml0Y2Z4eWFucHYiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
211	70656572732f31616632636638333834623637333430 211 1941842553124320064 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMiIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NjA3MjEiLCJob3N0IjoiYTg0OTllNWEzMzE5MGQzNyIsImtleSI6IkJMenkrRDE2OGpPLy92MC8zZU4xVTRrcjQ4a2N5UUdsOUxITm1oTFMyd3lYVXowMmNxVmxjcEdveEFwS1AxdUNaQnZOYkRGRmZyR0I0cHk5THJMMFFGQT0ifQ==
212	70656572732f32636663303561386535346237613232 206 3241472054759488034 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMSIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NTgzMjIiLCJob3N0IjoiYTg0OTllNWEzMzE5MGQzNyIsImtleSI6IkJMb2JMSXNBWVhIaFhGdk9yR3VLMGg3a2hqZ0xKdzJhYTBMb3NPMHVsOEtJaFNpMlYxWG5QT0dEanR6eUtLTlhpQ1JHcmpSckpEVlphVGhWdUhVZERKZz0ifQ==\n64657075746965732f326366633035613865353462376132322f34386336306463343538366539303761 212 3241472054759488034 eyJ2IjoxLCJkZXB1dHkiOiJwZWVyMiJ9
213	63616e646964617465732f776974682d70656572732f31616632636638333834623637333430 213 1941842553124320064 eyJ2IjoxLCJzZXNzaW9uIjoiMWFmMmNmODM4NGI2NzM0MCIsIm1lbWJlciI6InBlZXIyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
214	6d656d626572732f6631 214 4343871953177019832 eyJ2IjoxLCJpZCI6ImYxIiwic2Vzc2lvbiI6IjNjNDg4ODg2Y2VlNjA1YjgiLCJpbnN0YW5jZSI6InAzMmsyNTY2cjQiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
215	646174612f2e7368617264732f6661696c696e672f73706563 215 0 eyJ2IjoxLCJjb3VudCI6MSwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f6661696c696e672f706c616e 215 0 eyJ2IjoxfQ==
216	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjMxNDc5NTY0NTUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiODQ2NzE2NjgyIjozNjAwMDAwMDAwMDAwfX0=
217	6c6561646572732f6661696c696e672532466d656d626572732532466631 217 4343871953177019832 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOCIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336334383838383663656536303562382f7465726d732f6661696c696e672532466d656d626572732532466631 217 4343871953177019832 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOCIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6661696c696e672532466d656d6265727325324666312f33633438383838366365653630356238 217 4343871953177019832 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOCIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
218	646174612f2e7368617264732f6661696c696e672f6d2f33633438383838366365653630356238 218 4343871953177019832 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=
219	6c6561646572732f6661696c696e67 219 4343871953177019832 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOCIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336334383838383663656536303562382f7465726d732f6661696c696e67 219 4343871953177019832 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOCIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6661696c696e672f33633438383838366365653630356238 219 4343871953177019832 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOCIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
220	646174612f2e7368617264732f6661696c696e672f6d2f33633438383838366365653630356238 218 4343871953177019832 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MX0=
221	646174612f2e7368617264732f6661696c696e672f706c616e 215 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6661696c696e672f732f30 221 4343871953177019832 
222	646174612f2e7368617264732f6661696c696e672f686f6d6573 222 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImYxIiwicnVucyI6IkFBRT0ifV19
223	646174612f2e7368617264732f6661696c696e672f6d2f33633438383838366365653630356238 218 4343871953177019832 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MX0=\n646174612f2e7368617264732f6661696c696e672f662f30 223 0 eyJ2IjoxLCJ0b2tlbiI6MTA0ODgwNywic2V0YmFja3MiOjEsImZhaWx1cmVzIjoxLCJtZW1iZXIiOiJmMSIsInNpbmNlIjoiMjAyNi0xMi0zMFQwNjoxNjo1OS4wMDQxNjQ3OTFaIiwiZXJyb3IiOiJ0aGUgcXVldWUgaXMgMTAwJSBmdWxsIiwibGFzdGVkIjoyMTk1MX0=
224	646174612f2e7368617264732f6661696c696e672f6d2f33633438383838366365653630356238 218 4343871953177019832 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=\n646174612f2e7368617264732f6661696c696e672f732f30 0 0 
225	6c6561646572732f6661696c696e67 0 0 \n73657373696f6e732f336334383838383663656536303562382f7465726d732f6661696c696e67 0 0 \n63616e646964617465732f6661696c696e672f33633438383838366365653630356238 0 0 
226	646174612f2e7368617264732f6661696c696e672f6d2f33633438383838366365653630356238 0 0 
227	6c6561646572732f6661696c696e672532466d656d626572732532466631 0 0 \n73657373696f6e732f336334383838383663656536303562382f7465726d732f6661696c696e672532466d656d626572732532466631 0 0 \n63616e646964617465732f6661696c696e672532466d656d6265727325324666312f33633438383838366365653630356238 0 0 
228	6d656d626572732f6631 0 0 
229	6d656d626572732f6b31 229 4343871953177019833 eyJ2IjoxLCJpZCI6ImsxIiwic2Vzc2lvbiI6IjNjNDg4ODg2Y2VlNjA1YjkiLCJpbnN0YW5jZSI6Ims1dTZubXZvcmEiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJhODQ5OWU1YTMzMTkwZDM3IHBpZDpbNDAyNjUzMTgzNl0gNTAwNyA1MzQ2OSJ9
230	646174612f2e7368617264732f737475636b2f73706563 230 0 eyJ2IjoxLCJjb3VudCI6MSwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f737475636b2f706c616e 230 0 eyJ2IjoxfQ==
231	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjMxNDc5NTY0NTUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiNzY3ODUxMzMzIjozNjAwMDAwMDAwMDAwLCI4NDY3MTY2ODIiOjM2MDAwMDAwMDAwMDB9fQ==
232	6c6561646572732f737475636b 232 4343871953177019833 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOSIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336334383838383663656536303562392f7465726d732f737475636b 232 4343871953177019833 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOSIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f737475636b2f33633438383838366365653630356239 232 4343871953177019833 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOSIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
233	6c6561646572732f737475636b2532466d656d626572732532466b31 233 4343871953177019833 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOSIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336334383838383663656536303562392f7465726d732f737475636b2532466d656d626572732532466b31 233 4343871953177019833 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOSIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f737475636b2532466d656d626572732532466b312f33633438383838366365653630356239 233 4343871953177019833 eyJ2IjoxLCJzZXNzaW9uIjoiM2M0ODg4ODZjZWU2MDViOSIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
234	646174612f2e7368617264732f737475636b2f6d2f33633438383838366365653630356239 234 4343871953177019833 eyJ2IjoxLCJpZCI6ImsxIiwid2VpZ2h0IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=
235	646174612f2e7368617264732f737475636b2f6d2f33633438383838366365653630356239 234 4343871953177019833 eyJ2IjoxLCJpZCI6ImsxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MX0=
236	646174612f2e7368617264732f737475636b2f706c616e 230 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f737475636b2f732f30 236 4343871953177019833 
237	646174612f2e7368617264732f737475636b2f686f6d6573 237 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImsxIiwicnVucyI6IkFBRT0ifV19
238	646174612f2e7368617264732f737475636b2f6f2f30 238 0 eyJ2IjoxLCJ0b2tlbiI6MTA0ODgyMiwiZGVwb3NlIjp0cnVlfQ==\n646174612f2e7368617264732f737475636b2f706c616e 230 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==
240	646174612f2e7368617264732f737475636b2f6d2f33633438383838366365653630356239 234 4343871953177019833 eyJ2IjoxLCJpZCI6ImsxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MSwic3R1Y2siOnsiMCI6IjIwMjYtMTItMzBUMDY6MTY6NTkuMjE0ODM1NDE1WiJ9fQ==
239	70656572732f31616632636638333834623637333430 211 1941842553124320064 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMiIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NjA3MjEiLCJob3N0IjoiYTg0OTllNWEzMzE5MGQzNyIsImtleSI6IkJMenkrRDE2OGpPLy92MC8zZU4xVTRrcjQ4a2N5UUdsOUxITm1oTFMyd3lYVXowMmNxVmxjcEdveEFwS1AxdUNaQnZOYkRGRmZyR0I0cHk5THJMMFFGQT0ifQ==\n64657075746965732f316166326366383338346236373334302f35336533306138313666636431303538 239 1941842553124320064 eyJ2IjoxLCJkZXB1dHkiOiJwZWVyMSJ9
241	6d656d626572732f646f636b657225324631 241 1271556545924569102 eyJ2IjoxLCJpZCI6ImRvY2tlci8xIiwic2Vzc2lvbiI6IjExYTU3OWYxMDdhODE4MGUiLCJpbnN0YW5jZSI6ImVybm02c3BiZWQiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
242	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIwMDY4NDc0MzgiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjMxNDc5NTY0NTUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiNzY3ODUxMzMzIjozNjAwMDAwMDAwMDAwLCI4NDY3MTY2ODIiOjM2MDAwMDAwMDAwMDB9fQ==
243	6c6561646572732f636f6e7461696e6572253246c3bc 243 1271556545924569102 eyJ2IjoxLCJzZXNzaW9uIjoiMTFhNTc5ZjEwN2E4MTgwZSIsIm1lbWJlciI6ImRvY2tlci8xIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f313161353739663130376138313830652f7465726d732f636f6e7461696e6572253246c3bc 243 1271556545924569102 eyJ2IjoxLCJzZXNzaW9uIjoiMTFhNTc5ZjEwN2E4MTgwZSIsIm1lbWJlciI6ImRvY2tlci8xIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f636f6e7461696e6572253246c3bc2f31316135373966313037613831383065 243 1271556545924569102 eyJ2IjoxLCJzZXNzaW9uIjoiMTFhNTc5ZjEwN2E4MTgwZSIsIm1lbWJlciI6ImRvY2tlci8xIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
244	686973746f72792f636f6e7461696e6572253246c3bc 244 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4MjksIm1lbWJlciI6ImRvY2tlci8xIiwiZnJvbSI6IjIwMjYtMTItMzBUMDY6MTc6MDEuMDY5WiJ9XX0=
245	756e73746f707065642f646f636b657225324631 245 1271556545924569102 eyJ2IjoxLCJtZW1iZXIiOiJkb2NrZXIvMSIsIndvcmsiOnsiY29udGFpbmVyL8O8Ijp7InJlYXNvbiI6InRoZSBzdG9wIGNvbW1hbmQgaGFzIGZhaWxlZDogZXhpdCBjb2RlIDEiLCJzaW5jZSI6IjIwMjYtMTItMzBUMDY6MTc6MDEuMDk4WiJ9fX0=
246	6d656d626572732f6725324631 246 4459157184229748043 eyJ2IjoxLCJpZCI6ImcvMSIsInNlc3Npb24iOiIzZGUyMWJkNTViYTUyZDRiIiwiaW5zdGFuY2UiOiI0Z3YzczdrcGNsIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=
247	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f73706563 247 0 eyJ2IjoxLCJjb3VudCI6Miwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 247 0 eyJ2IjoxfQ==
248	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE3MjQ4MDQ2MTYiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIwMDY4NDc0MzgiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjMxNDc5NTY0NTUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiNzY3ODUxMzMzIjozNjAwMDAwMDAwMDAwLCI4NDY3MTY2ODIiOjM2MDAwMDAwMDAwMDB9fQ==
249	6c6561646572732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324631 249 4459157184229748043 eyJ2IjoxLCJzZXNzaW9uIjoiM2RlMjFiZDU1YmE1MmQ0YiIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f336465323162643535626135326434622f7465726d732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324631 249 4459157184229748043 eyJ2IjoxLCJzZXNzaW9uIjoiM2RlMjFiZDU1YmE1MmQ0YiIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6f7264657273253246c3bc20342532352532466d656d6265727325324667253246312f33646532316264353562613532643462 249 4459157184229748043 eyJ2IjoxLCJzZXNzaW9uIjoiM2RlMjFiZDU1YmE1MmQ0YiIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
250	6c6561646572732f6f7264657273253246c3bc2034253235 250 4459157184229748043 eyJ2IjoxLCJzZXNzaW9uIjoiM2RlMjFiZDU1YmE1MmQ0YiIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f336465323162643535626135326434622f7465726d732f6f7264657273253246c3bc2034253235 250 4459157184229748043 eyJ2IjoxLCJzZXNzaW9uIjoiM2RlMjFiZDU1YmE1MmQ0YiIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6f7264657273253246c3bc20342532352f33646532316264353562613532643462 250 4459157184229748043 eyJ2IjoxLCJzZXNzaW9uIjoiM2RlMjFiZDU1YmE1MmQ0YiIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
251	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33646532316264353562613532643462 251 4459157184229748043 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxlYXZpbmciOnRydWUsImxldmVsIjoxfQ==
252	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33646532316264353562613532643462 251 4459157184229748043 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxldmVsIjoxfQ==
253	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 247 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f30 253 4459157184229748043 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 253 4459157184229748043 
254	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f686f6d6573 254 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImcvMSIsInJ1bnMiOiJBQUk9In1dfQ==
255	686973746f72792f6f7264657273253246c3bc2034253235 255 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4MzYsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJmcm9tIjoiMjAyNi0xMi0zMFQwNjoxNzowMi41NloifV19
256	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f73706563 247 0 eyJ2IjoxLCJjb3VudCI6NCwia2V5ZWQiOnRydWUsImVkaXRpb24iOjEwNDg4NDJ9\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 247 0 eyJ2IjoxfQ==
257	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33646532316264353562613532643462 251 4459157184229748043 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxldmVsIjoxfQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 0 0 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f30 0 0 
279	6d656d626572732f7331 279 183849658003261393 eyJ2IjoxLCJpZCI6InMxIiwic2Vzc2lvbiI6IjAyOGQyYTRhMzU1Yzg3ZDEiLCJpbnN0YW5jZSI6InMydHY1c2dxZjIiLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
258	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 247 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f30 258 4459157184229748043 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 258 4459157184229748043 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f32 258 4459157184229748043 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f33 258 4459157184229748043 
259	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f686f6d6573 254 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImcvMSIsInJ1bnMiOiJBQVE9In1dfQ==
260	6d656d626572732f6725324632 260 4043241683401332709 eyJ2IjoxLCJpZCI6ImcvMiIsInNlc3Npb24iOiIzODFjN2FlMzk4MzA1N2U1IiwiaW5zdGFuY2UiOiIydG5qNXJrdGFiIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=
261	6c6561646572732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324632 261 4043241683401332709 eyJ2IjoxLCJzZXNzaW9uIjoiMzgxYzdhZTM5ODMwNTdlNSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f333831633761653339383330353765352f7465726d732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324632 261 4043241683401332709 eyJ2IjoxLCJzZXNzaW9uIjoiMzgxYzdhZTM5ODMwNTdlNSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6f7264657273253246c3bc20342532352532466d656d6265727325324667253246322f33383163376165333938333035376535 261 4043241683401332709 eyJ2IjoxLCJzZXNzaW9uIjoiMzgxYzdhZTM5ODMwNTdlNSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
262	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33383163376165333938333035376535 262 4043241683401332709 eyJ2IjoxLCJpZCI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjMsImxlYXZpbmciOnRydWUsImxldmVsIjoxfQ==
263	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33383163376165333938333035376535 262 4043241683401332709 eyJ2IjoxLCJpZCI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjMsImxldmVsIjoxfQ==
264	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 247 0 eyJ2IjoxLCJxdW90YXMiOnsiNDQ1OTE1NzE4NDIyOTc0ODA0MyI6MX0sInBsYWNlbWVudCI6eyJtb3ZlcyI6eyIxIjoxMDQ4ODQ0LCIyIjoxMDQ4ODQ0LCIzIjoxMDQ4ODQ0fX19
265	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33646532316264353562613532643462 251 4459157184229748043 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxldmVsIjoxfQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f33 0 0 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 0 0 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f32 0 0 
266	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 247 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 266 4043241683401332709 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f32 266 4043241683401332709 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f33 266 4043241683401332709 
267	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f686f6d6573 254 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImcvMSIsInJ1bnMiOiJBQUU9In0seyJpZCI6ImcvMiIsInJ1bnMiOiJBUU09In1dfQ==
268	63616e646964617465732f6f7264657273253246c3bc20342532352f33383163376165333938333035376535 268 4043241683401332709 eyJ2IjoxLCJzZXNzaW9uIjoiMzgxYzdhZTM5ODMwNTdlNSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoid2FpdGluZyJ9
269	6d656d626572732f7431 269 860726984733274523 eyJ2IjoxLCJpZCI6InQxIiwic2Vzc2lvbiI6IjBiZjFlYWExZGQ5ZWIxOWIiLCJpbnN0YW5jZSI6ImlnYzd6aXM2cTUiLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
270	646174612f2e7368617264732f74656e616e74732f73706563 270 0 eyJ2IjoxLCJuYW1lcyI6WyJhY21lL8O8IDElIiwiYiIsImMiXX0=\n646174612f2e7368617264732f74656e616e74732f706c616e 270 0 eyJ2IjoxfQ==
271	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjEwNjU0MTU2NzIiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE3MjQ4MDQ2MTYiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIwMDY4NDc0MzgiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjMxNDc5NTY0NTUiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiNzY3ODUxMzMzIjozNjAwMDAwMDAwMDAwLCI4NDY3MTY2ODIiOjM2MDAwMDAwMDAwMDB9fQ==
272	6c6561646572732f74656e616e74732532466d656d626572732532467431 272 860726984733274523 eyJ2IjoxLCJzZXNzaW9uIjoiMGJmMWVhYTFkZDllYjE5YiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f306266316561613164643965623139622f7465726d732f74656e616e74732532466d656d626572732532467431 272 860726984733274523 eyJ2IjoxLCJzZXNzaW9uIjoiMGJmMWVhYTFkZDllYjE5YiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f74656e616e74732532466d656d6265727325324674312f30626631656161316464396562313962 272 860726984733274523 eyJ2IjoxLCJzZXNzaW9uIjoiMGJmMWVhYTFkZDllYjE5YiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
273	6c6561646572732f74656e616e7473 273 860726984733274523 eyJ2IjoxLCJzZXNzaW9uIjoiMGJmMWVhYTFkZDllYjE5YiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f306266316561613164643965623139622f7465726d732f74656e616e7473 273 860726984733274523 eyJ2IjoxLCJzZXNzaW9uIjoiMGJmMWVhYTFkZDllYjE5YiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f74656e616e74732f30626631656161316464396562313962 273 860726984733274523 eyJ2IjoxLCJzZXNzaW9uIjoiMGJmMWVhYTFkZDllYjE5YiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
274	646174612f2e7368617264732f74656e616e74732f6d2f30626631656161316464396562313962 274 860726984733274523 eyJ2IjoxLCJpZCI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoyLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=
275	646174612f2e7368617264732f74656e616e74732f6d2f30626631656161316464396562313962 274 860726984733274523 eyJ2IjoxLCJpZCI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoyLCJsZXZlbCI6MX0=
276	686973746f72792f74656e616e7473 276 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4NTksIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE3OjA0Ljg0OVoifV19
277	646174612f2e7368617264732f74656e616e74732f706c616e 270 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f74656e616e74732f732f61636d65253246c3bc2031253235 277 860726984733274523 \n646174612f2e7368617264732f74656e616e74732f732f62 277 860726984733274523 
278	636f6e74726f6c2f656c656374696f6e732f74656e616e7473 278 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJhbiBhdWRpdCJ9
280	646174612f2e7368617264732f736c6f74732f73706563 280 0 eyJ2IjoxLCJuYW1lcyI6WyIwIiwiMSJdLCJzbG90cyI6dHJ1ZSwiZWRpdGlvbiI6MX0=\n646174612f2e7368617264732f736c6f74732f706c616e 280 0 eyJ2IjoxfQ==
282	6c6561646572732f736c6f74732532466d656d626572732532467331 282 183849658003261393 eyJ2IjoxLCJzZXNzaW9uIjoiMDI4ZDJhNGEzNTVjODdkMSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f303238643261346133353563383764312f7465726d732f736c6f74732532466d656d626572732532467331 282 183849658003261393 eyJ2IjoxLCJzZXNzaW9uIjoiMDI4ZDJhNGEzNTVjODdkMSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732532466d656d6265727325324673312f30323864326134613335356338376431 282 183849658003261393 eyJ2IjoxLCJzZXNzaW9uIjoiMDI4ZDJhNGEzNTVjODdkMSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
283	646174612f2e7368617264732f736c6f74732f6d2f30323864326134613335356338376431 283 183849658003261393 eyJ2IjoxLCJpZCI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
284	6c6561646572732f736c6f7473 284 183849658003261393 eyJ2IjoxLCJzZXNzaW9uIjoiMDI4ZDJhNGEzNTVjODdkMSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f303238643261346133353563383764312f7465726d732f736c6f7473 284 183849658003261393 eyJ2IjoxLCJzZXNzaW9uIjoiMDI4ZDJhNGEzNTVjODdkMSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732f30323864326134613335356338376431 284 183849658003261393 eyJ2IjoxLCJzZXNzaW9uIjoiMDI4ZDJhNGEzNTVjODdkMSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
281	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjEwNjU0MTU2NzIiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE3MjQ4MDQ2MTYiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIwMDY4NDc0MzgiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjMxNDc5NTY0NTUiOjM2MDAwMDAwMDAwMDAsIjMyMDgwNjg2OTEiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjczNzcxNzM0MyI6MzYwMDAwMDAwMDAwMCwiNzY3ODUxMzMzIjozNjAwMDAwMDAwMDAwLCI4NDY3MTY2ODIiOjM2MDAwMDAwMDAwMDB9fQ==
285	646174612f2e7368617264732f736c6f74732f6d2f30323864326134613335356338376431 283 183849658003261393 eyJ2IjoxLCJpZCI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
286	686973746f72792f736c6f7473 286 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4NzAsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE3OjA3LjAwMloifV19
287	646174612f2e7368617264732f736c6f74732f706c616e 280 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f736c6f74732f732f30 287 183849658003261393 
288	6d656d626572732f7332 288 3629340904191413923 eyJ2IjoxLCJpZCI6InMyIiwic2Vzc2lvbiI6IjMyNWUwMjUyYzMxZmNlYTMiLCJpbnN0YW5jZSI6Imw3NHpocGdiZGciLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
289	6c6561646572732f736c6f74732532466d656d626572732532467332 289 3629340904191413923 eyJ2IjoxLCJzZXNzaW9uIjoiMzI1ZTAyNTJjMzFmY2VhMyIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f333235653032353263333166636561332f7465726d732f736c6f74732532466d656d626572732532467332 289 3629340904191413923 eyJ2IjoxLCJzZXNzaW9uIjoiMzI1ZTAyNTJjMzFmY2VhMyIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732532466d656d6265727325324673322f33323565303235326333316663656133 289 3629340904191413923 eyJ2IjoxLCJzZXNzaW9uIjoiMzI1ZTAyNTJjMzFmY2VhMyIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
290	646174612f2e7368617264732f736c6f74732f6d2f33323565303235326333316663656133 290 3629340904191413923 eyJ2IjoxLCJpZCI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
291	63616e646964617465732f736c6f74732f33323565303235326333316663656133 291 3629340904191413923 eyJ2IjoxLCJzZXNzaW9uIjoiMzI1ZTAyNTJjMzFmY2VhMyIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJ3YWl0aW5nIn0=
292	646174612f2e7368617264732f736c6f74732f6d2f33323565303235326333316663656133 290 3629340904191413923 eyJ2IjoxLCJpZCI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
293	646174612f2e7368617264732f736c6f74732f706c616e 280 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f736c6f74732f732f31 293 3629340904191413923 
294	6d656d626572732f7333 294 3616367434923457 eyJ2IjoxLCJpZCI6InMzIiwic2Vzc2lvbiI6IjAwMGNkOTExMjg1NWZkYzEiLCJpbnN0YW5jZSI6InVkNHUzdjJla2siLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
295	6c6561646572732f736c6f74732532466d656d626572732532467333 295 3616367434923457 eyJ2IjoxLCJzZXNzaW9uIjoiMDAwY2Q5MTEyODU1ZmRjMSIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f303030636439313132383535666463312f7465726d732f736c6f74732532466d656d626572732532467333 295 3616367434923457 eyJ2IjoxLCJzZXNzaW9uIjoiMDAwY2Q5MTEyODU1ZmRjMSIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732532466d656d6265727325324673332f30303063643931313238353566646331 295 3616367434923457 eyJ2IjoxLCJzZXNzaW9uIjoiMDAwY2Q5MTEyODU1ZmRjMSIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
296	646174612f2e7368617264732f736c6f74732f6d2f30303063643931313238353566646331 296 3616367434923457 eyJ2IjoxLCJpZCI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
297	646174612f2e7368617264732f736c6f74732f6d2f30303063643931313238353566646331 296 3616367434923457 eyJ2IjoxLCJpZCI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
298	63616e646964617465732f736c6f74732f30303063643931313238353566646331 298 3616367434923457 eyJ2IjoxLCJzZXNzaW9uIjoiMDAwY2Q5MTEyODU1ZmRjMSIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJ3YWl0aW5nIn0=
299	6d656d626572732f7131 299 1994369526478170573 eyJ2IjoxLCJpZCI6InExIiwic2Vzc2lvbiI6IjFiYWQ2Yzg0ODg5ODY5Y2QiLCJpbnN0YW5jZSI6ImVpM2wzem5xbXAiLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
300	646174612f2e7368617264732f73746f707065642f73706563 300 0 eyJ2IjoxLCJjb3VudCI6Miwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f73746f707065642f706c616e 300 0 eyJ2IjoxfQ==
301	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiWjJDNkVJU0FTRk0yTDVOWUUzRjNESUFWVlgiLCJiYXNlIjoxMDQ4NTg2LCJ0dGwiOjM2MDAwMDAwMDAwMDAsImZsb29yIjoxMDAwMDAwMDAwMCwic2NvcGVzIjp7IjEwNDYyNzg3NjEiOjM2MDAwMDAwMDAwMDAsIjEwNjU0MTU2NzIiOjM2MDAwMDAwMDAwMDAsIjE0NDY0NTMxMDYiOjM2MDAwMDAwMDAwMDAsIjE1OTEyMjAxNzUiOjM2MDAwMDAwMDAwMDAsIjE3MjQ4MDQ2MTYiOjM2MDAwMDAwMDAwMDAsIjE4ODY5MTYxNjQiOjM2MDAwMDAwMDAwMDAsIjIwMDY4NDc0MzgiOjM2MDAwMDAwMDAwMDAsIjIxMzIwMTczMjMiOjM2MDAwMDAwMDAwMDAsIjI1NTI1NTIwMTgiOjM2MDAwMDAwMDAwMDAsIjI3NDU1NDI0MTgiOjM2MDAwMDAwMDAwMDAsIjI5NjgxMTg4MDUiOjM2MDAwMDAwMDAwMDAsIjMwNTY0OTc4NTciOjM2MDAwMDAwMDAwMDAsIjMxMDg5NzIxNzUiOjM2MDAwMDAwMDAwMDAsIjMxNDc5NTY0NTUiOjM2MDAwMDAwMDAwMDAsIjMyMDgwNjg2OTEiOjM2MDAwMDAwMDAwMDAsIjM1MTI5NDM4NjgiOjM2MDAwMDAwMDAwMDAsIjM1NjcxMTE4NjAiOjM2MDAwMDAwMDAwMDAsIjM2MTg4Mzg0MjYiOjM2MDAwMDAwMDAwMDAsIjU2Nzk0NjY3MSI6MzYwMDAwMDAwMDAwMCwiNzM3NzE3MzQzIjozNjAwMDAwMDAwMDAwLCI3Njc4NTEzMzMiOjM2MDAwMDAwMDAwMDAsIjg0NjcxNjY4MiI6MzYwMDAwMDAwMDAwMH19
302	6c6561646572732f73746f70706564 302 1994369526478170573 eyJ2IjoxLCJzZXNzaW9uIjoiMWJhZDZjODQ4ODk4NjljZCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f316261643663383438383938363963642f7465726d732f73746f70706564 302 1994369526478170573 eyJ2IjoxLCJzZXNzaW9uIjoiMWJhZDZjODQ4ODk4NjljZCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f73746f707065642f31626164366338343838393836396364 302 1994369526478170573 eyJ2IjoxLCJzZXNzaW9uIjoiMWJhZDZjODQ4ODk4NjljZCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
303	6c6561646572732f73746f707065642532466d656d626572732532467131 303 1994369526478170573 eyJ2IjoxLCJzZXNzaW9uIjoiMWJhZDZjODQ4ODk4NjljZCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f316261643663383438383938363963642f7465726d732f73746f707065642532466d656d626572732532467131 303 1994369526478170573 eyJ2IjoxLCJzZXNzaW9uIjoiMWJhZDZjODQ4ODk4NjljZCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f73746f707065642532466d656d6265727325324671312f31626164366338343838393836396364 303 1994369526478170573 eyJ2IjoxLCJzZXNzaW9uIjoiMWJhZDZjODQ4ODk4NjljZCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
304	686973746f72792f73746f70706564 304 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4ODgsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE3OjEwLjM5NFoifV19
305	646174612f2e7368617264732f73746f707065642f6d2f31626164366338343838393836396364 305 1994369526478170573 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGVhdmluZyI6dHJ1ZSwibGV2ZWwiOjF9
306	646174612f2e7368617264732f73746f707065642f6d2f31626164366338343838393836396364 305 1994369526478170573 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGV2ZWwiOjF9
307	646174612f2e7368617264732f73746f707065642f706c616e 300 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f73746f707065642f732f30 307 1994369526478170573 \n646174612f2e7368617264732f73746f707065642f732f31 307 1994369526478170573 
308	646174612f2e7368617264732f73746f707065642f686f6d6573 308 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6InExIiwicnVucyI6IkFBST0ifV19
309	6c6561646572732f73746f70706564 0 0 \n73657373696f6e732f316261643663383438383938363963642f7465726d732f73746f70706564 0 0 \n63616e646964617465732f73746f707065642f31626164366338343838393836396364 0 0 
310	646174612f2e7368617264732f73746f707065642f6d2f31626164366338343838393836396364 305 1994369526478170573 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGVhdmluZyI6dHJ1ZSwibGV2ZWwiOjF9
311	686973746f72792f73746f70706564 304 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4ODgsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTMwVDA2OjE3OjEwLjM5NFoiLCJ0byI6IjIwMjYtMTItMzBUMDY6MTc6MTEuNTExWiIsImNhdXNlIjoidG9sZCB0byBzdG9wIGJ5IGEgc2lnbmFsOiB0ZXJtaW5hdGVkIn1dfQ==
312	646174612f2e7368617264732f73746f707065642f6d2f31626164366338343838393836396364 305 1994369526478170573 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGVhdmluZyI6dHJ1ZSwibGV2ZWwiOjF9\n646174612f2e7368617264732f73746f707065642f732f30 0 0 \n646174612f2e7368617264732f73746f707065642f732f31 0 0 
313	646174612f2e7368617264732f73746f707065642f6d2f31626164366338343838393836396364 0 0 
314	6c6561646572732f73746f707065642532466d656d626572732532467131 0 0 \n73657373696f6e732f316261643663383438383938363963642f7465726d732f73746f707065642532466d656d626572732532467131 0 0 \n63616e646964617465732f73746f707065642532466d656d6265727325324671312f31626164366338343838393836396364 0 0 
315	6d656d626572732f7131 0 0 
\.


COPY tenure.state (id, format, revision, compacted, longest, timeline) FROM stdin;
1	1	315	0	3600000000000	00000001
\.


ALTER TABLE ONLY tenure.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (id);


ALTER TABLE ONLY tenure.log
    ADD CONSTRAINT log_pkey PRIMARY KEY (revision);


ALTER TABLE ONLY tenure.state
    ADD CONSTRAINT state_pkey PRIMARY KEY (id);


CREATE INDEX entries_key ON tenure.entries USING btree (substr(key, 1, 1000));


CREATE INDEX entries_lease ON tenure.entries USING btree (lease) WHERE (lease <> 0);


