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
moves/id	TEGLEY7SSXNHSCV7HBQN5EK44H	1	1	0
data/once-jobs/arrived/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"h0","since":"2026-03-01T00:01:00Z"}	4	4	0
data/once/arrived/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"h0","token":4,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"h0","tries":1}	4	4	0
moves/last/arrived	1048588	5	5	0
.tenure/base	{"v":1,"life":"RSPI44IHQVNL7ZRCWX2MU2O64O","base":1048585,"ttl":3600000000000}	3	6	0
members/m-arrived	{"v":1,"id":"m-arrived","session":"0377dd72cd8a56b7","instance":"fk6ziil4qn","ttl":3600000000000}	7	7	249911789486757559
leaders/arrived	{"v":1,"session":"0377dd72cd8a56b7","member":"m-arrived","ttl":3600000000000}	8	8	249911789486757559
sessions/0377dd72cd8a56b7/terms/arrived	{"v":1,"session":"0377dd72cd8a56b7","member":"m-arrived","ttl":3600000000000}	8	8	249911789486757559
candidates/arrived/0377dd72cd8a56b7	{"v":1,"session":"0377dd72cd8a56b7","member":"m-arrived","ttl":3600000000000,"state":"leading"}	8	8	249911789486757559
history/arrived	{"v":1,"terms":[{"token":4,"member":"h0","from":"2026-12-28T10:44:55.608Z","to":"2026-12-28T10:44:55.614Z","cause":"tenure: resigned"},{"token":1048593,"member":"m-arrived","from":"2026-12-28T10:44:55.871Z"}]}	4	9	0
control/elections/arriving	{"v":1,"by":"operations","why":"moves here from another store: new servers","move":"in"}	10	10	0
members/m-left	{"v":1,"id":"m-left","session":"0842a0f3b4179fe3","instance":"pdi7ycprl3","ttl":3600000000000}	11	11	595215069325271011
history/left	{"v":1,"terms":[{"token":1048597,"member":"m-left","from":"2026-12-28T10:44:56.289Z","to":"2026-12-28T10:44:56.322Z","cause":"tenure: transferred to another store by operations: new servers"}]}	13	15	0
candidates/left/0842a0f3b4179fe3	{"v":1,"session":"0842a0f3b4179fe3","member":"m-left","ttl":3600000000000,"state":"waiting"}	12	16	595215069325271011
moves/last/left	1048601	17	17	0
control/elections/left	{"v":1,"by":"operations","why":"moved to another store: new servers","move":"out","store":"6C7VKWRV6YOKDS7MLO6UQV2KGK","left":1048601}	14	17	0
data/once-jobs/backup%2F\\303\\274 1%25/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"h1","since":"2026-03-01T00:01:00Z"}	18	18	0
data/once/backup%2F\\303\\274 1%25/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"h1","token":1048605,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"h1","tries":1}	21	22	0
data/once/backup%2F\\303\\274 1%25/2026-03-02T00:00:00Z	{"v":1,"state":"failed","member":"h2","token":1048612,"began":"2026-03-02T00:01:00Z","ended":"2026-03-02T00:01:00Z","error":"the disk is 100% full","host":"h2","tries":1}	28	29	0
data/once/backup%2F\\303\\274 1%25/2026-03-03T00:00:00Z	{"v":1,"state":"lost","member":"h3","token":1048619,"began":"2026-03-03T00:01:00Z","host":"h3","tries":1,"losses":1}	35	41	0
history/backup%2F\\303\\274 1%25	{"v":1,"terms":[{"token":1048605,"member":"h1","from":"2026-12-28T10:44:56.639Z","to":"2026-12-28T10:44:56.654Z","cause":"tenure: resigned"},{"token":1048612,"member":"h2","from":"2026-12-28T10:44:56.678Z","to":"2026-12-28T10:44:56.684Z","cause":"failed: the disk is 100% full"},{"token":1048619,"member":"h3","from":"2026-12-28T10:44:56.704Z","to":"2026-12-28T10:44:56.706Z","cause":"failed: once: the run was lost"},{"token":1048630,"member":"h4","from":"2026-12-28T10:44:56.748Z","to":"2026-12-28T10:44:56.75Z","cause":"failed: once: the run was lost"},{"token":1048636,"member":"h5","from":"2026-12-28T10:44:56.789Z"}]}	24	53	0
data/once/backup%2F\\303\\274 1%25/2026-03-04T00:00:00Z	{"v":1,"state":"running","member":"h4","token":1048630,"began":"2026-03-04T00:01:00Z","host":"h4","tries":1}                                                                                                                        	46	46	0
members/h5	{"v":1,"id":"h5","session":"011d8d70a30b617b","instance":"knta6dclnk","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	50	50	80375883273822587
leaders/backup%2F\\303\\274 1%25	{"v":1,"session":"011d8d70a30b617b","member":"h5","ttl":3600000000000}	51	51	80375883273822587
sessions/011d8d70a30b617b/terms/backup%2F\\303\\274 1%25	{"v":1,"session":"011d8d70a30b617b","member":"h5","ttl":3600000000000}	51	51	80375883273822587
candidates/backup%2F\\303\\274 1%25/011d8d70a30b617b	{"v":1,"session":"011d8d70a30b617b","member":"h5","ttl":3600000000000,"state":"leading"}	51	51	80375883273822587
data/once/backup%2F\\303\\274 1%25/2026-03-05T00:00:00Z	{"v":1,"state":"running","member":"h5","token":1048636,"began":"2026-03-05T00:01:00Z","host":"h5","tries":1}                                                                                                                        	52	52	0
members/a	{"v":1,"id":"a","session":"171b96335ebf4e06","instance":"k7wf3udvns","endpoint":"10.0.0.1:80","ttl":3600000000000}	54	54	1665089634620624390
members/b%2F\\303\\274	{"v":1,"id":"b/\\303\\274","session":"0e93163afe8ec9c5","instance":"2mlr2i7pix","endpoint":"10.0.0.1:80","ttl":3600000000000}	57	57	1050207580742142405
members/c 1%25	{"v":1,"id":"c 1%","session":"1cb626a1db5ed885","instance":"j7zkjaqpww","endpoint":"10.0.0.1:80","ttl":3600000000000}	59	59	2068883555435337861
sessions/1cb626a1db5ed885/terms/jobs%2FK\\303\\266ln 100%25	{"v":1,"session":"1cb626a1db5ed885","member":"c 1%","endpoint":"10.0.0.1:80","ttl":3600000000000,"transfer":true}	66	66	2068883555435337861
candidates/jobs%2FK\\303\\266ln 100%25/171b96335ebf4e06	{"v":1,"session":"171b96335ebf4e06","member":"a","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"waiting"}	55	63	1665089634620624390
leaders/jobs%2FK\\303\\266ln 100%25	{"v":1,"session":"1cb626a1db5ed885","member":"c 1%","endpoint":"10.0.0.1:80","ttl":3600000000000,"transfer":true}	55	66	2068883555435337861
candidates/jobs%2FK\\303\\266ln 100%25/1cb626a1db5ed885	{"v":1,"session":"1cb626a1db5ed885","member":"c 1%","endpoint":"10.0.0.1:80","ttl":3600000000000,"transfer":true,"priority":-1,"state":"offered"}	60	66	2068883555435337861
candidates/jobs%2FK\\303\\266ln 100%25/0e93163afe8ec9c5	{"v":1,"session":"0e93163afe8ec9c5","member":"b/\\303\\274","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"waiting"}	58	66	1050207580742142405
history/jobs%2FK\\303\\266ln 100%25	{"v":1,"terms":[{"token":1048640,"member":"a","endpoint":"10.0.0.1:80","from":"2026-12-28T10:44:57.016Z","to":"2026-12-28T10:44:57.557Z","cause":"tenure: transferred to b/\\303\\274 by operations: its host is 100% ready"},{"token":1048648,"member":"b/\\303\\274","endpoint":"10.0.0.1:80","from":"2026-12-28T10:44:57.623Z","to":"2026-12-28T10:44:57.638Z","cause":"tenure: transferred to c 1% by operations: its host is 100% ready"},{"token":1048651,"member":"c 1%","endpoint":"10.0.0.1:80","from":"2026-12-28T10:44:57.717Z"}]}	56	67	0
members/p	{"v":1,"id":"p","session":"042d610af75e9f91","instance":"oxnoqzho37","endpoint":"10.0.0.1:80","ttl":3600000000000}	68	68	301003449831432081
leaders/paused	{"v":1,"session":"042d610af75e9f91","member":"p","endpoint":"10.0.0.1:80","ttl":3600000000000}	69	69	301003449831432081
sessions/042d610af75e9f91/terms/paused	{"v":1,"session":"042d610af75e9f91","member":"p","endpoint":"10.0.0.1:80","ttl":3600000000000}	69	69	301003449831432081
candidates/paused/042d610af75e9f91	{"v":1,"session":"042d610af75e9f91","member":"p","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"leading"}	69	69	301003449831432081
control/elections/paused	{"v":1,"by":"operations","why":"until Monday: \\302\\275 of the disks"}	70	70	0
history/paused	{"v":1,"terms":[{"token":1048654,"member":"p","endpoint":"10.0.0.1:80","from":"2026-12-28T10:44:57.982Z"}]}	71	71	0
members/d	{"v":1,"id":"d","session":"098fba868b0c8a34","instance":"qsgfezhq2x","endpoint":"10.0.0.1:80","ttl":3600000000000}	72	72	688974355032214068
members/e	{"v":1,"id":"e","session":"17a2890269647f39","instance":"2auhjteczb","endpoint":"10.0.0.1:80","ttl":3600000000000}	75	75	1703074252550602553
control/members/d	{"v":1,"by":"operations","why":"new kernel"}	77	77	0
members/v	{"v":1,"id":"v","session":"19c01ed0c1e1b626","instance":"5uvpylvqlr","endpoint":"10.0.0.1:80","ttl":3600000000000}	81	81	1855516928431470118
sessions/17a2890269647f39/terms/drained	{"v":1,"session":"17a2890269647f39","member":"e","endpoint":"10.0.0.1:80","ttl":3600000000000}	79	79	1703074252550602553
leaders/drained	{"v":1,"session":"17a2890269647f39","member":"e","endpoint":"10.0.0.1:80","ttl":3600000000000}	73	79	1703074252550602553
candidates/drained/17a2890269647f39	{"v":1,"session":"17a2890269647f39","member":"e","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"offered"}	76	79	1703074252550602553
candidates/drained/098fba868b0c8a34	{"v":1,"session":"098fba868b0c8a34","member":"d","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"draining"}	73	79	688974355032214068
history/drained	{"v":1,"terms":[{"token":1048658,"member":"d","endpoint":"10.0.0.1:80","from":"2026-12-28T10:44:58.244Z","to":"2026-12-28T10:44:58.545Z","cause":"tenure: member drained by operations: new kernel"},{"token":1048664,"member":"e","endpoint":"10.0.0.1:80","from":"2026-12-28T10:44:58.642Z"}]}	74	80	0
sessions/19c01ed0c1e1b626/terms/deposed	{"v":1,"session":"19c01ed0c1e1b626","member":"v","endpoint":"10.0.0.1:80","ttl":3600000000000}	82	82	1855516928431470118
candidates/deposed/19c01ed0c1e1b626	{"v":1,"session":"19c01ed0c1e1b626","member":"v","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"leading"}	82	82	1855516928431470118
history/deposed	{"v":1,"terms":[{"token":1048667,"member":"v","endpoint":"10.0.0.1:80","from":"2026-12-28T10:44:58.945Z"}]}	83	83	0
members/w	{"v":1,"id":"w","session":"0090e5500f4ea48c","instance":"sue3qmzzqu","endpoint":"10.0.0.1:80","ttl":3600000000000}	84	84	40784528663291020
candidates/deposed/0090e5500f4ea48c	{"v":1,"session":"0090e5500f4ea48c","member":"w","endpoint":"10.0.0.1:80","ttl":3600000000000,"state":"waiting"}	85	85	40784528663291020
leaders/deposed	{"v":1,"session":"19c01ed0c1e1b626","member":"v","endpoint":"10.0.0.1:80","ttl":3600000000000,"vacancy":{"token":1048667,"by":"operations","why":"hangs"}}	82	86	0
clusters/fleet%2F\\303\\274 50%25/members/n 2	{"v":1,"id":"n 2","session":"0f44b2d1c1889541","instance":"joku7fulra","endpoint":"10.0.0.2:80","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	87	87	1100200822950106433
clusters/fleet%2F\\303\\274 50%25/nodes/n 2	{"v":1,"id":"n 2","incarnation":"HIJUIOKZKF","endpoint":"10.0.0.2:80","version":"1.2","tags":{"zone":"b/\\303\\274"},"started":"2026-12-28T10:44:59.369630848Z","tick":3600000000000}	88	88	1100200822950106433
clusters/fleet%2F\\303\\274 50%25/state/load/n 2	\\000\\377	89	89	1100200822950106433
clusters/fleet%2F\\303\\274 50%25/members/n%2F1	{"v":1,"id":"n/1","session":"339c3a982e6e0cf3","instance":"jcxl3xt6jh","endpoint":"10.0.0.2:80","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	90	90	3718911817589591283
clusters/fleet%2F\\303\\274 50%25/nodes/n%2F1	{"v":1,"id":"n/1","incarnation":"MS2QZ6KQSZ","endpoint":"10.0.0.2:80","version":"1.2","tags":{"zone":"b/\\303\\274"},"started":"2026-12-28T10:44:59.468509529Z","tick":3600000000000}	91	91	3718911817589591283
members/fleet%2F\\303\\274 50%25%2Fn%2F1	{"v":1,"id":"fleet/\\303\\274 50%/n/1","session":"339c3a982e6e0cf4","instance":"llh25m3eys","endpoint":"10.0.0.2:80","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	92	92	3718911817589591284
clusters/fleet%2F\\303\\274 50%25/state/load/n%2F1	0.3	93	93	3718911817589591283
clusters/fleet%2F\\303\\274 50%25/state/shards%2F1 100%25/n%2F1	\\303\\274	94	94	3718911817589591283
leaders/fleet%2F\\303\\274 50%25	{"v":1,"session":"339c3a982e6e0cf4","member":"fleet/\\303\\274 50%/n/1","endpoint":"10.0.0.2:80","ttl":3600000000000}	95	95	3718911817589591284
sessions/339c3a982e6e0cf4/terms/fleet%2F\\303\\274 50%25	{"v":1,"session":"339c3a982e6e0cf4","member":"fleet/\\303\\274 50%/n/1","endpoint":"10.0.0.2:80","ttl":3600000000000}	95	95	3718911817589591284
candidates/fleet%2F\\303\\274 50%25/339c3a982e6e0cf4	{"v":1,"session":"339c3a982e6e0cf4","member":"fleet/\\303\\274 50%/n/1","endpoint":"10.0.0.2:80","ttl":3600000000000,"state":"leading"}	95	95	3718911817589591284
clusters/fleet%2F\\303\\274 50%25/state/empty/n%2F1		96	96	3718911817589591283
members/l	{"v":1,"id":"l","session":"1cb3a3cf4925b2cd","instance":"4obgnoyjwk","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	97	97	2068176764573954765
leaders/announced	{"v":1,"session":"1cb3a3cf4925b2cd","member":"l","ttl":3600000000000}	98	98	2068176764573954765
sessions/1cb3a3cf4925b2cd/terms/announced	{"v":1,"session":"1cb3a3cf4925b2cd","member":"l","ttl":3600000000000}	98	98	2068176764573954765
candidates/announced/1cb3a3cf4925b2cd	{"v":1,"session":"1cb3a3cf4925b2cd","member":"l","ttl":3600000000000,"state":"leading"}	98	98	2068176764573954765
announce/announced	{"v":1,"member":"l","token":1048683,"data":"c2hhcmRzOgD/"}	99	99	2068176764573954765
data/jobs/1 \\303\\274%	done	100	100	0
data/once-jobs/report/spec	{"v":1,"schedule":"0 9 * * *","zone":"Asia/Tokyo","host":"r1","since":"2026-03-04T00:01:00Z","missed":["2026-03-02T00:00:00Z"]}	101	116	0
data/once/report/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"r1","token":1048688,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"r1","tries":1}	104	105	0
data/once-jobs/report/output/2026-03-03T00:00:00Z	no room: \\302\\275 is \\033[1mmissing\\012	112	112	0
data/once/report/2026-03-03T00:00:00Z	{"v":1,"state":"failed","member":"r1","token":1048695,"began":"2026-03-03T00:01:00Z","ended":"2026-03-03T00:01:00Z","error":"exit code 37","host":"r1","exit":37,"tries":1}	111	112	0
data/once/report/2026-03-04T00:00:00Z	{"v":1,"state":"failed","member":"r1","token":1048703,"began":"2026-03-04T00:01:00Z","ended":"2026-03-04T00:01:00Z","error":"once: the run has reached its time limit of 1ms","host":"r1","timeout":true,"tries":1}	119	120	0
data/once-jobs/listed/spec	{"v":1,"host":"r1","since":"2026-03-01T00:01:00Z","times":["2026-03-01T00:00:00Z","2026-03-02T00:00:00Z"]}	124	124	0
data/once/listed/2026-03-01T00:00:00Z	{"v":1,"state":"done","member":"r1","token":1048711,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","host":"r1","tries":1}	127	128	0
history/report	{"v":1,"terms":[{"token":1048688,"member":"r1","from":"2026-12-28T10:44:59.705Z","to":"2026-12-28T10:44:59.716Z","cause":"tenure: resigned"},{"token":1048695,"member":"r1","from":"2026-12-28T10:44:59.757Z","to":"2026-12-28T10:44:59.768Z","cause":"failed: exit code 37"},{"token":1048703,"member":"r1","from":"2026-12-28T10:44:59.933Z","to":"2026-12-28T10:44:59.964Z","cause":"failed: once: the run has reached its time limit of 1ms"},{"token":1048718,"member":"r2","from":"2026-12-28T10:45:00.112Z","to":"2026-12-28T10:45:00.122Z","cause":"tenure: resigned"}]}	107	138	0
history/listed	{"v":1,"terms":[{"token":1048711,"member":"r1","from":"2026-12-28T10:45:00.066Z","to":"2026-12-28T10:45:00.08Z","cause":"tenure: resigned"}]}	130	130	0
data/once-jobs/report/hand/2026-03-04T01:00:00Z	{"v":1,"state":"done","member":"r2","token":1048718,"began":"2026-03-04T01:00:00Z","ended":"2026-03-04T01:00:00Z","host":"r2","hand":true,"tries":1}	134	135	0
members/scheduler	{"v":1,"id":"scheduler","session":"3d9f83c4704d608e","instance":"hnr7rgyihm","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	139	139	4440412637331546254
data/once-replicas/scheduler	{"v":1,"host":"scheduler","member":"scheduler"}	140	140	4440412637331546254
data/once-replicas-jobs/scheduler	{"v":1,"host":"scheduler","member":"scheduler","jobs":"DrtCn6htAAAA"}	140	140	4440412637331546254
data/once-jobs/task/spec	{"v":1,"schedule":"@daily","zone":"UTC","host":"scheduler","since":"2026-03-01T01:00:00Z"}	141	141	0
members/replica	{"v":1,"id":"replica","session":"0d219fe52d266ac8","instance":"v6eo3lmejo","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	142	142	946213203378334408
data/once-replicas/replica	{"v":1,"host":"replica","member":"replica"}	143	143	946213203378334408
data/once-jobs/shop%2Fexport/source	{"v":1,"scope":"shop","file":"/etc/cron.d/shop","line":1,"command":"export --to \\303\\274","id":"id-export","digest":"digest-export"}	143	143	0
data/once-jobs/shop%2Fexport/spec	{"v":1,"schedule":"@daily","zone":"UTC","host":"replica","since":"2026-03-01T01:00:00Z"}	146	146	0
data/once-guard	{"life":"FPE7LEIZTO"}	140	145	0
data/once-replicas-jobs/replica	{"v":1,"host":"replica","member":"replica","scope":"shop","jobs":"j33oiWl/DcKn"}	143	145	946213203378334408
data/once-jobs/shop%2Fremoved/source	{"v":1,"scope":"shop","file":"/etc/cron.d/shop","line":2,"command":"removed --to \\303\\274","id":"id-removed","digest":"digest-removed","retired":"2026-03-01T01:00:00Z","schedule":"@daily","zone":"UTC"}	143	145	0
data/once-jobs/given-up/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"u1","since":"2026-03-01T00:01:00Z"}	147	147	0
data/once/given-up/2026-03-01T00:00:00Z	{"v":1,"state":"failed","member":"u1","token":1048741,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","error":"the mirror is \\302\\275 ready","host":"u1","tries":2,"note":"100% of nothing","closer":1048741}	150	158	0
history/given-up	{"v":1,"terms":[{"token":1048734,"member":"u1","from":"2026-12-28T10:45:00.497Z","to":"2026-12-28T10:45:00.516Z","cause":"failed: the mirror is \\302\\275 ready"},{"token":1048741,"member":"u1","from":"2026-12-28T10:45:00.643Z","to":"2026-12-28T10:45:00.655Z","cause":"failed: the mirror is \\302\\275 ready"}]}	153	161	0
data/once-jobs/retrying/spec	{"v":1,"schedule":"@every 1d","zone":"UTC","host":"u2","since":"2026-03-01T00:01:00Z"}	162	162	0
data/once/retrying/2026-03-01T00:00:00Z	{"v":1,"state":"failed","member":"u2","token":1048749,"began":"2026-03-01T00:01:00Z","ended":"2026-03-01T00:01:00Z","error":"the mirror is \\302\\275 ready","host":"u2","tries":1,"note":"100% of nothing","retry":"2026-03-01T01:01:00Z"}	165	166	0
history/retrying	{"v":1,"terms":[{"token":1048749,"member":"u2","from":"2026-12-28T10:45:00.747Z","to":"2026-12-28T10:45:00.761Z","cause":"failed: the mirror is \\302\\275 ready"}]}	169	169	0
control/elections/retrying	{"v":1,"by":"operations","why":"a broken mirror"}	170	170	0
members/peer1	{"v":1,"id":"peer1","session":"1bc047ebaee1cb8b","instance":"num4motgsp","ttl":3600000000000}	171	171	1999677312129420171
leaders/with-peers	{"v":1,"session":"1bc047ebaee1cb8b","member":"peer1","ttl":3600000000000}	173	173	1999677312129420171
sessions/1bc047ebaee1cb8b/terms/with-peers	{"v":1,"session":"1bc047ebaee1cb8b","member":"peer1","ttl":3600000000000}	173	173	1999677312129420171
candidates/with-peers/1bc047ebaee1cb8b	{"v":1,"session":"1bc047ebaee1cb8b","member":"peer1","ttl":3600000000000,"state":"leading"}	173	173	1999677312129420171
history/with-peers	{"v":1,"terms":[{"token":1048758,"member":"peer1","from":"2026-12-28T10:45:01.064Z"}]}	174	174	0
members/peer2	{"v":1,"id":"peer2","session":"153272fa3e05be79","instance":"mwuillcjsp","ttl":3600000000000}	175	175	1527409642739973753
candidates/with-peers/153272fa3e05be79	{"v":1,"session":"153272fa3e05be79","member":"peer2","ttl":3600000000000,"state":"waiting"}	177	177	1527409642739973753
deputies/1bc047ebaee1cb8b/351c5b9770852012	{"v":1,"deputy":"peer2"}	178	178	1999677312129420171
peers/1bc047ebaee1cb8b	{"v":1,"member":"peer1","address":"127.0.0.1:60761","host":"fbe3dcad44eb21c7","key":"BA232BWZGTPEXr59cl3QdcHn506Cw7nLlfVHLwyKSoc2rwXROtkKnkqwrnvMrxHnsJtJ3TDeu9CkGeAEULKIivg="}	172	178	1999677312129420171
data/.shards/failing/spec	{"v":1,"count":1,"keyed":true}	180	180	0
data/.shards/failing/plan	{"v":1,"placement":{}}	180	185	0
peers/153272fa3e05be79	{"v":1,"member":"peer2","address":"127.0.0.1:41270","host":"fbe3dcad44eb21c7","key":"BIbj/7zx3IfIxNIonmQ/A9E76BHD7hYkCleT1mMaZCKCDGyOmmWJMDZxzUcG3jD+Ufebt3ezH1sDKiKhzsgRVUU="}	176	202	1527409642739973753
data/.shards/failing/homes	{"v":1,"members":[{"id":"f1","runs":"AAE="}]}	186	186	0
data/.shards/failing/f/0	{"v":1,"token":1048770,"setbacks":1,"failures":1,"member":"f1","since":"2026-12-28T10:45:01.748833077Z","error":"the queue is 100% full","lasted":45635}	187	187	0
members/k1	{"v":1,"id":"k1","session":"28dc2fc0468f1e3b","instance":"jgv7zdzzme","ttl":3600000000000,"process":"fbe3dcad44eb21c7 pid:[4026531836] 29713 314397"}	193	193	2944280759257472571
data/.shards/stuck/spec	{"v":1,"count":1,"keyed":true}	194	194	0
leaders/stuck%2Fmembers%2Fk1	{"v":1,"session":"28dc2fc0468f1e3b","member":"k1","ttl":3600000000000}	195	195	2944280759257472571
sessions/28dc2fc0468f1e3b/terms/stuck%2Fmembers%2Fk1	{"v":1,"session":"28dc2fc0468f1e3b","member":"k1","ttl":3600000000000}	195	195	2944280759257472571
candidates/stuck%2Fmembers%2Fk1/28dc2fc0468f1e3b	{"v":1,"session":"28dc2fc0468f1e3b","member":"k1","ttl":3600000000000,"state":"leading"}	195	195	2944280759257472571
data/.shards/stuck/plan	{"v":1,"placement":{}}	194	201	0
leaders/stuck	{"v":1,"session":"28dc2fc0468f1e3b","member":"k1","ttl":3600000000000}	196	196	2944280759257472571
sessions/28dc2fc0468f1e3b/terms/stuck	{"v":1,"session":"28dc2fc0468f1e3b","member":"k1","ttl":3600000000000}	196	196	2944280759257472571
candidates/stuck/28dc2fc0468f1e3b	{"v":1,"session":"28dc2fc0468f1e3b","member":"k1","ttl":3600000000000,"state":"leading"}	196	196	2944280759257472571
data/.shards/stuck/s/0		199	199	2944280759257472571
data/.shards/stuck/homes	{"v":1,"members":[{"id":"k1","runs":"AAE="}]}	200	200	0
data/.shards/stuck/o/0	{"v":1,"token":1048784,"depose":true}	201	201	0
data/.shards/stuck/m/28dc2fc0468f1e3b	{"v":1,"id":"k1","weight":1,"level":1,"stuck":{"0":"2026-12-28T10:45:01.881667368Z"}}	197	203	2944280759257472571
deputies/153272fa3e05be79/2b70fcc6da95ac2f	{"v":1,"deputy":"peer1"}	202	202	1527409642739973753
members/g%2F1	{"v":1,"id":"g/1","session":"3a2b7ede29bf23ce","instance":"hfjooyfyjx","endpoint":"10.0.0.3:80","ttl":3600000000000}	204	204	4191583370846610382
leaders/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F1	{"v":1,"session":"3a2b7ede29bf23ce","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	206	206	4191583370846610382
sessions/3a2b7ede29bf23ce/terms/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F1	{"v":1,"session":"3a2b7ede29bf23ce","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	206	206	4191583370846610382
candidates/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F1/3a2b7ede29bf23ce	{"v":1,"session":"3a2b7ede29bf23ce","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	206	206	4191583370846610382
leaders/orders%2F\\303\\274 4%25	{"v":1,"session":"3a2b7ede29bf23ce","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	207	207	4191583370846610382
sessions/3a2b7ede29bf23ce/terms/orders%2F\\303\\274 4%25	{"v":1,"session":"3a2b7ede29bf23ce","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000}	207	207	4191583370846610382
candidates/orders%2F\\303\\274 4%25/3a2b7ede29bf23ce	{"v":1,"session":"3a2b7ede29bf23ce","member":"g/1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	207	207	4191583370846610382
history/orders%2F\\303\\274 4%25	{"v":1,"terms":[{"token":1048792,"member":"g/1","endpoint":"10.0.0.3:80","from":"2026-12-28T10:45:03.193Z"}]}	210	210	0
data/.shards/orders%2F\\303\\274 4%25/s/1		224	224	1238893750174595733
data/.shards/orders%2F\\303\\274 4%25/spec	{"v":1,"count":4,"keyed":true,"edition":1048798}	205	213	0
data/.shards/orders%2F\\303\\274 4%25/s/2		224	224	1238893750174595733
data/.shards/orders%2F\\303\\274 4%25/s/0		215	215	4191583370846610382
members/g%2F2	{"v":1,"id":"g/2","session":"11316f4d459bba95","instance":"boc6y4wsvi","endpoint":"10.0.0.3:80","ttl":3600000000000}	217	217	1238893750174595733
data/.shards/orders%2F\\303\\274 4%25/m/3a2b7ede29bf23ce	{"v":1,"id":"g/1","endpoint":"10.0.0.3:80","weight":1,"level":1}	208	225	4191583370846610382
data/.shards/orders%2F\\303\\274 4%25/s/3		226	226	1238893750174595733
data/.shards/orders%2F\\303\\274 4%25/plan	{"v":1,"placement":{}}	205	226	0
data/.shards/orders%2F\\303\\274 4%25/homes	{"v":1,"members":[{"id":"g/1","runs":"AAE="},{"id":"g/2","runs":"AQM="}]}	212	227	0
leaders/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F2	{"v":1,"session":"11316f4d459bba95","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000}	218	218	1238893750174595733
sessions/11316f4d459bba95/terms/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F2	{"v":1,"session":"11316f4d459bba95","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000}	218	218	1238893750174595733
candidates/orders%2F\\303\\274 4%25%2Fmembers%2Fg%2F2/11316f4d459bba95	{"v":1,"session":"11316f4d459bba95","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	218	218	1238893750174595733
candidates/orders%2F\\303\\274 4%25/11316f4d459bba95	{"v":1,"session":"11316f4d459bba95","member":"g/2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"waiting"}	219	219	1238893750174595733
data/.shards/orders%2F\\303\\274 4%25/m/11316f4d459bba95	{"v":1,"id":"g/2","endpoint":"10.0.0.3:80","weight":3,"level":1}	220	221	1238893750174595733
members/t1	{"v":1,"id":"t1","session":"0a89a8149fd9fc2b","instance":"izjeubqimv","endpoint":"10.0.0.3:80","ttl":3600000000000}	228	228	759322818723314731
data/.shards/tenants/spec	{"v":1,"names":["acme/\\303\\274 1%","b","c"]}	229	229	0
leaders/tenants	{"v":1,"session":"0a89a8149fd9fc2b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	230	230	759322818723314731
sessions/0a89a8149fd9fc2b/terms/tenants	{"v":1,"session":"0a89a8149fd9fc2b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	230	230	759322818723314731
candidates/tenants/0a89a8149fd9fc2b	{"v":1,"session":"0a89a8149fd9fc2b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	230	230	759322818723314731
leaders/tenants%2Fmembers%2Ft1	{"v":1,"session":"0a89a8149fd9fc2b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	231	231	759322818723314731
sessions/0a89a8149fd9fc2b/terms/tenants%2Fmembers%2Ft1	{"v":1,"session":"0a89a8149fd9fc2b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000}	231	231	759322818723314731
candidates/tenants%2Fmembers%2Ft1/0a89a8149fd9fc2b	{"v":1,"session":"0a89a8149fd9fc2b","member":"t1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	231	231	759322818723314731
data/.shards/tenants/m/0a89a8149fd9fc2b	{"v":1,"id":"t1","endpoint":"10.0.0.3:80","weight":1,"max":2,"level":1}	232	233	759322818723314731
history/tenants	{"v":1,"terms":[{"token":1048815,"member":"t1","endpoint":"10.0.0.3:80","from":"2026-12-28T10:45:03.941Z"}]}	234	234	0
data/.shards/tenants/s/acme%2F\\303\\274 1%25		235	235	759322818723314731
data/.shards/tenants/s/b		235	235	759322818723314731
data/.shards/tenants/plan	{"v":1,"placement":{}}	229	235	0
data/.shards/tenants/homes	{"v":1,"members":[{"id":"t1","runs":"+d/7jQcBtPv8+AEB"}]}	236	236	0
control/elections/tenants	{"v":1,"by":"operations","why":"an audit"}	237	237	0
members/s1	{"v":1,"id":"s1","session":"35f21343788e6aca","instance":"jfbp7n7vfn","endpoint":"10.0.0.3:80","ttl":3600000000000}	238	238	3887190608880495306
data/.shards/slots/spec	{"v":1,"names":["0","1"],"slots":true,"edition":1}	239	239	0
leaders/slots	{"v":1,"session":"35f21343788e6aca","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	240	240	3887190608880495306
sessions/35f21343788e6aca/terms/slots	{"v":1,"session":"35f21343788e6aca","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	240	240	3887190608880495306
candidates/slots/35f21343788e6aca	{"v":1,"session":"35f21343788e6aca","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	240	240	3887190608880495306
leaders/slots%2Fmembers%2Fs1	{"v":1,"session":"35f21343788e6aca","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	241	241	3887190608880495306
sessions/35f21343788e6aca/terms/slots%2Fmembers%2Fs1	{"v":1,"session":"35f21343788e6aca","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000}	241	241	3887190608880495306
candidates/slots%2Fmembers%2Fs1/35f21343788e6aca	{"v":1,"session":"35f21343788e6aca","member":"s1","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	241	241	3887190608880495306
history/slots	{"v":1,"terms":[{"token":1048825,"member":"s1","endpoint":"10.0.0.3:80","from":"2026-12-28T10:45:05.3Z"}]}	242	242	0
data/.shards/slots/m/35f21343788e6aca	{"v":1,"id":"s1","endpoint":"10.0.0.3:80","weight":1,"max":1,"level":1,"slots":true}	243	244	3887190608880495306
data/.shards/slots/s/0		245	245	3887190608880495306
members/s2	{"v":1,"id":"s2","session":"3bafaf252212e2df","instance":"xcrfeggstm","endpoint":"10.0.0.3:80","ttl":3600000000000}	246	246	4300848743182426847
leaders/slots%2Fmembers%2Fs2	{"v":1,"session":"3bafaf252212e2df","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000}	247	247	4300848743182426847
sessions/3bafaf252212e2df/terms/slots%2Fmembers%2Fs2	{"v":1,"session":"3bafaf252212e2df","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000}	247	247	4300848743182426847
candidates/slots%2Fmembers%2Fs2/3bafaf252212e2df	{"v":1,"session":"3bafaf252212e2df","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	247	247	4300848743182426847
data/.shards/slots/m/3bafaf252212e2df	{"v":1,"id":"s2","endpoint":"10.0.0.3:80","weight":1,"max":1,"level":1,"slots":true}	248	249	4300848743182426847
data/.shards/slots/s/1		250	250	4300848743182426847
data/.shards/slots/plan	{"v":1,"placement":{}}	239	250	0
candidates/slots/3bafaf252212e2df	{"v":1,"session":"3bafaf252212e2df","member":"s2","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"waiting"}	251	251	4300848743182426847
members/s3	{"v":1,"id":"s3","session":"00a5028bcb053c13","instance":"233sjhkkyw","endpoint":"10.0.0.3:80","ttl":3600000000000}	252	252	46446170587085843
leaders/slots%2Fmembers%2Fs3	{"v":1,"session":"00a5028bcb053c13","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000}	253	253	46446170587085843
sessions/00a5028bcb053c13/terms/slots%2Fmembers%2Fs3	{"v":1,"session":"00a5028bcb053c13","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000}	253	253	46446170587085843
candidates/slots%2Fmembers%2Fs3/00a5028bcb053c13	{"v":1,"session":"00a5028bcb053c13","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"leading"}	253	253	46446170587085843
candidates/slots/00a5028bcb053c13	{"v":1,"session":"00a5028bcb053c13","member":"s3","endpoint":"10.0.0.3:80","ttl":3600000000000,"state":"waiting"}	254	254	46446170587085843
data/.shards/slots/m/00a5028bcb053c13	{"v":1,"id":"s3","endpoint":"10.0.0.3:80","weight":1,"max":1,"level":1,"slots":true}	255	256	46446170587085843
data/.shards/stopped/spec	{"v":1,"count":2,"keyed":true}	258	258	0
data/.shards/stopped/plan	{"v":1,"placement":{}}	258	264	0
history/stopped	{"v":1,"terms":[{"token":1048847,"member":"q1","endpoint":"10.0.0.3:80","from":"2026-12-28T10:45:06.44Z","to":"2026-12-28T10:45:07.322Z","cause":"told to stop by a signal: terminated"}]}	263	269	0
\.


COPY tenure.leases (id, ttl, pulse) FROM stdin;
249911789486757559	3600000000000	6497502449506905737
595215069325271011	3600000000000	6497502449938459543
4300848743182426847	3600000000000	6497502459702579573
46446170587085843	3600000000000	6497502460091168326
80375883273822587	3600000000000	6497502450557291073
1665089634620624390	3600000000000	6497502450731447816
1050207580742142405	3600000000000	6497502450924962924
2068883555435337861	3600000000000	6497502451209794758
301003449831432081	3600000000000	6497502451712766336
688974355032214068	3600000000000	6497502451936941935
1703074252550602553	3600000000000	6497502452264308812
1855516928431470118	3600000000000	6497502452715610044
40784528663291020	3600000000000	6497502453045462400
1100200822950106433	3600000000000	6497502453273102915
3718911817589591283	3600000000000	6497502453376911941
3718911817589591284	3600000000000	6497502453403126343
2068176764573954765	3600000000000	6497502453493303881
4440412637331546254	3600000000000	6497502454093089365
946213203378334408	3600000000000	6497502454233598551
1999677312129420171	3600000000000	6497502454913730926
1527409642739973753	3600000000000	6497502455214731823
2944280759257472571	3600000000000	6497502455828482657
4191583370846610382	3600000000000	6497502457185559387
1238893750174595733	3600000000000	6497502457725866712
759322818723314731	3600000000000	6497502458042048624
3887190608880495306	3600000000000	6497502459287684088
\.


COPY tenure.log (revision, events) FROM stdin;
1	6d6f7665732f6964 1 0 VEVHTEVZN1NTWE5IU0NWN0hCUU41RUs0NEg=
2	636f6e74726f6c2f656c656374696f6e732f61727269766564 2 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlcyBoZXJlIGZyb20gYW5vdGhlciBzdG9yZTogbmV3IHNlcnZlcnMiLCJtb3ZlIjoiaW4ifQ==
3	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiUlNQSTQ0SUhRVk5MN1pSQ1dYMk1VMk82NE8iLCJiYXNlIjoxMDQ4NTg1LCJ0dGwiOjB9
4	646174612f6f6e63652d6a6f62732f617272697665642f73706563 4 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoiaDAiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=\n646174612f6f6e63652f617272697665642f323032362d30332d30315430303a30303a30305a 4 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJoMCIsInRva2VuIjo0LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJoMCIsInRyaWVzIjoxfQ==\n686973746f72792f61727269766564 4 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjQsIm1lbWJlciI6ImgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTUuNjA4WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1NS42MTRaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
5	636f6e74726f6c2f656c656374696f6e732f61727269766564 0 0 \n6d6f7665732f6c6173742f61727269766564 5 0 MTA0ODU4OA==
6	2e74656e7572652f62617365 3 0 eyJ2IjoxLCJsaWZlIjoiUlNQSTQ0SUhRVk5MN1pSQ1dYMk1VMk82NE8iLCJiYXNlIjoxMDQ4NTg1LCJ0dGwiOjM2MDAwMDAwMDAwMDB9
7	6d656d626572732f6d2d61727269766564 7 249911789486757559 eyJ2IjoxLCJpZCI6Im0tYXJyaXZlZCIsInNlc3Npb24iOiIwMzc3ZGQ3MmNkOGE1NmI3IiwiaW5zdGFuY2UiOiJmazZ6aWlsNHFuIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
8	6c6561646572732f61727269766564 8 249911789486757559 eyJ2IjoxLCJzZXNzaW9uIjoiMDM3N2RkNzJjZDhhNTZiNyIsIm1lbWJlciI6Im0tYXJyaXZlZCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f303337376464373263643861353662372f7465726d732f61727269766564 8 249911789486757559 eyJ2IjoxLCJzZXNzaW9uIjoiMDM3N2RkNzJjZDhhNTZiNyIsIm1lbWJlciI6Im0tYXJyaXZlZCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f617272697665642f30333737646437326364386135366237 8 249911789486757559 eyJ2IjoxLCJzZXNzaW9uIjoiMDM3N2RkNzJjZDhhNTZiNyIsIm1lbWJlciI6Im0tYXJyaXZlZCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
9	686973746f72792f61727269766564 4 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjQsIm1lbWJlciI6ImgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTUuNjA4WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1NS42MTRaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODU5MywibWVtYmVyIjoibS1hcnJpdmVkIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTUuODcxWiJ9XX0=
10	636f6e74726f6c2f656c656374696f6e732f6172726976696e67 10 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlcyBoZXJlIGZyb20gYW5vdGhlciBzdG9yZTogbmV3IHNlcnZlcnMiLCJtb3ZlIjoiaW4ifQ==
11	6d656d626572732f6d2d6c656674 11 595215069325271011 eyJ2IjoxLCJpZCI6Im0tbGVmdCIsInNlc3Npb24iOiIwODQyYTBmM2I0MTc5ZmUzIiwiaW5zdGFuY2UiOiJwZGk3eWNwcmwzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
12	6c6561646572732f6c656674 12 595215069325271011 eyJ2IjoxLCJzZXNzaW9uIjoiMDg0MmEwZjNiNDE3OWZlMyIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f303834326130663362343137396665332f7465726d732f6c656674 12 595215069325271011 eyJ2IjoxLCJzZXNzaW9uIjoiMDg0MmEwZjNiNDE3OWZlMyIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f6c6566742f30383432613066336234313739666533 12 595215069325271011 eyJ2IjoxLCJzZXNzaW9uIjoiMDg0MmEwZjNiNDE3OWZlMyIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
13	686973746f72792f6c656674 13 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg1OTcsIm1lbWJlciI6Im0tbGVmdCIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjI4OVoifV19
14	636f6e74726f6c2f656c656374696f6e732f6c656674 14 43182224747965324 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlcyB0byBhbm90aGVyIHN0b3JlOiBuZXcgc2VydmVycyIsIm1vdmUiOiJvdXQiLCJzdG9yZSI6IjZDN1ZLV1JWNllPS0RTN01MTzZVUVYyS0dLIn0=\n636f6e74726f6c2f7472616e73666572732f6c656674 14 595215069325271011 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJuZXcgc2VydmVycyIsInRva2VuIjoxMDQ4NTk3LCJ0byI6ImFub3RoZXIgc3RvcmUifQ==
15	686973746f72792f6c656674 13 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg1OTcsIm1lbWJlciI6Im0tbGVmdCIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjI4OVoiLCJ0byI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuMzIyWiIsImNhdXNlIjoidGVudXJlOiB0cmFuc2ZlcnJlZCB0byBhbm90aGVyIHN0b3JlIGJ5IG9wZXJhdGlvbnM6IG5ldyBzZXJ2ZXJzIn1dfQ==
16	6c6561646572732f6c656674 0 0 \n73657373696f6e732f303834326130663362343137396665332f7465726d732f6c656674 0 0 \n63616e646964617465732f6c6566742f30383432613066336234313739666533 12 595215069325271011 eyJ2IjoxLCJzZXNzaW9uIjoiMDg0MmEwZjNiNDE3OWZlMyIsIm1lbWJlciI6Im0tbGVmdCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJ3YWl0aW5nIn0=\n636f6e74726f6c2f7472616e73666572732f6c656674 0 0 
17	636f6e74726f6c2f656c656374696f6e732f6c656674 14 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJtb3ZlZCB0byBhbm90aGVyIHN0b3JlOiBuZXcgc2VydmVycyIsIm1vdmUiOiJvdXQiLCJzdG9yZSI6IjZDN1ZLV1JWNllPS0RTN01MTzZVUVYyS0dLIiwibGVmdCI6MTA0ODYwMX0=\n6d6f7665732f6c6173742f6c656674 17 0 MTA0ODYwMQ==
18	646174612f6f6e63652d6a6f62732f6261636b7570253246c3bc20312532352f73706563 18 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoiaDEiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=
19	6d656d626572732f6831 19 80375883273822582 eyJ2IjoxLCJpZCI6ImgxIiwic2Vzc2lvbiI6IjAxMWQ4ZDcwYTMwYjYxNzYiLCJpbnN0YW5jZSI6IjJpZnBjNnA3a3YiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
20	6c6561646572732f6261636b7570253246c3bc2031253235 20 80375883273822582 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3NiIsIm1lbWJlciI6ImgxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303131643864373061333062363137362f7465726d732f6261636b7570253246c3bc2031253235 20 80375883273822582 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3NiIsIm1lbWJlciI6ImgxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313736 20 80375883273822582 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3NiIsIm1lbWJlciI6ImgxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
21	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30315430303a30303a30305a 21 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoMSIsInRva2VuIjoxMDQ4NjA1LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6ImgxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
22	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30315430303a30303a30305a 21 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJoMSIsInRva2VuIjoxMDQ4NjA1LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJoMSIsInRyaWVzIjoxfQ==
23	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f303131643864373061333062363137362f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313736 0 0 
24	686973746f72792f6261636b7570253246c3bc2031253235 24 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDUsIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNjM5WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NTRaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
25	6d656d626572732f6831 0 0 
26	6d656d626572732f6832 26 80375883273822583 eyJ2IjoxLCJpZCI6ImgyIiwic2Vzc2lvbiI6IjAxMWQ4ZDcwYTMwYjYxNzciLCJpbnN0YW5jZSI6ImNqaGs3YmVic3YiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
27	6c6561646572732f6261636b7570253246c3bc2031253235 27 80375883273822583 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3NyIsIm1lbWJlciI6ImgyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303131643864373061333062363137372f7465726d732f6261636b7570253246c3bc2031253235 27 80375883273822583 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3NyIsIm1lbWJlciI6ImgyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313737 27 80375883273822583 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3NyIsIm1lbWJlciI6ImgyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
28	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30325430303a30303a30305a 28 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoMiIsInRva2VuIjoxMDQ4NjEyLCJiZWdhbiI6IjIwMjYtMDMtMDJUMDA6MDE6MDBaIiwiaG9zdCI6ImgyIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
29	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30325430303a30303a30305a 28 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6ImgyIiwidG9rZW4iOjEwNDg2MTIsImJlZ2FuIjoiMjAyNi0wMy0wMlQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDJUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgZGlzayBpcyAxMDAlIGZ1bGwiLCJob3N0IjoiaDIiLCJ0cmllcyI6MX0=
30	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f303131643864373061333062363137372f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313737 0 0 
31	6d656d626572732f6832 0 0 
32	686973746f72792f6261636b7570253246c3bc2031253235 24 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDUsIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNjM5WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NTRaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxMiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NzhaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjY4NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn1dfQ==
33	6d656d626572732f6833 33 80375883273822584 eyJ2IjoxLCJpZCI6ImgzIiwic2Vzc2lvbiI6IjAxMWQ4ZDcwYTMwYjYxNzgiLCJpbnN0YW5jZSI6Imo1bW13aWIyNzYiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
34	6c6561646572732f6261636b7570253246c3bc2031253235 34 80375883273822584 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3OCIsIm1lbWJlciI6ImgzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303131643864373061333062363137382f7465726d732f6261636b7570253246c3bc2031253235 34 80375883273822584 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3OCIsIm1lbWJlciI6ImgzIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313738 34 80375883273822584 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3OCIsIm1lbWJlciI6ImgzIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
35	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30335430303a30303a30305a 35 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoMyIsInRva2VuIjoxMDQ4NjE5LCJiZWdhbiI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiaG9zdCI6ImgzIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
36	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f303131643864373061333062363137382f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313738 0 0 
37	6d656d626572732f6833 0 0 
38	686973746f72792f6261636b7570253246c3bc2031253235 24 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDUsIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNjM5WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NTRaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxMiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NzhaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjY4NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn0seyJ0b2tlbiI6MTA0ODYxOSwibWVtYmVyIjoiaDMiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni43MDRaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjcwNloiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9XX0=
39	6d656d626572732f7769746e657373 39 80375883273822585 eyJ2IjoxLCJpZCI6IndpdG5lc3MiLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3OSIsImluc3RhbmNlIjoieWk2bmVvd2JjNiIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImZiZTNkY2FkNDRlYjIxYzcgcGlkOls0MDI2NTMxODM2XSAyOTcxMyAzMTQzOTcifQ==
40	6c6561646572732f6261636b7570253246c3bc2031253235 40 80375883273822585 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3OSIsIm1lbWJlciI6IndpdG5lc3MiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f303131643864373061333062363137392f7465726d732f6261636b7570253246c3bc2031253235 40 80375883273822585 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3OSIsIm1lbWJlciI6IndpdG5lc3MiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313739 40 80375883273822585 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3OSIsIm1lbWJlciI6IndpdG5lc3MiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
41	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30335430303a30303a30305a 35 0 eyJ2IjoxLCJzdGF0ZSI6Imxvc3QiLCJtZW1iZXIiOiJoMyIsInRva2VuIjoxMDQ4NjE5LCJiZWdhbiI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiaG9zdCI6ImgzIiwidHJpZXMiOjEsImxvc3NlcyI6MX0=
42	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f303131643864373061333062363137392f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313739 0 0 
43	6d656d626572732f7769746e657373 0 0 
44	6d656d626572732f6834 44 80375883273822586 eyJ2IjoxLCJpZCI6Img0Iiwic2Vzc2lvbiI6IjAxMWQ4ZDcwYTMwYjYxN2EiLCJpbnN0YW5jZSI6IjR4d2t3N21pYmUiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
45	6c6561646572732f6261636b7570253246c3bc2031253235 45 80375883273822586 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3YSIsIm1lbWJlciI6Img0IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303131643864373061333062363137612f7465726d732f6261636b7570253246c3bc2031253235 45 80375883273822586 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3YSIsIm1lbWJlciI6Img0IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313761 45 80375883273822586 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3YSIsIm1lbWJlciI6Img0IiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
46	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30345430303a30303a30305a 46 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoNCIsInRva2VuIjoxMDQ4NjMwLCJiZWdhbiI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiaG9zdCI6Img0IiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
47	6c6561646572732f6261636b7570253246c3bc2031253235 0 0 \n73657373696f6e732f303131643864373061333062363137612f7465726d732f6261636b7570253246c3bc2031253235 0 0 \n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313761 0 0 
48	6d656d626572732f6834 0 0 
49	686973746f72792f6261636b7570253246c3bc2031253235 24 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDUsIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNjM5WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NTRaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxMiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NzhaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjY4NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn0seyJ0b2tlbiI6MTA0ODYxOSwibWVtYmVyIjoiaDMiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni43MDRaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjcwNloiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9LHsidG9rZW4iOjEwNDg2MzAsIm1lbWJlciI6Img0IiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNzQ4WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni43NVoiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9XX0=
50	6d656d626572732f6835 50 80375883273822587 eyJ2IjoxLCJpZCI6Img1Iiwic2Vzc2lvbiI6IjAxMWQ4ZDcwYTMwYjYxN2IiLCJpbnN0YW5jZSI6ImtudGE2ZGNsbmsiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
51	6c6561646572732f6261636b7570253246c3bc2031253235 51 80375883273822587 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3YiIsIm1lbWJlciI6Img1IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303131643864373061333062363137622f7465726d732f6261636b7570253246c3bc2031253235 51 80375883273822587 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3YiIsIm1lbWJlciI6Img1IiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6261636b7570253246c3bc20312532352f30313164386437306133306236313762 51 80375883273822587 eyJ2IjoxLCJzZXNzaW9uIjoiMDExZDhkNzBhMzBiNjE3YiIsIm1lbWJlciI6Img1IiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
52	646174612f6f6e63652f6261636b7570253246c3bc20312532352f323032362d30332d30355430303a30303a30305a 52 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJoNSIsInRva2VuIjoxMDQ4NjM2LCJiZWdhbiI6IjIwMjYtMDMtMDVUMDA6MDE6MDBaIiwiaG9zdCI6Img1IiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
53	686973746f72792f6261636b7570253246c3bc2031253235 24 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2MDUsIm1lbWJlciI6ImgxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNjM5WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NTRaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODYxMiwibWVtYmVyIjoiaDIiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni42NzhaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjY4NFoiLCJjYXVzZSI6ImZhaWxlZDogdGhlIGRpc2sgaXMgMTAwJSBmdWxsIn0seyJ0b2tlbiI6MTA0ODYxOSwibWVtYmVyIjoiaDMiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni43MDRaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU2LjcwNloiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9LHsidG9rZW4iOjEwNDg2MzAsIm1lbWJlciI6Img0IiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNzQ4WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ni43NVoiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biB3YXMgbG9zdCJ9LHsidG9rZW4iOjEwNDg2MzYsIm1lbWJlciI6Img1IiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTYuNzg5WiJ9XX0=
54	6d656d626572732f61 54 1665089634620624390 eyJ2IjoxLCJpZCI6ImEiLCJzZXNzaW9uIjoiMTcxYjk2MzM1ZWJmNGUwNiIsImluc3RhbmNlIjoiazd3ZjN1ZHZucyIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
55	6c6561646572732f6a6f62732532464bc3b66c6e20313030253235 55 1665089634620624390 eyJ2IjoxLCJzZXNzaW9uIjoiMTcxYjk2MzM1ZWJmNGUwNiIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f313731623936333335656266346530362f7465726d732f6a6f62732532464bc3b66c6e20313030253235 55 1665089634620624390 eyJ2IjoxLCJzZXNzaW9uIjoiMTcxYjk2MzM1ZWJmNGUwNiIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f31373162393633333565626634653036 55 1665089634620624390 eyJ2IjoxLCJzZXNzaW9uIjoiMTcxYjk2MzM1ZWJmNGUwNiIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
56	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 56 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDAsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuMDE2WiJ9XX0=
57	6d656d626572732f62253246c3bc 57 1050207580742142405 eyJ2IjoxLCJpZCI6ImIvw7wiLCJzZXNzaW9uIjoiMGU5MzE2M2FmZThlYzljNSIsImluc3RhbmNlIjoiMm1scjJpN3BpeCIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
58	63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f30653933313633616665386563396335 58 1050207580742142405 eyJ2IjoxLCJzZXNzaW9uIjoiMGU5MzE2M2FmZThlYzljNSIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
59	6d656d626572732f632031253235 59 2068883555435337861 eyJ2IjoxLCJpZCI6ImMgMSUiLCJzZXNzaW9uIjoiMWNiNjI2YTFkYjVlZDg4NSIsImluc3RhbmNlIjoiajd6a2phcXB3dyIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
60	63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f31636236323661316462356564383835 60 2068883555435337861 eyJ2IjoxLCJzZXNzaW9uIjoiMWNiNjI2YTFkYjVlZDg4NSIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJwcmlvcml0eSI6LTEsInN0YXRlIjoid2FpdGluZyJ9
61	636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 61 1665089634620624390 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJpdHMgaG9zdCBpcyAxMDAlIHJlYWR5IiwidG9rZW4iOjEwNDg2NDAsInRvIjoiYi/DvCIsInNlc3Npb24iOiIwZTkzMTYzYWZlOGVjOWM1In0=
62	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 56 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDAsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuMDE2WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ny41NTdaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGIvw7wgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9XX0=
63	6c6561646572732f6a6f62732532464bc3b66c6e20313030253235 55 1050207580742142405 eyJ2IjoxLCJzZXNzaW9uIjoiMGU5MzE2M2FmZThlYzljNSIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n73657373696f6e732f306539333136336166653865633963352f7465726d732f6a6f62732532464bc3b66c6e20313030253235 63 1050207580742142405 eyJ2IjoxLCJzZXNzaW9uIjoiMGU5MzE2M2FmZThlYzljNSIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f30653933313633616665386563396335 58 1050207580742142405 eyJ2IjoxLCJzZXNzaW9uIjoiMGU5MzE2M2FmZThlYzljNSIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZSwic3RhdGUiOiJvZmZlcmVkIn0=\n73657373696f6e732f313731623936333335656266346530362f7465726d732f6a6f62732532464bc3b66c6e20313030253235 0 0 \n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f31373162393633333565626634653036 55 1665089634620624390 eyJ2IjoxLCJzZXNzaW9uIjoiMTcxYjk2MzM1ZWJmNGUwNiIsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==\n636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 0 0 
64	636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 64 1050207580742142405 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJpdHMgaG9zdCBpcyAxMDAlIHJlYWR5IiwidG9rZW4iOjEwNDg2NDgsInRvIjoiYyAxJSIsInNlc3Npb24iOiIxY2I2MjZhMWRiNWVkODg1In0=
65	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 56 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDAsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuMDE2WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ny41NTdaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGIvw7wgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9LHsidG9rZW4iOjEwNDg2NDgsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuNjIzWiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ny42MzhaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGMgMSUgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9XX0=
67	686973746f72792f6a6f62732532464bc3b66c6e20313030253235 56 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NDAsIm1lbWJlciI6ImEiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuMDE2WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ny41NTdaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGIvw7wgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9LHsidG9rZW4iOjEwNDg2NDgsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuNjIzWiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1Ny42MzhaIiwiY2F1c2UiOiJ0ZW51cmU6IHRyYW5zZmVycmVkIHRvIGMgMSUgYnkgb3BlcmF0aW9uczogaXRzIGhvc3QgaXMgMTAwJSByZWFkeSJ9LHsidG9rZW4iOjEwNDg2NTEsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuNzE3WiJ9XX0=
66	6c6561646572732f6a6f62732532464bc3b66c6e20313030253235 55 2068883555435337861 eyJ2IjoxLCJzZXNzaW9uIjoiMWNiNjI2YTFkYjVlZDg4NSIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n73657373696f6e732f316362363236613164623565643838352f7465726d732f6a6f62732532464bc3b66c6e20313030253235 66 2068883555435337861 eyJ2IjoxLCJzZXNzaW9uIjoiMWNiNjI2YTFkYjVlZDg4NSIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZX0=\n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f31636236323661316462356564383835 60 2068883555435337861 eyJ2IjoxLCJzZXNzaW9uIjoiMWNiNjI2YTFkYjVlZDg4NSIsIm1lbWJlciI6ImMgMSUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ0cmFuc2ZlciI6dHJ1ZSwicHJpb3JpdHkiOi0xLCJzdGF0ZSI6Im9mZmVyZWQifQ==\n73657373696f6e732f306539333136336166653865633963352f7465726d732f6a6f62732532464bc3b66c6e20313030253235 0 0 \n63616e646964617465732f6a6f62732532464bc3b66c6e203130302532352f30653933313633616665386563396335 58 1050207580742142405 eyJ2IjoxLCJzZXNzaW9uIjoiMGU5MzE2M2FmZThlYzljNSIsIm1lbWJlciI6ImIvw7wiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==\n636f6e74726f6c2f7472616e73666572732f6a6f62732532464bc3b66c6e20313030253235 0 0 
68	6d656d626572732f70 68 301003449831432081 eyJ2IjoxLCJpZCI6InAiLCJzZXNzaW9uIjoiMDQyZDYxMGFmNzVlOWY5MSIsImluc3RhbmNlIjoib3hub3F6aG8zNyIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
69	6c6561646572732f706175736564 69 301003449831432081 eyJ2IjoxLCJzZXNzaW9uIjoiMDQyZDYxMGFmNzVlOWY5MSIsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303432643631306166373565396639312f7465726d732f706175736564 69 301003449831432081 eyJ2IjoxLCJzZXNzaW9uIjoiMDQyZDYxMGFmNzVlOWY5MSIsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7061757365642f30343264363130616637356539663931 69 301003449831432081 eyJ2IjoxLCJzZXNzaW9uIjoiMDQyZDYxMGFmNzVlOWY5MSIsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
71	686973746f72792f706175736564 71 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NTQsIm1lbWJlciI6InAiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTcuOTgyWiJ9XX0=
70	636f6e74726f6c2f656c656374696f6e732f706175736564 70 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJ1bnRpbCBNb25kYXk6IMK9IG9mIHRoZSBkaXNrcyJ9
72	6d656d626572732f64 72 688974355032214068 eyJ2IjoxLCJpZCI6ImQiLCJzZXNzaW9uIjoiMDk4ZmJhODY4YjBjOGEzNCIsImluc3RhbmNlIjoicXNnZmV6aHEyeCIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
73	6c6561646572732f647261696e6564 73 688974355032214068 eyJ2IjoxLCJzZXNzaW9uIjoiMDk4ZmJhODY4YjBjOGEzNCIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f303938666261383638623063386133342f7465726d732f647261696e6564 73 688974355032214068 eyJ2IjoxLCJzZXNzaW9uIjoiMDk4ZmJhODY4YjBjOGEzNCIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f647261696e65642f30393866626138363862306338613334 73 688974355032214068 eyJ2IjoxLCJzZXNzaW9uIjoiMDk4ZmJhODY4YjBjOGEzNCIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
74	686973746f72792f647261696e6564 74 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NTgsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTguMjQ0WiJ9XX0=
75	6d656d626572732f65 75 1703074252550602553 eyJ2IjoxLCJpZCI6ImUiLCJzZXNzaW9uIjoiMTdhMjg5MDI2OTY0N2YzOSIsImluc3RhbmNlIjoiMmF1aGp0ZWN6YiIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
76	63616e646964617465732f647261696e65642f31376132383930323639363437663339 76 1703074252550602553 eyJ2IjoxLCJzZXNzaW9uIjoiMTdhMjg5MDI2OTY0N2YzOSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
77	636f6e74726f6c2f6d656d626572732f64 77 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJuZXcga2VybmVsIn0=
78	686973746f72792f647261696e6564 74 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NTgsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTguMjQ0WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1OC41NDVaIiwiY2F1c2UiOiJ0ZW51cmU6IG1lbWJlciBkcmFpbmVkIGJ5IG9wZXJhdGlvbnM6IG5ldyBrZXJuZWwifV19
79	6c6561646572732f647261696e6564 73 1703074252550602553 eyJ2IjoxLCJzZXNzaW9uIjoiMTdhMjg5MDI2OTY0N2YzOSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f313761323839303236393634376633392f7465726d732f647261696e6564 79 1703074252550602553 eyJ2IjoxLCJzZXNzaW9uIjoiMTdhMjg5MDI2OTY0N2YzOSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f647261696e65642f31376132383930323639363437663339 76 1703074252550602553 eyJ2IjoxLCJzZXNzaW9uIjoiMTdhMjg5MDI2OTY0N2YzOSIsIm1lbWJlciI6ImUiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6Im9mZmVyZWQifQ==\n73657373696f6e732f303938666261383638623063386133342f7465726d732f647261696e6564 0 0 \n63616e646964617465732f647261696e65642f30393866626138363862306338613334 73 688974355032214068 eyJ2IjoxLCJzZXNzaW9uIjoiMDk4ZmJhODY4YjBjOGEzNCIsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImRyYWluaW5nIn0=
80	686973746f72792f647261696e6564 74 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NTgsIm1lbWJlciI6ImQiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTguMjQ0WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1OC41NDVaIiwiY2F1c2UiOiJ0ZW51cmU6IG1lbWJlciBkcmFpbmVkIGJ5IG9wZXJhdGlvbnM6IG5ldyBrZXJuZWwifSx7InRva2VuIjoxMDQ4NjY0LCJtZW1iZXIiOiJlIiwiZW5kcG9pbnQiOiIxMC4wLjAuMTo4MCIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ0OjU4LjY0MloifV19
81	6d656d626572732f76 81 1855516928431470118 eyJ2IjoxLCJpZCI6InYiLCJzZXNzaW9uIjoiMTljMDFlZDBjMWUxYjYyNiIsImluc3RhbmNlIjoiNXV2cHlsdnFsciIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
82	6c6561646572732f6465706f736564 82 1855516928431470118 eyJ2IjoxLCJzZXNzaW9uIjoiMTljMDFlZDBjMWUxYjYyNiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f313963303165643063316531623632362f7465726d732f6465706f736564 82 1855516928431470118 eyJ2IjoxLCJzZXNzaW9uIjoiMTljMDFlZDBjMWUxYjYyNiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6465706f7365642f31396330316564306331653162363236 82 1855516928431470118 eyJ2IjoxLCJzZXNzaW9uIjoiMTljMDFlZDBjMWUxYjYyNiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
83	686973746f72792f6465706f736564 83 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2NjcsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTguOTQ1WiJ9XX0=
84	6d656d626572732f77 84 40784528663291020 eyJ2IjoxLCJpZCI6InciLCJzZXNzaW9uIjoiMDA5MGU1NTAwZjRlYTQ4YyIsImluc3RhbmNlIjoic3VlM3FtenpxdSIsImVuZHBvaW50IjoiMTAuMC4wLjE6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
85	63616e646964617465732f6465706f7365642f30303930653535303066346561343863 85 40784528663291020 eyJ2IjoxLCJzZXNzaW9uIjoiMDA5MGU1NTAwZjRlYTQ4YyIsIm1lbWJlciI6InciLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
86	6c6561646572732f6465706f736564 82 0 eyJ2IjoxLCJzZXNzaW9uIjoiMTljMDFlZDBjMWUxYjYyNiIsIm1lbWJlciI6InYiLCJlbmRwb2ludCI6IjEwLjAuMC4xOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJ2YWNhbmN5Ijp7InRva2VuIjoxMDQ4NjY3LCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJoYW5ncyJ9fQ==
87	636c7573746572732f666c656574253246c3bc2035302532352f6d656d626572732f6e2032 87 1100200822950106433 eyJ2IjoxLCJpZCI6Im4gMiIsInNlc3Npb24iOiIwZjQ0YjJkMWMxODg5NTQxIiwiaW5zdGFuY2UiOiJqb2t1N2Z1bHJhIiwiZW5kcG9pbnQiOiIxMC4wLjAuMjo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImZiZTNkY2FkNDRlYjIxYzcgcGlkOls0MDI2NTMxODM2XSAyOTcxMyAzMTQzOTcifQ==
88	636c7573746572732f666c656574253246c3bc2035302532352f6e6f6465732f6e2032 88 1100200822950106433 eyJ2IjoxLCJpZCI6Im4gMiIsImluY2FybmF0aW9uIjoiSElKVUlPS1pLRiIsImVuZHBvaW50IjoiMTAuMC4wLjI6ODAiLCJ2ZXJzaW9uIjoiMS4yIiwidGFncyI6eyJ6b25lIjoiYi/DvCJ9LCJzdGFydGVkIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS4zNjk2MzA4NDhaIiwidGljayI6MzYwMDAwMDAwMDAwMH0=
89	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f6c6f61642f6e2032 89 1100200822950106433 AP8=
90	636c7573746572732f666c656574253246c3bc2035302532352f6d656d626572732f6e25324631 90 3718911817589591283 eyJ2IjoxLCJpZCI6Im4vMSIsInNlc3Npb24iOiIzMzljM2E5ODJlNmUwY2YzIiwiaW5zdGFuY2UiOiJqY3hsM3h0NmpoIiwiZW5kcG9pbnQiOiIxMC4wLjAuMjo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImZiZTNkY2FkNDRlYjIxYzcgcGlkOls0MDI2NTMxODM2XSAyOTcxMyAzMTQzOTcifQ==
91	636c7573746572732f666c656574253246c3bc2035302532352f6e6f6465732f6e25324631 91 3718911817589591283 eyJ2IjoxLCJpZCI6Im4vMSIsImluY2FybmF0aW9uIjoiTVMyUVo2S1FTWiIsImVuZHBvaW50IjoiMTAuMC4wLjI6ODAiLCJ2ZXJzaW9uIjoiMS4yIiwidGFncyI6eyJ6b25lIjoiYi/DvCJ9LCJzdGFydGVkIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS40Njg1MDk1MjlaIiwidGljayI6MzYwMDAwMDAwMDAwMH0=
92	6d656d626572732f666c656574253246c3bc2035302532352532466e25324631 92 3718911817589591284 eyJ2IjoxLCJpZCI6ImZsZWV0L8O8IDUwJS9uLzEiLCJzZXNzaW9uIjoiMzM5YzNhOTgyZTZlMGNmNCIsImluc3RhbmNlIjoibGxoMjVtM2V5cyIsImVuZHBvaW50IjoiMTAuMC4wLjI6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
93	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f6c6f61642f6e25324631 93 3718911817589591283 MC4z
94	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f73686172647325324631203130302532352f6e25324631 94 3718911817589591283 w7w=
95	6c6561646572732f666c656574253246c3bc203530253235 95 3718911817589591284 eyJ2IjoxLCJzZXNzaW9uIjoiMzM5YzNhOTgyZTZlMGNmNCIsIm1lbWJlciI6ImZsZWV0L8O8IDUwJS9uLzEiLCJlbmRwb2ludCI6IjEwLjAuMC4yOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f333339633361393832653665306366342f7465726d732f666c656574253246c3bc203530253235 95 3718911817589591284 eyJ2IjoxLCJzZXNzaW9uIjoiMzM5YzNhOTgyZTZlMGNmNCIsIm1lbWJlciI6ImZsZWV0L8O8IDUwJS9uLzEiLCJlbmRwb2ludCI6IjEwLjAuMC4yOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f666c656574253246c3bc2035302532352f33333963336139383265366530636634 95 3718911817589591284 eyJ2IjoxLCJzZXNzaW9uIjoiMzM5YzNhOTgyZTZlMGNmNCIsIm1lbWJlciI6ImZsZWV0L8O8IDUwJS9uLzEiLCJlbmRwb2ludCI6IjEwLjAuMC4yOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
96	636c7573746572732f666c656574253246c3bc2035302532352f73746174652f656d7074792f6e25324631 96 3718911817589591283 
97	6d656d626572732f6c 97 2068176764573954765 eyJ2IjoxLCJpZCI6ImwiLCJzZXNzaW9uIjoiMWNiM2EzY2Y0OTI1YjJjZCIsImluc3RhbmNlIjoiNG9iZ25veWp3ayIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImZiZTNkY2FkNDRlYjIxYzcgcGlkOls0MDI2NTMxODM2XSAyOTcxMyAzMTQzOTcifQ==
98	6c6561646572732f616e6e6f756e636564 98 2068176764573954765 eyJ2IjoxLCJzZXNzaW9uIjoiMWNiM2EzY2Y0OTI1YjJjZCIsIm1lbWJlciI6ImwiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f316362336133636634393235623263642f7465726d732f616e6e6f756e636564 98 2068176764573954765 eyJ2IjoxLCJzZXNzaW9uIjoiMWNiM2EzY2Y0OTI1YjJjZCIsIm1lbWJlciI6ImwiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f616e6e6f756e6365642f31636233613363663439323562326364 98 2068176764573954765 eyJ2IjoxLCJzZXNzaW9uIjoiMWNiM2EzY2Y0OTI1YjJjZCIsIm1lbWJlciI6ImwiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
99	616e6e6f756e63652f616e6e6f756e636564 99 2068176764573954765 eyJ2IjoxLCJtZW1iZXIiOiJsIiwidG9rZW4iOjEwNDg2ODMsImRhdGEiOiJjMmhoY21Sek9nRC8ifQ==
100	646174612f6a6f62732f3120c3bc25 100 0 ZG9uZQ==
101	646174612f6f6e63652d6a6f62732f7265706f72742f73706563 101 0 eyJ2IjoxLCJzY2hlZHVsZSI6IjAgMCAxLTkgKiAqIiwiem9uZSI6IlVUQyIsImhvc3QiOiJyMSIsInNpbmNlIjoiMjAyNi0wMy0wMVQwMDowMTowMFoifQ==
102	6d656d626572732f7231 102 4440412637331546249 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjNkOWY4M2M0NzA0ZDYwODkiLCJpbnN0YW5jZSI6ImhpaXVvNzY1YjUiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
103	6c6561646572732f7265706f7274 103 4440412637331546249 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4OSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336439663833633437303464363038392f7465726d732f7265706f7274 103 4440412637331546249 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4OSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33643966383363343730346436303839 103 4440412637331546249 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4OSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
104	646174612f6f6e63652f7265706f72742f323032362d30332d30315430303a30303a30305a 104 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4Njg4LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
105	646174612f6f6e63652f7265706f72742f323032362d30332d30315430303a30303a30305a 104 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4Njg4LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJyMSIsInRyaWVzIjoxfQ==
106	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f336439663833633437303464363038392f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33643966383363343730346436303839 0 0 
107	686973746f72792f7265706f7274 107 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2ODgsIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTkuNzA1WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS43MTZaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn1dfQ==
108	6d656d626572732f7231 0 0 
109	6d656d626572732f7231 109 4440412637331546250 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjNkOWY4M2M0NzA0ZDYwOGEiLCJpbnN0YW5jZSI6ImN5NDd4cXhjcmMiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
110	6c6561646572732f7265706f7274 110 4440412637331546250 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336439663833633437303464363038612f7465726d732f7265706f7274 110 4440412637331546250 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33643966383363343730346436303861 110 4440412637331546250 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YSIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
111	646174612f6f6e63652f7265706f72742f323032362d30332d30335430303a30303a30305a 111 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4Njk1LCJiZWdhbiI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
112	646174612f6f6e63652f7265706f72742f323032362d30332d30335430303a30303a30305a 111 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InIxIiwidG9rZW4iOjEwNDg2OTUsImJlZ2FuIjoiMjAyNi0wMy0wM1QwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDNUMDA6MDE6MDBaIiwiZXJyb3IiOiJleGl0IGNvZGUgMzciLCJob3N0IjoicjEiLCJleGl0IjozNywidHJpZXMiOjF9\n646174612f6f6e63652d6a6f62732f7265706f72742f6f75747075742f323032362d30332d30335430303a30303a30305a 112 0 bm8gcm9vbTogwr0gaXMgG1sxbW1pc3NpbmcK
113	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f336439663833633437303464363038612f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33643966383363343730346436303861 0 0 
114	686973746f72792f7265706f7274 107 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2ODgsIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTkuNzA1WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS43MTZaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODY5NSwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS43NTdaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU5Ljc2OFoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In1dfQ==
115	6d656d626572732f7231 0 0 
116	646174612f6f6e63652d6a6f62732f7265706f72742f73706563 101 0 eyJ2IjoxLCJzY2hlZHVsZSI6IjAgOSAqICogKiIsInpvbmUiOiJBc2lhL1Rva3lvIiwiaG9zdCI6InIxIiwic2luY2UiOiIyMDI2LTAzLTA0VDAwOjAxOjAwWiIsIm1pc3NlZCI6WyIyMDI2LTAzLTAyVDAwOjAwOjAwWiJdfQ==
117	6d656d626572732f7231 117 4440412637331546251 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjNkOWY4M2M0NzA0ZDYwOGIiLCJpbnN0YW5jZSI6IjZna2hjbXFoZHciLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
140	646174612f6f6e63652d6775617264 140 0 eyJsaWZlIjoiRlBFN0xFSVpUTyJ9\n646174612f6f6e63652d7265706c696361732f7363686564756c6572 140 4440412637331546254 eyJ2IjoxLCJob3N0Ijoic2NoZWR1bGVyIiwibWVtYmVyIjoic2NoZWR1bGVyIn0=\n646174612f6f6e63652d7265706c696361732d6a6f62732f7363686564756c6572 140 4440412637331546254 eyJ2IjoxLCJob3N0Ijoic2NoZWR1bGVyIiwibWVtYmVyIjoic2NoZWR1bGVyIiwiam9icyI6IkRydENuNmh0QUFBQSJ9
118	6c6561646572732f7265706f7274 118 4440412637331546251 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YiIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336439663833633437303464363038622f7465726d732f7265706f7274 118 4440412637331546251 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YiIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33643966383363343730346436303862 118 4440412637331546251 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YiIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
119	646174612f6f6e63652f7265706f72742f323032362d30332d30345430303a30303a30305a 119 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4NzAzLCJiZWdhbiI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjEsImxpbWl0IjoxfSAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
120	646174612f6f6e63652f7265706f72742f323032362d30332d30345430303a30303a30305a 119 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InIxIiwidG9rZW4iOjEwNDg3MDMsImJlZ2FuIjoiMjAyNi0wMy0wNFQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDRUMDA6MDE6MDBaIiwiZXJyb3IiOiJvbmNlOiB0aGUgcnVuIGhhcyByZWFjaGVkIGl0cyB0aW1lIGxpbWl0IG9mIDFtcyIsImhvc3QiOiJyMSIsInRpbWVvdXQiOnRydWUsInRyaWVzIjoxfQ==
121	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f336439663833633437303464363038622f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33643966383363343730346436303862 0 0 
122	686973746f72792f7265706f7274 107 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2ODgsIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTkuNzA1WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS43MTZaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODY5NSwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS43NTdaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU5Ljc2OFoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In0seyJ0b2tlbiI6MTA0ODcwMywibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS45MzNaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU5Ljk2NFoiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biBoYXMgcmVhY2hlZCBpdHMgdGltZSBsaW1pdCBvZiAxbXMifV19
123	6d656d626572732f7231 0 0 
124	646174612f6f6e63652d6a6f62732f6c69737465642f73706563 124 0 eyJ2IjoxLCJob3N0IjoicjEiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwidGltZXMiOlsiMjAyNi0wMy0wMVQwMDowMDowMFoiLCIyMDI2LTAzLTAyVDAwOjAwOjAwWiJdfQ==
125	6d656d626572732f7231 125 4440412637331546252 eyJ2IjoxLCJpZCI6InIxIiwic2Vzc2lvbiI6IjNkOWY4M2M0NzA0ZDYwOGMiLCJpbnN0YW5jZSI6ImZ6cTNkbWVkZ3EiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
126	6c6561646572732f6c6973746564 126 4440412637331546252 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YyIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336439663833633437303464363038632f7465726d732f6c6973746564 126 4440412637331546252 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YyIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6c69737465642f33643966383363343730346436303863 126 4440412637331546252 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4YyIsIm1lbWJlciI6InIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
127	646174612f6f6e63652f6c69737465642f323032362d30332d30315430303a30303a30305a 127 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4NzExLCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InIxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
128	646174612f6f6e63652f6c69737465642f323032362d30332d30315430303a30303a30305a 127 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMSIsInRva2VuIjoxMDQ4NzExLCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTAxVDAwOjAxOjAwWiIsImhvc3QiOiJyMSIsInRyaWVzIjoxfQ==
129	6c6561646572732f6c6973746564 0 0 \n73657373696f6e732f336439663833633437303464363038632f7465726d732f6c6973746564 0 0 \n63616e646964617465732f6c69737465642f33643966383363343730346436303863 0 0 
130	686973746f72792f6c6973746564 130 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3MTEsIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDU6MDAuMDY2WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NTowMC4wOFoiLCJjYXVzZSI6InRlbnVyZTogcmVzaWduZWQifV19
131	6d656d626572732f7231 0 0 
132	6d656d626572732f7232 132 4440412637331546253 eyJ2IjoxLCJpZCI6InIyIiwic2Vzc2lvbiI6IjNkOWY4M2M0NzA0ZDYwOGQiLCJpbnN0YW5jZSI6IjY2bHVkcmEzdTciLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
133	6c6561646572732f7265706f7274 133 4440412637331546253 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4ZCIsIm1lbWJlciI6InIyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336439663833633437303464363038642f7465726d732f7265706f7274 133 4440412637331546253 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4ZCIsIm1lbWJlciI6InIyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265706f72742f33643966383363343730346436303864 133 4440412637331546253 eyJ2IjoxLCJzZXNzaW9uIjoiM2Q5ZjgzYzQ3MDRkNjA4ZCIsIm1lbWJlciI6InIyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
134	646174612f6f6e63652d6a6f62732f7265706f72742f68616e642f323032362d30332d30345430313a30303a30305a 134 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJyMiIsInRva2VuIjoxMDQ4NzE4LCJiZWdhbiI6IjIwMjYtMDMtMDRUMDE6MDA6MDBaIiwiaG9zdCI6InIyIiwiaGFuZCI6dHJ1ZSwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAg
135	646174612f6f6e63652d6a6f62732f7265706f72742f68616e642f323032362d30332d30345430313a30303a30305a 134 0 eyJ2IjoxLCJzdGF0ZSI6ImRvbmUiLCJtZW1iZXIiOiJyMiIsInRva2VuIjoxMDQ4NzE4LCJiZWdhbiI6IjIwMjYtMDMtMDRUMDE6MDA6MDBaIiwiZW5kZWQiOiIyMDI2LTAzLTA0VDAxOjAwOjAwWiIsImhvc3QiOiJyMiIsImhhbmQiOnRydWUsInRyaWVzIjoxfQ==
136	6c6561646572732f7265706f7274 0 0 \n73657373696f6e732f336439663833633437303464363038642f7465726d732f7265706f7274 0 0 \n63616e646964617465732f7265706f72742f33643966383363343730346436303864 0 0 
137	6d656d626572732f7232 0 0 
138	686973746f72792f7265706f7274 107 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg2ODgsIm1lbWJlciI6InIxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDQ6NTkuNzA1WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS43MTZaIiwiY2F1c2UiOiJ0ZW51cmU6IHJlc2lnbmVkIn0seyJ0b2tlbiI6MTA0ODY5NSwibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS43NTdaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU5Ljc2OFoiLCJjYXVzZSI6ImZhaWxlZDogZXhpdCBjb2RlIDM3In0seyJ0b2tlbiI6MTA0ODcwMywibWVtYmVyIjoicjEiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NDo1OS45MzNaIiwidG8iOiIyMDI2LTEyLTI4VDEwOjQ0OjU5Ljk2NFoiLCJjYXVzZSI6ImZhaWxlZDogb25jZTogdGhlIHJ1biBoYXMgcmVhY2hlZCBpdHMgdGltZSBsaW1pdCBvZiAxbXMifSx7InRva2VuIjoxMDQ4NzE4LCJtZW1iZXIiOiJyMiIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ1OjAwLjExMloiLCJ0byI6IjIwMjYtMTItMjhUMTA6NDU6MDAuMTIyWiIsImNhdXNlIjoidGVudXJlOiByZXNpZ25lZCJ9XX0=
139	6d656d626572732f7363686564756c6572 139 4440412637331546254 eyJ2IjoxLCJpZCI6InNjaGVkdWxlciIsInNlc3Npb24iOiIzZDlmODNjNDcwNGQ2MDhlIiwiaW5zdGFuY2UiOiJobnI3cmd5aWhtIiwidHRsIjozNjAwMDAwMDAwMDAwLCJwcm9jZXNzIjoiZmJlM2RjYWQ0NGViMjFjNyBwaWQ6WzQwMjY1MzE4MzZdIDI5NzEzIDMxNDM5NyJ9
141	646174612f6f6e63652d6a6f62732f7461736b2f73706563 141 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBkYWlseSIsInpvbmUiOiJVVEMiLCJob3N0Ijoic2NoZWR1bGVyIiwic2luY2UiOiIyMDI2LTAzLTAxVDAxOjAwOjAwWiJ9
142	6d656d626572732f7265706c696361 142 946213203378334408 eyJ2IjoxLCJpZCI6InJlcGxpY2EiLCJzZXNzaW9uIjoiMGQyMTlmZTUyZDI2NmFjOCIsImluc3RhbmNlIjoidjZlbzNsbWVqbyIsInR0bCI6MzYwMDAwMDAwMDAwMCwicHJvY2VzcyI6ImZiZTNkY2FkNDRlYjIxYzcgcGlkOls0MDI2NTMxODM2XSAyOTcxMyAzMTQzOTcifQ==
143	646174612f6f6e63652d6775617264 140 0 eyJsaWZlIjoiRlBFN0xFSVpUTyJ9\n646174612f6f6e63652d7265706c696361732f7265706c696361 143 946213203378334408 eyJ2IjoxLCJob3N0IjoicmVwbGljYSIsIm1lbWJlciI6InJlcGxpY2EifQ==\n646174612f6f6e63652d7265706c696361732d6a6f62732f7265706c696361 143 946213203378334408 eyJ2IjoxLCJob3N0IjoicmVwbGljYSIsIm1lbWJlciI6InJlcGxpY2EiLCJzY29wZSI6InNob3AiLCJqb2JzIjoiZjBFbDd6MDlyd1crajMzb2lXbC9EY0tuIn0=\n646174612f6f6e63652d6a6f62732f73686f702532466578706f72742f736f75726365 143 0 eyJ2IjoxLCJzY29wZSI6InNob3AiLCJmaWxlIjoiL2V0Yy9jcm9uLmQvc2hvcCIsImxpbmUiOjEsImNvbW1hbmQiOiJleHBvcnQgLS10byDDvCIsImlkIjoiaWQtZXhwb3J0IiwiZGlnZXN0IjoiZGlnZXN0LWV4cG9ydCJ9\n646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f736f75726365 143 0 eyJ2IjoxLCJzY29wZSI6InNob3AiLCJmaWxlIjoiL2V0Yy9jcm9uLmQvc2hvcCIsImxpbmUiOjIsImNvbW1hbmQiOiJyZW1vdmVkIC0tdG8gw7wiLCJpZCI6ImlkLXJlbW92ZWQiLCJkaWdlc3QiOiJkaWdlc3QtcmVtb3ZlZCJ9
144	646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f73706563 144 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBkYWlseSIsInpvbmUiOiJVVEMiLCJob3N0IjoicmVwbGljYSIsInNpbmNlIjoiMjAyNi0wMy0wMVQwMTowMDowMFoifQ==
145	646174612f6f6e63652d6775617264 140 0 eyJsaWZlIjoiRlBFN0xFSVpUTyJ9\n646174612f6f6e63652d7265706c696361732d6a6f62732f7265706c696361 143 946213203378334408 eyJ2IjoxLCJob3N0IjoicmVwbGljYSIsIm1lbWJlciI6InJlcGxpY2EiLCJzY29wZSI6InNob3AiLCJqb2JzIjoiajMzb2lXbC9EY0tuIn0=\n646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f736f75726365 143 0 eyJ2IjoxLCJzY29wZSI6InNob3AiLCJmaWxlIjoiL2V0Yy9jcm9uLmQvc2hvcCIsImxpbmUiOjIsImNvbW1hbmQiOiJyZW1vdmVkIC0tdG8gw7wiLCJpZCI6ImlkLXJlbW92ZWQiLCJkaWdlc3QiOiJkaWdlc3QtcmVtb3ZlZCIsInJldGlyZWQiOiIyMDI2LTAzLTAxVDAxOjAwOjAwWiIsInNjaGVkdWxlIjoiQGRhaWx5Iiwiem9uZSI6IlVUQyJ9\n646174612f6f6e63652d6a6f62732f73686f7025324672656d6f7665642f73706563 0 0 
146	646174612f6f6e63652d6a6f62732f73686f702532466578706f72742f73706563 146 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBkYWlseSIsInpvbmUiOiJVVEMiLCJob3N0IjoicmVwbGljYSIsInNpbmNlIjoiMjAyNi0wMy0wMVQwMTowMDowMFoifQ==
147	646174612f6f6e63652d6a6f62732f676976656e2d75702f73706563 147 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoidTEiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=
148	6d656d626572732f7531 148 4519743087109142942 eyJ2IjoxLCJpZCI6InUxIiwic2Vzc2lvbiI6IjNlYjk1YTY0MWYyYWY5OWUiLCJpbnN0YW5jZSI6IjN3c3Jhbmx1eDQiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
149	6c6561646572732f676976656e2d7570 149 4519743087109142942 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjk5ZSIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336562393561363431663261663939652f7465726d732f676976656e2d7570 149 4519743087109142942 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjk5ZSIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f676976656e2d75702f33656239356136343166326166393965 149 4519743087109142942 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjk5ZSIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
150	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 150 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJ1MSIsInRva2VuIjoxMDQ4NzM0LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InUxIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICA=
151	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 150 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InUxIiwidG9rZW4iOjEwNDg3MzQsImJlZ2FuIjoiMjAyNi0wMy0wMVQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgbWlycm9yIGlzIMK9IHJlYWR5IiwiaG9zdCI6InUxIiwidHJpZXMiOjEsIm5vdGUiOiIxMDAlIG9mIG5vdGhpbmciLCJyZXRyeSI6IjIwMjYtMDMtMDFUMDA6MDE6MDAuMDAxWiJ9
152	6c6561646572732f676976656e2d7570 0 0 \n73657373696f6e732f336562393561363431663261663939652f7465726d732f676976656e2d7570 0 0 \n63616e646964617465732f676976656e2d75702f33656239356136343166326166393965 0 0 
153	686973746f72792f676976656e2d7570 153 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3MzQsIm1lbWJlciI6InUxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDU6MDAuNDk3WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NTowMC41MTZaIiwiY2F1c2UiOiJmYWlsZWQ6IHRoZSBtaXJyb3IgaXMgwr0gcmVhZHkifV19
154	6d656d626572732f7531 0 0 
155	6d656d626572732f7531 155 4519743087109142943 eyJ2IjoxLCJpZCI6InUxIiwic2Vzc2lvbiI6IjNlYjk1YTY0MWYyYWY5OWYiLCJpbnN0YW5jZSI6InFkdXJrbGt3MzUiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
156	6c6561646572732f676976656e2d7570 156 4519743087109142943 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjk5ZiIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336562393561363431663261663939662f7465726d732f676976656e2d7570 156 4519743087109142943 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjk5ZiIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f676976656e2d75702f33656239356136343166326166393966 156 4519743087109142943 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjk5ZiIsIm1lbWJlciI6InUxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
157	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 150 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJ1MSIsInRva2VuIjoxMDQ4NzQxLCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InUxIiwidHJpZXMiOjJ9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICA=
158	646174612f6f6e63652f676976656e2d75702f323032362d30332d30315430303a30303a30305a 150 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InUxIiwidG9rZW4iOjEwNDg3NDEsImJlZ2FuIjoiMjAyNi0wMy0wMVQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgbWlycm9yIGlzIMK9IHJlYWR5IiwiaG9zdCI6InUxIiwidHJpZXMiOjIsIm5vdGUiOiIxMDAlIG9mIG5vdGhpbmciLCJjbG9zZXIiOjEwNDg3NDF9
159	6c6561646572732f676976656e2d7570 0 0 \n73657373696f6e732f336562393561363431663261663939662f7465726d732f676976656e2d7570 0 0 \n63616e646964617465732f676976656e2d75702f33656239356136343166326166393966 0 0 
160	6d656d626572732f7531 0 0 
161	686973746f72792f676976656e2d7570 153 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3MzQsIm1lbWJlciI6InUxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDU6MDAuNDk3WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NTowMC41MTZaIiwiY2F1c2UiOiJmYWlsZWQ6IHRoZSBtaXJyb3IgaXMgwr0gcmVhZHkifSx7InRva2VuIjoxMDQ4NzQxLCJtZW1iZXIiOiJ1MSIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ1OjAwLjY0M1oiLCJ0byI6IjIwMjYtMTItMjhUMTA6NDU6MDAuNjU1WiIsImNhdXNlIjoiZmFpbGVkOiB0aGUgbWlycm9yIGlzIMK9IHJlYWR5In1dfQ==
162	646174612f6f6e63652d6a6f62732f7265747279696e672f73706563 162 0 eyJ2IjoxLCJzY2hlZHVsZSI6IkBldmVyeSAxZCIsInpvbmUiOiJVVEMiLCJob3N0IjoidTIiLCJzaW5jZSI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIn0=
163	6d656d626572732f7532 163 4519743087109142944 eyJ2IjoxLCJpZCI6InUyIiwic2Vzc2lvbiI6IjNlYjk1YTY0MWYyYWY5YTAiLCJpbnN0YW5jZSI6ImFzM3R2ZjVxZ2QiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
164	6c6561646572732f7265747279696e67 164 4519743087109142944 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjlhMCIsIm1lbWJlciI6InUyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f336562393561363431663261663961302f7465726d732f7265747279696e67 164 4519743087109142944 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjlhMCIsIm1lbWJlciI6InUyIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f7265747279696e672f33656239356136343166326166396130 164 4519743087109142944 eyJ2IjoxLCJzZXNzaW9uIjoiM2ViOTVhNjQxZjJhZjlhMCIsIm1lbWJlciI6InUyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
165	646174612f6f6e63652f7265747279696e672f323032362d30332d30315430303a30303a30305a 165 0 eyJ2IjoxLCJzdGF0ZSI6InJ1bm5pbmciLCJtZW1iZXIiOiJ1MiIsInRva2VuIjoxMDQ4NzQ5LCJiZWdhbiI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiaG9zdCI6InUyIiwidHJpZXMiOjF9ICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICA=
166	646174612f6f6e63652f7265747279696e672f323032362d30332d30315430303a30303a30305a 165 0 eyJ2IjoxLCJzdGF0ZSI6ImZhaWxlZCIsIm1lbWJlciI6InUyIiwidG9rZW4iOjEwNDg3NDksImJlZ2FuIjoiMjAyNi0wMy0wMVQwMDowMTowMFoiLCJlbmRlZCI6IjIwMjYtMDMtMDFUMDA6MDE6MDBaIiwiZXJyb3IiOiJ0aGUgbWlycm9yIGlzIMK9IHJlYWR5IiwiaG9zdCI6InUyIiwidHJpZXMiOjEsIm5vdGUiOiIxMDAlIG9mIG5vdGhpbmciLCJyZXRyeSI6IjIwMjYtMDMtMDFUMDE6MDE6MDBaIn0=
167	6c6561646572732f7265747279696e67 0 0 \n73657373696f6e732f336562393561363431663261663961302f7465726d732f7265747279696e67 0 0 \n63616e646964617465732f7265747279696e672f33656239356136343166326166396130 0 0 
168	6d656d626572732f7532 0 0 
169	686973746f72792f7265747279696e67 169 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3NDksIm1lbWJlciI6InUyIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDU6MDAuNzQ3WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NTowMC43NjFaIiwiY2F1c2UiOiJmYWlsZWQ6IHRoZSBtaXJyb3IgaXMgwr0gcmVhZHkifV19
170	636f6e74726f6c2f656c656374696f6e732f7265747279696e67 170 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJhIGJyb2tlbiBtaXJyb3IifQ==
171	6d656d626572732f7065657231 171 1999677312129420171 eyJ2IjoxLCJpZCI6InBlZXIxIiwic2Vzc2lvbiI6IjFiYzA0N2ViYWVlMWNiOGIiLCJpbnN0YW5jZSI6Im51bTRtb3Rnc3AiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
172	70656572732f31626330343765626165653163623862 172 1999677312129420171 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMSIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NjA3NjEiLCJob3N0IjoiZmJlM2RjYWQ0NGViMjFjNyIsImtleSI6IkJBMjMyQldaR1RQRVhyNTljbDNRZGNIbjUwNkN3N25MbGZWSEx3eUtTb2MycndYUk90a0tua3F3cm52TXJ4SG5zSnRKM1REZXU5Q2tHZUFFVUxLSWl2Zz0ifQ==
173	6c6561646572732f776974682d7065657273 173 1999677312129420171 eyJ2IjoxLCJzZXNzaW9uIjoiMWJjMDQ3ZWJhZWUxY2I4YiIsIm1lbWJlciI6InBlZXIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f316263303437656261656531636238622f7465726d732f776974682d7065657273 173 1999677312129420171 eyJ2IjoxLCJzZXNzaW9uIjoiMWJjMDQ3ZWJhZWUxY2I4YiIsIm1lbWJlciI6InBlZXIxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f776974682d70656572732f31626330343765626165653163623862 173 1999677312129420171 eyJ2IjoxLCJzZXNzaW9uIjoiMWJjMDQ3ZWJhZWUxY2I4YiIsIm1lbWJlciI6InBlZXIxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
174	686973746f72792f776974682d7065657273 174 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3NTgsIm1lbWJlciI6InBlZXIxIiwiZnJvbSI6IjIwMjYtMTItMjhUMTA6NDU6MDEuMDY0WiJ9XX0=
175	6d656d626572732f7065657232 175 1527409642739973753 eyJ2IjoxLCJpZCI6InBlZXIyIiwic2Vzc2lvbiI6IjE1MzI3MmZhM2UwNWJlNzkiLCJpbnN0YW5jZSI6Im13dWlsbGNqc3AiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9
176	70656572732f31353332373266613365303562653739 176 1527409642739973753 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMiIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NDEyNzAiLCJob3N0IjoiZmJlM2RjYWQ0NGViMjFjNyIsImtleSI6IkJJYmovN3p4M0lmSXhOSW9ubVEvQTlFNzZCSEQ3aFlrQ2xlVDFtTWFaQ0tDREd5T21tV0pNRFp4elVjRzNqRCtVZmVidDNlekgxc0RLaUtoenNnUlZVVT0ifQ==
177	63616e646964617465732f776974682d70656572732f31353332373266613365303562653739 177 1527409642739973753 eyJ2IjoxLCJzZXNzaW9uIjoiMTUzMjcyZmEzZTA1YmU3OSIsIm1lbWJlciI6InBlZXIyIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6IndhaXRpbmcifQ==
178	70656572732f31626330343765626165653163623862 172 1999677312129420171 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMSIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NjA3NjEiLCJob3N0IjoiZmJlM2RjYWQ0NGViMjFjNyIsImtleSI6IkJBMjMyQldaR1RQRVhyNTljbDNRZGNIbjUwNkN3N25MbGZWSEx3eUtTb2MycndYUk90a0tua3F3cm52TXJ4SG5zSnRKM1REZXU5Q2tHZUFFVUxLSWl2Zz0ifQ==\n64657075746965732f316263303437656261656531636238622f33353163356239373730383532303132 178 1999677312129420171 eyJ2IjoxLCJkZXB1dHkiOiJwZWVyMiJ9
179	6d656d626572732f6631 179 2944280759257472570 eyJ2IjoxLCJpZCI6ImYxIiwic2Vzc2lvbiI6IjI4ZGMyZmMwNDY4ZjFlM2EiLCJpbnN0YW5jZSI6Im5xd2VlNW82Y3EiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
180	646174612f2e7368617264732f6661696c696e672f73706563 180 0 eyJ2IjoxLCJjb3VudCI6MSwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f6661696c696e672f706c616e 180 0 eyJ2IjoxfQ==
181	6c6561646572732f6661696c696e672532466d656d626572732532466631 181 2944280759257472570 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYSIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323864633266633034363866316533612f7465726d732f6661696c696e672532466d656d626572732532466631 181 2944280759257472570 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYSIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6661696c696e672532466d656d6265727325324666312f32386463326663303436386631653361 181 2944280759257472570 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYSIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
182	6c6561646572732f6661696c696e67 182 2944280759257472570 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYSIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323864633266633034363866316533612f7465726d732f6661696c696e67 182 2944280759257472570 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYSIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f6661696c696e672f32386463326663303436386631653361 182 2944280759257472570 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYSIsIm1lbWJlciI6ImYxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
183	646174612f2e7368617264732f6661696c696e672f6d2f32386463326663303436386631653361 183 2944280759257472570 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=
184	646174612f2e7368617264732f6661696c696e672f6d2f32386463326663303436386631653361 183 2944280759257472570 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MX0=
185	646174612f2e7368617264732f6661696c696e672f706c616e 180 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6661696c696e672f732f30 185 2944280759257472570 
186	646174612f2e7368617264732f6661696c696e672f686f6d6573 186 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImYxIiwicnVucyI6IkFBRT0ifV19
187	646174612f2e7368617264732f6661696c696e672f6d2f32386463326663303436386631653361 183 2944280759257472570 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MX0=\n646174612f2e7368617264732f6661696c696e672f662f30 187 0 eyJ2IjoxLCJ0b2tlbiI6MTA0ODc3MCwic2V0YmFja3MiOjEsImZhaWx1cmVzIjoxLCJtZW1iZXIiOiJmMSIsInNpbmNlIjoiMjAyNi0xMi0yOFQxMDo0NTowMS43NDg4MzMwNzdaIiwiZXJyb3IiOiJ0aGUgcXVldWUgaXMgMTAwJSBmdWxsIiwibGFzdGVkIjo0NTYzNX0=
188	646174612f2e7368617264732f6661696c696e672f6d2f32386463326663303436386631653361 183 2944280759257472570 eyJ2IjoxLCJpZCI6ImYxIiwid2VpZ2h0IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=\n646174612f2e7368617264732f6661696c696e672f732f30 0 0 
189	6c6561646572732f6661696c696e67 0 0 \n73657373696f6e732f323864633266633034363866316533612f7465726d732f6661696c696e67 0 0 \n63616e646964617465732f6661696c696e672f32386463326663303436386631653361 0 0 
190	646174612f2e7368617264732f6661696c696e672f6d2f32386463326663303436386631653361 0 0 
191	6c6561646572732f6661696c696e672532466d656d626572732532466631 0 0 \n73657373696f6e732f323864633266633034363866316533612f7465726d732f6661696c696e672532466d656d626572732532466631 0 0 \n63616e646964617465732f6661696c696e672532466d656d6265727325324666312f32386463326663303436386631653361 0 0 
192	6d656d626572732f6631 0 0 
193	6d656d626572732f6b31 193 2944280759257472571 eyJ2IjoxLCJpZCI6ImsxIiwic2Vzc2lvbiI6IjI4ZGMyZmMwNDY4ZjFlM2IiLCJpbnN0YW5jZSI6Impndjd6ZHp6bWUiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInByb2Nlc3MiOiJmYmUzZGNhZDQ0ZWIyMWM3IHBpZDpbNDAyNjUzMTgzNl0gMjk3MTMgMzE0Mzk3In0=
194	646174612f2e7368617264732f737475636b2f73706563 194 0 eyJ2IjoxLCJjb3VudCI6MSwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f737475636b2f706c616e 194 0 eyJ2IjoxfQ==
195	6c6561646572732f737475636b2532466d656d626572732532466b31 195 2944280759257472571 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYiIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323864633266633034363866316533622f7465726d732f737475636b2532466d656d626572732532466b31 195 2944280759257472571 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYiIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f737475636b2532466d656d626572732532466b312f32386463326663303436386631653362 195 2944280759257472571 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYiIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
196	6c6561646572732f737475636b 196 2944280759257472571 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYiIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n73657373696f6e732f323864633266633034363866316533622f7465726d732f737475636b 196 2944280759257472571 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYiIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==\n63616e646964617465732f737475636b2f32386463326663303436386631653362 196 2944280759257472571 eyJ2IjoxLCJzZXNzaW9uIjoiMjhkYzJmYzA0NjhmMWUzYiIsIm1lbWJlciI6ImsxIiwidHRsIjozNjAwMDAwMDAwMDAwLCJzdGF0ZSI6ImxlYWRpbmcifQ==
197	646174612f2e7368617264732f737475636b2f6d2f32386463326663303436386631653362 197 2944280759257472571 eyJ2IjoxLCJpZCI6ImsxIiwid2VpZ2h0IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=
198	646174612f2e7368617264732f737475636b2f6d2f32386463326663303436386631653362 197 2944280759257472571 eyJ2IjoxLCJpZCI6ImsxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MX0=
199	646174612f2e7368617264732f737475636b2f706c616e 194 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f737475636b2f732f30 199 2944280759257472571 
200	646174612f2e7368617264732f737475636b2f686f6d6573 200 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImsxIiwicnVucyI6IkFBRT0ifV19
201	646174612f2e7368617264732f737475636b2f6f2f30 201 0 eyJ2IjoxLCJ0b2tlbiI6MTA0ODc4NCwiZGVwb3NlIjp0cnVlfQ==\n646174612f2e7368617264732f737475636b2f706c616e 194 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==
203	646174612f2e7368617264732f737475636b2f6d2f32386463326663303436386631653362 197 2944280759257472571 eyJ2IjoxLCJpZCI6ImsxIiwid2VpZ2h0IjoxLCJsZXZlbCI6MSwic3R1Y2siOnsiMCI6IjIwMjYtMTItMjhUMTA6NDU6MDEuODgxNjY3MzY4WiJ9fQ==
202	70656572732f31353332373266613365303562653739 176 1527409642739973753 eyJ2IjoxLCJtZW1iZXIiOiJwZWVyMiIsImFkZHJlc3MiOiIxMjcuMC4wLjE6NDEyNzAiLCJob3N0IjoiZmJlM2RjYWQ0NGViMjFjNyIsImtleSI6IkJJYmovN3p4M0lmSXhOSW9ubVEvQTlFNzZCSEQ3aFlrQ2xlVDFtTWFaQ0tDREd5T21tV0pNRFp4elVjRzNqRCtVZmVidDNlekgxc0RLaUtoenNnUlZVVT0ifQ==\n64657075746965732f313533323732666133653035626537392f32623730666363366461393561633266 202 1527409642739973753 eyJ2IjoxLCJkZXB1dHkiOiJwZWVyMSJ9
204	6d656d626572732f6725324631 204 4191583370846610382 eyJ2IjoxLCJpZCI6ImcvMSIsInNlc3Npb24iOiIzYTJiN2VkZTI5YmYyM2NlIiwiaW5zdGFuY2UiOiJoZmpvb3lmeWp4IiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=
205	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f73706563 205 0 eyJ2IjoxLCJjb3VudCI6Miwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 205 0 eyJ2IjoxfQ==
206	6c6561646572732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324631 206 4191583370846610382 eyJ2IjoxLCJzZXNzaW9uIjoiM2EyYjdlZGUyOWJmMjNjZSIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f336132623765646532396266323363652f7465726d732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324631 206 4191583370846610382 eyJ2IjoxLCJzZXNzaW9uIjoiM2EyYjdlZGUyOWJmMjNjZSIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6f7264657273253246c3bc20342532352532466d656d6265727325324667253246312f33613262376564653239626632336365 206 4191583370846610382 eyJ2IjoxLCJzZXNzaW9uIjoiM2EyYjdlZGUyOWJmMjNjZSIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
207	6c6561646572732f6f7264657273253246c3bc2034253235 207 4191583370846610382 eyJ2IjoxLCJzZXNzaW9uIjoiM2EyYjdlZGUyOWJmMjNjZSIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f336132623765646532396266323363652f7465726d732f6f7264657273253246c3bc2034253235 207 4191583370846610382 eyJ2IjoxLCJzZXNzaW9uIjoiM2EyYjdlZGUyOWJmMjNjZSIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6f7264657273253246c3bc20342532352f33613262376564653239626632336365 207 4191583370846610382 eyJ2IjoxLCJzZXNzaW9uIjoiM2EyYjdlZGUyOWJmMjNjZSIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
208	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33613262376564653239626632336365 208 4191583370846610382 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxlYXZpbmciOnRydWUsImxldmVsIjoxfQ==
209	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33613262376564653239626632336365 208 4191583370846610382 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxldmVsIjoxfQ==
210	686973746f72792f6f7264657273253246c3bc2034253235 210 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg3OTIsIm1lbWJlciI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJmcm9tIjoiMjAyNi0xMi0yOFQxMDo0NTowMy4xOTNaIn1dfQ==
211	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 205 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f30 211 4191583370846610382 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 211 4191583370846610382 
212	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f686f6d6573 212 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImcvMSIsInJ1bnMiOiJBQUk9In1dfQ==
213	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f73706563 205 0 eyJ2IjoxLCJjb3VudCI6NCwia2V5ZWQiOnRydWUsImVkaXRpb24iOjEwNDg3OTh9\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 205 0 eyJ2IjoxfQ==
214	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33613262376564653239626632336365 208 4191583370846610382 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxldmVsIjoxfQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f30 0 0 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 0 0 
215	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 205 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f30 215 4191583370846610382 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 215 4191583370846610382 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f32 215 4191583370846610382 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f33 215 4191583370846610382 
216	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f686f6d6573 212 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImcvMSIsInJ1bnMiOiJBQVE9In1dfQ==
217	6d656d626572732f6725324632 217 1238893750174595733 eyJ2IjoxLCJpZCI6ImcvMiIsInNlc3Npb24iOiIxMTMxNmY0ZDQ1OWJiYTk1IiwiaW5zdGFuY2UiOiJib2M2eTR3c3ZpIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=
218	6c6561646572732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324632 218 1238893750174595733 eyJ2IjoxLCJzZXNzaW9uIjoiMTEzMTZmNGQ0NTliYmE5NSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n73657373696f6e732f313133313666346434353962626139352f7465726d732f6f7264657273253246c3bc20342532352532466d656d626572732532466725324632 218 1238893750174595733 eyJ2IjoxLCJzZXNzaW9uIjoiMTEzMTZmNGQ0NTliYmE5NSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDB9\n63616e646964617465732f6f7264657273253246c3bc20342532352532466d656d6265727325324667253246322f31313331366634643435396262613935 218 1238893750174595733 eyJ2IjoxLCJzZXNzaW9uIjoiMTEzMTZmNGQ0NTliYmE5NSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoibGVhZGluZyJ9
219	63616e646964617465732f6f7264657273253246c3bc20342532352f31313331366634643435396262613935 219 1238893750174595733 eyJ2IjoxLCJzZXNzaW9uIjoiMTEzMTZmNGQ0NTliYmE5NSIsIm1lbWJlciI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ0dGwiOjM2MDAwMDAwMDAwMDAsInN0YXRlIjoid2FpdGluZyJ9
220	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f31313331366634643435396262613935 220 1238893750174595733 eyJ2IjoxLCJpZCI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjMsImxlYXZpbmciOnRydWUsImxldmVsIjoxfQ==
221	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f31313331366634643435396262613935 220 1238893750174595733 eyJ2IjoxLCJpZCI6ImcvMiIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjMsImxldmVsIjoxfQ==
222	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 205 0 eyJ2IjoxLCJxdW90YXMiOnsiNDE5MTU4MzM3MDg0NjYxMDM4MiI6MX0sInBsYWNlbWVudCI6eyJtb3ZlcyI6eyIxIjoxMDQ4ODAwLCIyIjoxMDQ4ODAwLCIzIjoxMDQ4ODAwfX19
223	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33613262376564653239626632336365 208 4191583370846610382 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxldmVsIjoxfQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 0 0 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f32 0 0 
224	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 205 0 eyJ2IjoxLCJxdW90YXMiOnsiNDE5MTU4MzM3MDg0NjYxMDM4MiI6MX0sInBsYWNlbWVudCI6eyJtb3ZlcyI6eyIzIjoxMDQ4ODAwfX19\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f31 224 1238893750174595733 \n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f32 224 1238893750174595733 
225	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f6d2f33613262376564653239626632336365 208 4191583370846610382 eyJ2IjoxLCJpZCI6ImcvMSIsImVuZHBvaW50IjoiMTAuMC4wLjM6ODAiLCJ3ZWlnaHQiOjEsImxldmVsIjoxfQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f33 0 0 
226	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f706c616e 205 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f6f7264657273253246c3bc20342532352f732f33 226 1238893750174595733 
227	646174612f2e7368617264732f6f7264657273253246c3bc20342532352f686f6d6573 212 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6ImcvMSIsInJ1bnMiOiJBQUU9In0seyJpZCI6ImcvMiIsInJ1bnMiOiJBUU09In1dfQ==
228	6d656d626572732f7431 228 759322818723314731 eyJ2IjoxLCJpZCI6InQxIiwic2Vzc2lvbiI6IjBhODlhODE0OWZkOWZjMmIiLCJpbnN0YW5jZSI6Iml6amV1YnFpbXYiLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
229	646174612f2e7368617264732f74656e616e74732f73706563 229 0 eyJ2IjoxLCJuYW1lcyI6WyJhY21lL8O8IDElIiwiYiIsImMiXX0=\n646174612f2e7368617264732f74656e616e74732f706c616e 229 0 eyJ2IjoxfQ==
230	6c6561646572732f74656e616e7473 230 759322818723314731 eyJ2IjoxLCJzZXNzaW9uIjoiMGE4OWE4MTQ5ZmQ5ZmMyYiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f306138396138313439666439666332622f7465726d732f74656e616e7473 230 759322818723314731 eyJ2IjoxLCJzZXNzaW9uIjoiMGE4OWE4MTQ5ZmQ5ZmMyYiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f74656e616e74732f30613839613831343966643966633262 230 759322818723314731 eyJ2IjoxLCJzZXNzaW9uIjoiMGE4OWE4MTQ5ZmQ5ZmMyYiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
231	6c6561646572732f74656e616e74732532466d656d626572732532467431 231 759322818723314731 eyJ2IjoxLCJzZXNzaW9uIjoiMGE4OWE4MTQ5ZmQ5ZmMyYiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f306138396138313439666439666332622f7465726d732f74656e616e74732532466d656d626572732532467431 231 759322818723314731 eyJ2IjoxLCJzZXNzaW9uIjoiMGE4OWE4MTQ5ZmQ5ZmMyYiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f74656e616e74732532466d656d6265727325324674312f30613839613831343966643966633262 231 759322818723314731 eyJ2IjoxLCJzZXNzaW9uIjoiMGE4OWE4MTQ5ZmQ5ZmMyYiIsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
232	646174612f2e7368617264732f74656e616e74732f6d2f30613839613831343966643966633262 232 759322818723314731 eyJ2IjoxLCJpZCI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoyLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MX0=
233	646174612f2e7368617264732f74656e616e74732f6d2f30613839613831343966643966633262 232 759322818723314731 eyJ2IjoxLCJpZCI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoyLCJsZXZlbCI6MX0=
234	686973746f72792f74656e616e7473 234 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4MTUsIm1lbWJlciI6InQxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ1OjAzLjk0MVoifV19
235	646174612f2e7368617264732f74656e616e74732f706c616e 229 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f74656e616e74732f732f61636d65253246c3bc2031253235 235 759322818723314731 \n646174612f2e7368617264732f74656e616e74732f732f62 235 759322818723314731 
236	646174612f2e7368617264732f74656e616e74732f686f6d6573 236 0 eyJ2IjoxLCJtZW1iZXJzIjpbeyJpZCI6InQxIiwicnVucyI6IitkLzdqUWNCdFB2OCtBRUIifV19
237	636f6e74726f6c2f656c656374696f6e732f74656e616e7473 237 0 eyJ2IjoxLCJieSI6Im9wZXJhdGlvbnMiLCJ3aHkiOiJhbiBhdWRpdCJ9
238	6d656d626572732f7331 238 3887190608880495306 eyJ2IjoxLCJpZCI6InMxIiwic2Vzc2lvbiI6IjM1ZjIxMzQzNzg4ZTZhY2EiLCJpbnN0YW5jZSI6ImpmYnA3bjd2Zm4iLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
239	646174612f2e7368617264732f736c6f74732f73706563 239 0 eyJ2IjoxLCJuYW1lcyI6WyIwIiwiMSJdLCJzbG90cyI6dHJ1ZSwiZWRpdGlvbiI6MX0=\n646174612f2e7368617264732f736c6f74732f706c616e 239 0 eyJ2IjoxfQ==
240	6c6561646572732f736c6f7473 240 3887190608880495306 eyJ2IjoxLCJzZXNzaW9uIjoiMzVmMjEzNDM3ODhlNmFjYSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f333566323133343337383865366163612f7465726d732f736c6f7473 240 3887190608880495306 eyJ2IjoxLCJzZXNzaW9uIjoiMzVmMjEzNDM3ODhlNmFjYSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732f33356632313334333738386536616361 240 3887190608880495306 eyJ2IjoxLCJzZXNzaW9uIjoiMzVmMjEzNDM3ODhlNmFjYSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
241	6c6561646572732f736c6f74732532466d656d626572732532467331 241 3887190608880495306 eyJ2IjoxLCJzZXNzaW9uIjoiMzVmMjEzNDM3ODhlNmFjYSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f333566323133343337383865366163612f7465726d732f736c6f74732532466d656d626572732532467331 241 3887190608880495306 eyJ2IjoxLCJzZXNzaW9uIjoiMzVmMjEzNDM3ODhlNmFjYSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732532466d656d6265727325324673312f33356632313334333738386536616361 241 3887190608880495306 eyJ2IjoxLCJzZXNzaW9uIjoiMzVmMjEzNDM3ODhlNmFjYSIsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
242	686973746f72792f736c6f7473 242 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4MjUsIm1lbWJlciI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ1OjA1LjNaIn1dfQ==
243	646174612f2e7368617264732f736c6f74732f6d2f33356632313334333738386536616361 243 3887190608880495306 eyJ2IjoxLCJpZCI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
244	646174612f2e7368617264732f736c6f74732f6d2f33356632313334333738386536616361 243 3887190608880495306 eyJ2IjoxLCJpZCI6InMxIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
245	646174612f2e7368617264732f736c6f74732f706c616e 239 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f736c6f74732f732f30 245 3887190608880495306 
246	6d656d626572732f7332 246 4300848743182426847 eyJ2IjoxLCJpZCI6InMyIiwic2Vzc2lvbiI6IjNiYWZhZjI1MjIxMmUyZGYiLCJpbnN0YW5jZSI6InhjcmZlZ2dzdG0iLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
250	646174612f2e7368617264732f736c6f74732f706c616e 239 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f736c6f74732f732f31 250 4300848743182426847 
247	6c6561646572732f736c6f74732532466d656d626572732532467332 247 4300848743182426847 eyJ2IjoxLCJzZXNzaW9uIjoiM2JhZmFmMjUyMjEyZTJkZiIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f336261666166323532323132653264662f7465726d732f736c6f74732532466d656d626572732532467332 247 4300848743182426847 eyJ2IjoxLCJzZXNzaW9uIjoiM2JhZmFmMjUyMjEyZTJkZiIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732532466d656d6265727325324673322f33626166616632353232313265326466 247 4300848743182426847 eyJ2IjoxLCJzZXNzaW9uIjoiM2JhZmFmMjUyMjEyZTJkZiIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
248	646174612f2e7368617264732f736c6f74732f6d2f33626166616632353232313265326466 248 4300848743182426847 eyJ2IjoxLCJpZCI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
249	646174612f2e7368617264732f736c6f74732f6d2f33626166616632353232313265326466 248 4300848743182426847 eyJ2IjoxLCJpZCI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
251	63616e646964617465732f736c6f74732f33626166616632353232313265326466 251 4300848743182426847 eyJ2IjoxLCJzZXNzaW9uIjoiM2JhZmFmMjUyMjEyZTJkZiIsIm1lbWJlciI6InMyIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJ3YWl0aW5nIn0=
252	6d656d626572732f7333 252 46446170587085843 eyJ2IjoxLCJpZCI6InMzIiwic2Vzc2lvbiI6IjAwYTUwMjhiY2IwNTNjMTMiLCJpbnN0YW5jZSI6IjIzM3NqaGtreXciLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
253	6c6561646572732f736c6f74732532466d656d626572732532467333 253 46446170587085843 eyJ2IjoxLCJzZXNzaW9uIjoiMDBhNTAyOGJjYjA1M2MxMyIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f303061353032386263623035336331332f7465726d732f736c6f74732532466d656d626572732532467333 253 46446170587085843 eyJ2IjoxLCJzZXNzaW9uIjoiMDBhNTAyOGJjYjA1M2MxMyIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f736c6f74732532466d656d6265727325324673332f30306135303238626362303533633133 253 46446170587085843 eyJ2IjoxLCJzZXNzaW9uIjoiMDBhNTAyOGJjYjA1M2MxMyIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
254	63616e646964617465732f736c6f74732f30306135303238626362303533633133 254 46446170587085843 eyJ2IjoxLCJzZXNzaW9uIjoiMDBhNTAyOGJjYjA1M2MxMyIsIm1lbWJlciI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJ3YWl0aW5nIn0=
255	646174612f2e7368617264732f736c6f74732f6d2f30306135303238626362303533633133 255 46446170587085843 eyJ2IjoxLCJpZCI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZWF2aW5nIjp0cnVlLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
256	646174612f2e7368617264732f736c6f74732f6d2f30306135303238626362303533633133 255 46446170587085843 eyJ2IjoxLCJpZCI6InMzIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibWF4IjoxLCJsZXZlbCI6MSwic2xvdHMiOnRydWV9
257	6d656d626572732f7131 257 3027817319997648948 eyJ2IjoxLCJpZCI6InExIiwic2Vzc2lvbiI6IjJhMDRmN2NmN2IzYzMwMzQiLCJpbnN0YW5jZSI6Im80Mms0NG9xcnAiLCJlbmRwb2ludCI6IjEwLjAuMC4zOjgwIiwidHRsIjozNjAwMDAwMDAwMDAwfQ==
258	646174612f2e7368617264732f73746f707065642f73706563 258 0 eyJ2IjoxLCJjb3VudCI6Miwia2V5ZWQiOnRydWV9\n646174612f2e7368617264732f73746f707065642f706c616e 258 0 eyJ2IjoxfQ==
259	6c6561646572732f73746f707065642532466d656d626572732532467131 259 3027817319997648948 eyJ2IjoxLCJzZXNzaW9uIjoiMmEwNGY3Y2Y3YjNjMzAzNCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f326130346637636637623363333033342f7465726d732f73746f707065642532466d656d626572732532467131 259 3027817319997648948 eyJ2IjoxLCJzZXNzaW9uIjoiMmEwNGY3Y2Y3YjNjMzAzNCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f73746f707065642532466d656d6265727325324671312f32613034663763663762336333303334 259 3027817319997648948 eyJ2IjoxLCJzZXNzaW9uIjoiMmEwNGY3Y2Y3YjNjMzAzNCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
260	646174612f2e7368617264732f73746f707065642f6d2f32613034663763663762336333303334 260 3027817319997648948 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGVhdmluZyI6dHJ1ZSwibGV2ZWwiOjF9
261	646174612f2e7368617264732f73746f707065642f6d2f32613034663763663762336333303334 260 3027817319997648948 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGV2ZWwiOjF9
262	6c6561646572732f73746f70706564 262 3027817319997648948 eyJ2IjoxLCJzZXNzaW9uIjoiMmEwNGY3Y2Y3YjNjMzAzNCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n73657373696f6e732f326130346637636637623363333033342f7465726d732f73746f70706564 262 3027817319997648948 eyJ2IjoxLCJzZXNzaW9uIjoiMmEwNGY3Y2Y3YjNjMzAzNCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMH0=\n63616e646964617465732f73746f707065642f32613034663763663762336333303334 262 3027817319997648948 eyJ2IjoxLCJzZXNzaW9uIjoiMmEwNGY3Y2Y3YjNjMzAzNCIsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsInR0bCI6MzYwMDAwMDAwMDAwMCwic3RhdGUiOiJsZWFkaW5nIn0=
263	686973746f72792f73746f70706564 263 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4NDcsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ1OjA2LjQ0WiJ9XX0=
264	646174612f2e7368617264732f73746f707065642f706c616e 258 0 eyJ2IjoxLCJwbGFjZW1lbnQiOnt9fQ==\n646174612f2e7368617264732f73746f707065642f732f30 264 3027817319997648948 \n646174612f2e7368617264732f73746f707065642f732f31 264 3027817319997648948 
265	646174612f2e7368617264732f73746f707065642f6d2f32613034663763663762336333303334 260 3027817319997648948 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGVhdmluZyI6dHJ1ZSwibGV2ZWwiOjF9
266	646174612f2e7368617264732f73746f707065642f6d2f32613034663763663762336333303334 260 3027817319997648948 eyJ2IjoxLCJpZCI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsIndlaWdodCI6MSwibGVhdmluZyI6dHJ1ZSwibGV2ZWwiOjF9\n646174612f2e7368617264732f73746f707065642f732f31 0 0 \n646174612f2e7368617264732f73746f707065642f732f30 0 0 
267	6c6561646572732f73746f70706564 0 0 \n73657373696f6e732f326130346637636637623363333033342f7465726d732f73746f70706564 0 0 \n63616e646964617465732f73746f707065642f32613034663763663762336333303334 0 0 
268	646174612f2e7368617264732f73746f707065642f6d2f32613034663763663762336333303334 0 0 
269	686973746f72792f73746f70706564 263 0 eyJ2IjoxLCJ0ZXJtcyI6W3sidG9rZW4iOjEwNDg4NDcsIm1lbWJlciI6InExIiwiZW5kcG9pbnQiOiIxMC4wLjAuMzo4MCIsImZyb20iOiIyMDI2LTEyLTI4VDEwOjQ1OjA2LjQ0WiIsInRvIjoiMjAyNi0xMi0yOFQxMDo0NTowNy4zMjJaIiwiY2F1c2UiOiJ0b2xkIHRvIHN0b3AgYnkgYSBzaWduYWw6IHRlcm1pbmF0ZWQifV19
270	6c6561646572732f73746f707065642532466d656d626572732532467131 0 0 \n73657373696f6e732f326130346637636637623363333033342f7465726d732f73746f707065642532466d656d626572732532467131 0 0 \n63616e646964617465732f73746f707065642532466d656d6265727325324671312f32613034663763663762336333303334 0 0 
271	6d656d626572732f7131 0 0 
\.


COPY tenure.state (id, format, revision, compacted, longest, timeline) FROM stdin;
1	1	271	0	3600000000000	00000001
\.


ALTER TABLE ONLY tenure.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (id);


ALTER TABLE ONLY tenure.log
    ADD CONSTRAINT log_pkey PRIMARY KEY (revision);


ALTER TABLE ONLY tenure.state
    ADD CONSTRAINT state_pkey PRIMARY KEY (id);


CREATE INDEX entries_key ON tenure.entries USING btree (substr(key, 1, 1000));


CREATE INDEX entries_lease ON tenure.entries USING btree (lease) WHERE (lease <> 0);


