/* etcd's witness leases: rules W1 to W3 of store/etcdstore/witness.go. A -D knob breaks one part of a rule.
 *
 * Two members compete for one seat. Only the lease of member 0 is modelled, and a bystander has a witness for a while. etcd elects new
 * leaders. A former leader may revoke, at any later time, each lease that it knew and that has since been renewed without it. That is
 * the fault. Otherwise a lease ends only when no renewal of it counts any more, so that the member's work has stopped or relies on a
 * newer witness.
 *
 * Time is reduced to that rule: "relies" names the lease that backs a member's latest counted renewal, and "renewedIn" its Raft term.
 * It leaves out lost replies, hand-overs, restores, the TTLs of elections, and copies of hedged requests.
 */
#define ELECTIONS 2
#define SELF 0		/* a member's lease 0 is its own, and the others are its witnesses */
#define LEASES (ELECTIONS + 1)
#define NOBODY 2

typedef Member {
	byte born[LEASES];	/* the Raft term of the grant; 0: the lease does not exist */
	bit keyed[LEASES];	/* the witness's key exists */
	byte relies, renewedIn;
	bit works, left;
	bit dirty		/* the stamp or WitnessedKey was written after the member's check */
};
Member m[2];
byte term = 1, seat = NOBODY;
bit bystander = 1;

hidden byte two_holders, went_on;

#define hasWitness(i) (m[i].keyed[1] || m[i].keyed[2])
#define anyWitness (hasWitness(0) || bystander)
#define orphaned(i) (!m[i].born[SELF] && hasWitness(i))

inline remove(i, l) {
	m[i].born[l] = 0; m[i].keyed[l] = 0;
	if :: l == SELF && seat == i -> seat = NOBODY :: else fi
}

inline take(i) {
	printf("%d takes the seat\n", i);
	seat = i; m[i].works = 1;
	two_holders = m[1-i].works; assert(!two_holders)
}

proctype Heartbeat(byte i) {
	byte by = SELF, dated = 1, served, seen;
end:	do
	:: atomic { m[i].born[SELF] && !m[i].left -> served = term; printf("%d renews in term %d\n", i, term);
		if :: !m[i].born[by] -> dated = 0 :: else fi }
#ifdef RENEWAL_HEADER
		if :: seen = served :: dated -> seen = dated fi;	/* a follower may lag */
#else
		seen = term;
#endif
		if
#ifndef NO_WITNESS
		:: seen != dated && by < LEASES - 1 ->
			d_step { by++; m[i].born[by] = term; dated = seen; printf("%d grants witness %d in term %d\n", i, by, term) }
#ifdef GRANT_HEADER
			dated = term;
#endif
#ifdef COUNT_EARLY
			d_step { m[i].relies = by; m[i].renewedIn = served }
#endif
end1:			d_step { m[i].born[SELF] && m[i].born[by] -> m[i].keyed[by] = 1; m[i].relies = by; m[i].renewedIn = served;
				printf("%d records it, and the renewal counts\n", i);
#ifndef NO_MARKER
				m[0].dirty = 1; m[1].dirty = 1;
#endif
			}
		:: seen != dated && by == LEASES - 1 -> break
		:: seen == dated
#else
		:: true
#endif
			-> d_step { m[i].renewedIn = served; printf("the renewal of %d counts\n", i) }
		fi
	od
}

#define alive(i) (m[i].born[SELF] && !m[i].left)

proctype Take(byte i) {
end:	do
	:: d_step { alive(i) && seat == NOBODY && !anyWitness -> take(i) }
	:: d_step { alive(i) && seat == NOBODY && anyWitness -> m[i].dirty = 0; printf("%d finds the seat free\n", i) }
#ifndef NO_ORPHANS
end1:		d_step { !orphaned(0) -> printf("%d finds no orphan\n", i) }
#endif
		if
		:: d_step { alive(i) && seat == NOBODY && !m[i].dirty -> take(i);
#ifdef REACH_TAKE
			went_on = term > 1 && m[1-i].left; assert(!went_on);
#endif
#ifndef NO_STAMP
			m[1-i].dirty = 1
#endif
			}
		:: skip
		fi
	od
}

/* The leader that granted l may be frozen, and may have missed the renewal that counts. */
#define mayEnd(i, l) (m[i].born[l] && (m[i].left || m[i].born[l] < m[i].renewedIn || l < m[i].relies))

inline ends(i, l) { d_step { mayEnd(i, l) -> printf("etcd ends lease %d of %d\n", l, i); remove(i, l) } }

proctype Leases(byte i) {
end:	do
	:: ends(i, 0)
	:: ends(i, 1)
	:: ends(i, 2)
	:: d_step { !m[i].left -> printf("%d stops its work, and gives up its lease\n", i); m[i].left = 1; m[i].works = 0 }
#ifdef DISMISS_EARLY
	:: d_step { orphaned(i) -> printf("%d revokes as soon as its lease is gone\n", i); m[i].keyed[1] = 0; m[i].keyed[2] = 0 }
#endif
	od
}

init {
	atomic {
		m[0].born[SELF] = 1; m[1].born[SELF] = 1; m[0].renewedIn = 1; m[1].renewedIn = 1;
		run Heartbeat(0); run Leases(0); run Take(0); run Take(1)
	}
end:	do
	:: d_step { bystander -> bystander = 0; printf("the bystander leaves\n") }
	:: d_step { term <= ELECTIONS -> term++; printf("etcd elects a leader for term %d\n", term) }
	od
}
