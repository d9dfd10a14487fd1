/* One election that goes on during the wait after a failover. A -D knob breaks one of the rules F2 to F5, F7 and F10 of
 * internal/election/failover.
 *
 * The replica lags by any number of commits, and lacks the last renewals. Another replica still follows the old primary, which
 * acknowledges writes until the new one has acknowledged its first. Each request goes to either server. A handle admits commits
 * by the state that it has last read, however long ago that was. Session 1 leads at the start.
 *
 * Time is an order of events: each deadline names the primary that has last extended it. When a wait has outlasted the
 * election's TTL, the deadlines from earlier primaries have passed. ttls.pml has that on a clock.
 *
 * Worlds:
 *   ASYNC    no VisibleEarly: a read begins a term, a lease ends in one step, and the old primary stops before the promotion
 *   CLOCK    a failover jumps to the clock; otherwise the clock is behind, and the jump is fixed
 *   MISSED   a failover during a wait may promote a replica that has missed the failover before
 *   SHARD    the seat is a shard's; the planner of its group is unbroken, and clears its own election
 *
 * No handle notices a lost commit (skipped.pml), so the rules here do not rest on F6. It also leaves out unacknowledged commits
 * (failover.pml), deputies (farewell.pml), candidate keys, and a failover during a hold.
 */
#ifndef N
#define N 2		/* sessions */
#endif
#ifndef COMMITS
#define COMMITS 3	/* takes, hand-overs and releases */
#endif
#ifndef BF
#define BF 1		/* failovers */
#endif
#ifndef BX
#define BX 0		/* an observer ends a lease */
#endif
#ifndef BD
#define BD 0		/* somebody deposes the leader */
#endif
#ifndef BW
#define BW 0		/* commits through a term */
#endif
#ifndef BL
#define BL 0		/* 1: the store goes back to the replica's state, and a handle raises the base */
#endif
#ifndef BJ
#define BJ 0		/* a member gets a new session */
#endif

/* -DTOKENS_UNCHECKED: the search goes on past a token that does not rise, to find two holders. */

#define JUMP 16
#define BASE 64

#define NEW 0
#define OLD 1
#define REPLICA 2

#define NONE 0		/* states of a wait */
#define UNTIMED 1
#define TIMED 2
#define OUTLASTED 3	/* the election's TTL has passed, but not the store's */

#define LIVE 0		/* states of a lease */
#define MARKED 1	/* regstore: it cannot be renewed, but its keys still exist */
#define GONE 2

typedef Server {
	byte era;		/* counts the primaries; 0: the server is down */
	byte rev; byte record;	/* record: the Modified of RecordKey */
	byte S; byte Sm; bit vacant;
	byte wait; bit loss;
	byte timer;		/* its ID is the era in which it started */
	byte cleared;		/* the timer of the clearance */
	byte lease[N+1]
};
Server db[3];

typedef Session {
	byte token; byte ended;
	byte renewed;		/* the era of the session's deadline; 0: the session is over */
	byte proved;		/* of the term's evidence */
	byte listed;		/* of the last round; 0: blind */
	byte pulse;		/* of the last renewal, also one by Store.refresh */
	byte record; byte timer;	/* the conditions that Store.admit has returned */
	byte clearEra; byte clearToken	/* a MoveClear in flight */
};
Session s[N+1];

byte writer, writeToken, writeEra, writeTimer;	/* a call of Commit through a term */
bit overtaken;					/* a newer term has begun since that call */
byte last = 1;					/* the newest token begun */
byte commits = COMMITS, bF = BF, bX = BX, bD = BD, bW = BW, bL = BL, bJ = BJ;

hidden byte k, two_holders, token_not_above, older_write, went_on;

#define max(a, b) ((a) > (b) -> (a) : (b))
#define me s[i]
#define my db[d]
#define primary db[NEW]
#define seated(t) (my.S == i && !my.vacant && my.Sm == (t))	/* the seat and its copy */
#define offered (my.S == i && !my.vacant && my.Sm > me.ended)
#define connected (me.renewed && my.era && !lockedOut)
#define idle (connected && !me.token)
#define admitted (me.record == my.record && sameWait)
#define mayMove (idle && admitted && commits > 0)
#define open (my.wait == NONE || my.wait == OUTLASTED || my.wait == TIMED && isCleared)

/* F2 */
#ifdef UNAFFECTED_UNTIMED
#define seesTimer (my.wait == UNTIMED || my.wait == TIMED)
#else
#define seesTimer (my.wait == TIMED && !my.loss)
#endif
#ifdef UNAFFECTED_ENDED
#define unbroken (me.token -> me.token : me.ended)
#else
#define unbroken me.token
#endif
#if defined(CLEAR_NO_SEAT)
#define mayClear (1)
#elif defined(CLEAR_NO_COPY)	/* holds: no other seat gets the token of a term while that term is held */
#define mayClear (my.Sm == me.clearToken)
#else
#define mayClear seated(me.clearToken)
#endif

/* F3, F4, F10 */
#if defined(SHARD) && !defined(GRANT_CLEARED)
#define isCleared (0)
#elif defined(ANY_CLEARANCE)
#define isCleared (my.cleared != 0)
#else
#define isCleared (my.cleared == my.timer && !my.loss)
#endif
#ifdef ANY_TIMER
#define unaffected(t) (my.wait == TIMED && (t) != 0)
#else
#define unaffected(t) (my.wait == TIMED && (t) == my.timer)
#endif
#ifdef ANY_WAIT
#define sameWait (1)
#else
#define sameWait (me.timer == 0 || me.timer == my.timer)
#endif
#ifdef NO_LOCKOUT
#define lockedOut (0)
#else
#define lockedOut (my.loss && me.renewed < my.era)
#endif

inline copy(to, from) {
	db[to].era = db[from].era; db[to].rev = db[from].rev; db[to].record = db[from].record;
	db[to].S = db[from].S; db[to].Sm = db[from].Sm; db[to].vacant = db[from].vacant;
	db[to].wait = db[from].wait; db[to].timer = db[from].timer; db[to].cleared = db[from].cleared;
	for (k : 1 .. N) { db[to].lease[k] = db[from].lease[k] }; skip
}

inline stop(x) {
	db[x].era = 0; db[x].rev = 0; db[x].record = 0; db[x].S = 0; db[x].Sm = 0; db[x].vacant = 0;
	db[x].wait = NONE; db[x].timer = 0; db[x].cleared = 0;
	for (k : 1 .. N) { db[x].lease[k] = LIVE }; skip
}

inline acknowledge() { if :: d == NEW && db[OLD].era -> stop(OLD) :: else -> skip fi }

inline seat(x) { acknowledge(); my.rev++; my.S = x; my.vacant = 0; my.Sm = (x -> my.rev : 0) }

inline decline(upTo) { me.ended = max(me.ended, upTo) }

inline endTerm(x) { s[x].ended = max(s[x].ended, s[x].token); s[x].token = 0; s[x].proved = 0 }

inline endSession(x) {
	s[x].token = 0; s[x].ended = 0; s[x].renewed = 0; s[x].proved = 0; s[x].listed = 0; s[x].pulse = 0;
	s[x].record = 0; s[x].timer = 0
}

inline deleteLease() {
	printf("the lease of %d is gone on server %d\n", i, my.era);
	my.lease[i] = GONE;
	if :: my.S == i -> seat(0) :: else -> acknowledge() fi
}

/* F5 */
inline refresh() {
	if
#ifndef NO_REFRESH
	:: my.wait != NONE && my.lease[i] == LIVE && me.renewed -> acknowledge(); me.pulse = my.era
#ifndef REFRESH_MARKED
	:: my.wait != NONE && my.lease[i] == MARKED -> deleteLease()
#endif
#endif
	:: else -> skip
	fi
}

inline begin() {
	printf("%d: BEGINS at %d on server %d\n", i, my.Sm, my.era);
	for (k : 1 .. N) { two_holders = s[k].token != 0; assert(!two_holders) };
#ifndef TOKENS_UNCHECKED
	token_not_above = my.Sm <= last; assert(!token_not_above); last = my.Sm;
#endif
	me.token = my.Sm; me.proved = my.era; overtaken = writer != 0
}

inline accept() {
	begin();
#ifdef REACH_HANDOVER	/* in the wait of the last failover, with a token from that wait */
	went_on = my.era > BF && my.wait == TIMED && my.Sm > my.record; assert(!went_on)
#endif
}

inline take() {
	commits--; seat(i); begin();
#ifdef REACH_HOLD
	went_on = my.loss; assert(!went_on)
#endif
}

#ifdef SUCCESSOR_STALE
#define renewsSuccessor (0)
#else
#define renewsSuccessor (my.wait != NONE)	/* F5 */
#endif
#define mayPassTo(x) (mayMove && my.S == i && i != x && (my.lease[x] == LIVE || my.lease[x] == MARKED && !renewsSuccessor))

inline passTo(x) {
	if :: renewsSuccessor && s[x].renewed -> s[x].pulse = my.era :: else -> skip fi;
	commits--; decline(my.Sm); seat(x);
	printf("%d: passes the seat to %d on server %d\n", i, x, my.era)
}

inline renew() { acknowledge(); me.renewed = my.era; me.pulse = my.era }

inline endWrite() { writer = 0; writeToken = 0; writeEra = 0; writeTimer = 0; overtaken = 0 }

/* The steps of session i on server d. */
proctype M(byte i; byte d) {
end:	do
	:: d_step { connected && my.lease[i] == LIVE -> printf("%d: a round on server %d\n", i, my.era);
		renew();
		if
		:: me.token && seated(me.token) -> me.proved = my.era
#ifndef BLIND_BEGINS	/* F7 */
		:: !me.token && !me.listed -> decline(my.rev)
#endif
		:: else -> endTerm(i)
		fi;
		me.listed = my.era }
	:: d_step { BD && connected && my.lease[i] == LIVE -> printf("%d: only renews on server %d\n", i, my.era); renew() }
	:: d_step { connected && open -> printf("%d: its handle admits commits for server %d\n", i, my.era);
		refresh(); me.record = my.record; me.timer = my.timer }

	:: d_step { mayMove && my.S == 0 && my.lease[i] != GONE -> take() }
	:: d_step { mayMove && my.vacant && my.S != i && my.lease[i] != GONE -> printf("%d: outlives the vacancy\n", i);
		k = my.S; endTerm(k); s[k].listed = 0; take() }
#ifdef ASYNC
	:: d_step { idle && offered && me.listed ->
#ifndef READ_NO_REFRESH	/* holds: a hand-over in the wait has renewed the lease, and a clearance will */
		refresh();
#endif
		accept() }
#else
	:: d_step { idle && offered && me.listed && admitted -> acknowledge(); accept() }
#endif
	:: d_step { d == NEW && me.token -> printf("%d: ends its term\n", i); endTerm(i) }
	:: d_step { mayPassTo(0) -> passTo(0) }
	:: d_step { mayPassTo(1) -> passTo(1) }
	:: d_step { mayPassTo(2) -> passTo(2) }
#if N > 2
	:: d_step { mayPassTo(3) -> passTo(3) }
#endif

#ifdef SHARD
	:: d_step { my.wait == TIMED -> printf("the planner clears its election\n"); my.cleared = my.timer }
	:: d_step { writer == i && seesTimer && unbroken == writeToken -> printf("%d: marks its commit as unaffected\n", i); writeTimer = my.era }
#else
	:: d_step { connected && seesTimer && unbroken && my.cleared != my.era -> printf("%d: is unaffected by wait %d\n", i, my.era);
		me.clearEra = my.era; me.clearToken = unbroken }
	:: d_step { unaffected(me.clearEra) ->
		refresh();
		if :: mayClear -> printf("%d: clears the election on server %d\n", i, my.era); my.cleared = my.timer :: else -> skip fi;
		me.clearEra = 0; me.clearToken = 0 }
#endif

	:: d_step { d == NEW && bW > 0 && me.token && !writer -> bW--; printf("%d: calls Commit\n", i);
		writer = i; writeToken = me.token; writeEra = me.proved }
	:: d_step { writer == i && my.Sm == writeToken && (admitted || unaffected(writeTimer)) ->
		printf("%d: its commit takes effect on server %d\n", i, my.era);
		older_write = overtaken; assert(!older_write);
#ifdef REACH_WRITE
		went_on = my.wait == TIMED; assert(!went_on);
#endif
		acknowledge(); endWrite() }

	:: d_step { bD > 0 && my.S == i && !my.vacant && open -> bD--; printf("%d is deposed on server %d\n", i, my.era);
		seat(i); my.vacant = 1 }
	/* The observer has counted a TTL. That has ended the session only if this server has its last renewal. */
	:: d_step { bX > 0 && my.era && my.lease[i] == LIVE -> bX--; printf("an observer ends the lease of %d on server %d\n", i, my.era);
		if :: me.pulse == my.era -> endSession(i) :: else -> skip fi;
#ifdef ASYNC
		deleteLease()
#else
		acknowledge(); my.lease[i] = MARKED
#endif
		}
	:: d_step { my.lease[i] == MARKED -> deleteLease() }
	:: d_step { bJ > 0 && d == NEW && !me.token && my.S != i && db[REPLICA].S != i -> bJ--; printf("%d: has a new session\n", i);
		endSession(i); my.lease[i] = LIVE; renew(); me.listed = my.era }
	od
}

#ifdef MISSED
#define mayPromote (db[REPLICA].era == primary.era || primary.wait != NONE)
#else
#define mayPromote (db[REPLICA].era == primary.era)
#endif

inline goBack() {
	copy(OLD, NEW); copy(NEW, REPLICA); primary.era = db[OLD].era + 1;
	if :: bF + bL == 0 -> stop(REPLICA) :: else -> skip fi
}

proctype World() {
end:	do
	:: d_step { bF + bL > 0 -> printf("the replica catches up\n"); copy(REPLICA, NEW) }
	:: d_step { bF > 0 && mayPromote -> bF--;
		goBack(); printf("the replica becomes server %d at revision %d\n", primary.era, primary.rev);
#ifdef ASYNC
		stop(OLD);
#endif
#ifdef CLOCK
		primary.rev = 2 * JUMP * (BF - bF);	/* the clock rises faster than the store commits */
#else
		primary.rev = primary.rev + JUMP;
#endif
		primary.record = primary.rev; primary.wait = UNTIMED }
	:: d_step { bL > 0 && bF == 0 -> bL--;
		goBack(); stop(OLD); printf("the store goes back to revision %d, and a hold begins\n", primary.rev);
		primary.rev = primary.rev + BASE; primary.Sm = (primary.S -> primary.Sm + BASE : 0); primary.record = primary.rev;
		primary.loss = 1; primary.wait = TIMED; primary.timer = primary.era }
	:: d_step { primary.wait == UNTIMED -> printf("the timer starts\n");
		stop(OLD);
		primary.wait = TIMED; primary.timer = primary.era }
	:: d_step { primary.wait == TIMED -> printf("the wait outlasts the election's TTL\n");
		for (k : 1 .. N) {
			if :: s[k].proved < primary.era -> endTerm(k) :: else -> skip fi;
			if :: s[k].listed < primary.era -> s[k].listed = 0 :: else -> skip fi;
			if :: s[k].renewed < primary.era -> endSession(k) :: else -> skip fi
		};
		if :: writeEra < primary.era -> endWrite() :: else -> skip fi;
		primary.wait = OUTLASTED }
	:: d_step { primary.wait == OUTLASTED -> printf("the wait ends\n");
		primary.wait = NONE; primary.loss = 0; primary.timer = 0; primary.cleared = 0 }
	od
}

init {
	byte i;
	atomic {
		d_step {
			primary.era = 1; primary.rev = 1; primary.record = 1; primary.S = 1; primary.Sm = 1; copy(REPLICA, NEW);
			s[1].token = 1; s[1].proved = 1
		};
		for (i : 1 .. N) { me.renewed = 1; me.listed = 1; me.pulse = 1; me.record = 1; run M(i, NEW); run M(i, OLD) };
		run World()
	}
}
