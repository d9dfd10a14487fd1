package members_test

import "time"

// rows has the situations. These results are usual:
//
//	holds     no work begins, and no host warns of a lost order
//	restores  no work begins, and a host reports in its log and its trace that it has restored the order
//	works     work begins; no program has ended, or no host warns of a lost order
//	idle      a program runs, and no work begins
//	an error  the programs that were struck have ended with it, or with nil; any other one works
var rows = []row{
	{name: "pause, intact", run: ordered(pause, intact), want: "holds"},
	{name: "pause, in the backup", run: ordered(pause, inBackup), want: "holds"},
	{name: "pause, emptied", run: ordered(pause, emptied), want: "restores"},
	{name: "pause first, emptied", run: orderedFirst(pause, emptied), want: "restores"},
	{name: "pause, away, emptied", run: ordered(pause, intact, emptied), want: "restores"},
	{name: "pause, restored", run: ordered(pause, restored), want: "restores"},
	{name: "pause, lifted", run: ordered(pause, lifted), want: "works"},
	{name: "pause, lifted, emptied", run: ordered(pause, lifted, emptied), want: "works"},
	{name: "drain, intact", run: ordered(drain, intact), want: "holds"},
	{name: "drain, in the backup", run: ordered(drain, inBackup), want: "holds"},
	{name: "drain, emptied", run: ordered(drain, emptied), want: "restores"},
	{name: "drain first, emptied", run: orderedFirst(drain, emptied), want: "restores"},
	{name: "drain, restored", run: ordered(drain, restored), want: "restores"},
	{name: "drain, lifted", run: ordered(drain, lifted), want: "works"},
	{name: "drain, lifted, compacted", run: ordered(drain, liftedAndCompacted), want: "works"},
	{name: "drain, lifted, emptied", run: ordered(drain, lifted, emptied), want: "works"},

	{name: "store away at the start", run: atStart(away), want: "works", except: []exception{
		{"Lead shard cluster", "ErrUnavailable", "Join and Start try once. A program that wants to wait calls them in store.Await."},
	}},
	{name: "store starts", run: storeStarts, want: "works", except: []exception{
		{"Lead shard cluster", "ErrUnavailable", "Join and Start try once. A program that wants to wait calls them in store.Await."},
	}},
	{name: "store away later", run: later(away, 2*period), want: "works"},
	{name: "store silent later", run: later(silent, 2*period), want: "works"},
	{name: "worker cut off", run: cutOff, want: "works"},
	{name: "refusal at the start", run: atStart(refusal), want: "ErrRefused", except: []exception{
		readsFirst,
		{"cluster", "ErrDenied", noRefusalLimit},
	}},
	{name: "short refusal", run: later(refusal, 2*ttl), want: "works"},
	{name: "lasting refusal", run: later(refusal, 3*period), want: "ErrRefused", except: []exception{
		readsFirst,
		{"cluster", "works", noRefusalLimit},
	}},
	{name: "closed store", run: closedStore, want: "ErrClosed"},
	{name: "lost replies", run: lostReplies, want: "works"},
	{name: "store full at the start", run: fullAtStart, want: "works", except: []exception{
		{"shard once.Do", "ErrTooLarge", "A new group or job needs lasting keys. Only elections have a reserve."},
		{"scheduler", "idle", "It gives ErrTooLarge to Ended at each time, and goes on for its other jobs."},
	}},
	{name: "store full later", run: fullLater, want: "works"},
	{name: "wrapper, worker cut off", run: wrapped(cutOff), want: "works"},
	{name: "wrapper, drain, restored", run: wrapped(ordered(drain, restored)), want: "restores"},

	{name: "writes take 4 s", run: always(slowWrites), want: "works", except: []exception{
		{"cluster", "ErrUnavailable", "A session begins only if two writes fit into its trust, and the default NodeTTL is 8 s."},
	}},
	{name: "round trip of 2 s", run: always(farAway), want: "works"},
	{name: "late writes", run: lateWrites, want: "works"},
	{name: "small server, 8 s stall", run: stalls(8 * time.Second), want: "works"},
	{name: "small server, 30 s stall", run: stalls(30 * time.Second), want: "works"},

	{name: "defaults, 20 s away", run: outlasts(away), want: "works", except: []exception{shortLease}},
	{name: "defaults, 20 s silent", run: outlasts(silent), want: "works", except: []exception{shortLease}},
	{name: "defaults, promotion", run: promotedAtAScheduledTime, want: "works", except: []exception{
		{"once.Do", "misses a time", "A call cannot know whether another one has run the job on the old primary, so the time counts as lost."},
	}},
	{name: "work ends, store away", run: endsInAnOutage(away, 10*time.Second, leaveAlone), want: "works"},
	{name: "work ends, store silent", run: endsInAnOutage(silent, 10*time.Second, leaveAlone), want: "works"},
	{name: "work ends, read-only", run: endsInAnOutage(readOnly, time.Second, leaveAlone), want: "works"},
	{name: "work ends, promotion", run: endsInAnOutage(away, time.Second, failOver), want: "works"},
	{name: "work ends, away, paused", run: endsInAnOutage(away, 0, pauseIt), want: "works"},

	{name: "failover at work", run: keepsItsTerm, want: "works"},
	{name: "failover, worker stops", run: stopsInAWait, want: "hands over", except: []exception{
		{"shard", "waits", "A planner cannot know of a grant that the failover has lost, so no shard moves."},
	}},
	{name: "failover, start", run: startsInAWait, want: "works"},
	{name: "failover, start and stop", run: startsAndStopsInAWait, want: "ends"},
	{name: "emptied, long wait", run: emptiedWithLongWait, want: "works"},
	{name: "past TTL, failover", run: afterLongTTL(waitsItsOwnTTL(failOver)), want: "works", except: []exception{runInDoubt}},
	{name: "past TTL, emptied", run: afterLongTTL(waitsItsOwnTTL(empty)), want: "works", except: []exception{runInDoubt}},
	{name: "past TTL, pause, emptied", run: afterLongTTL(ordered(pause, emptied)), want: "restores"},
	{name: "past TTL, drain, emptied", run: afterLongTTL(ordered(drain, emptied)), want: "restores"},

	{name: "context ends", run: contextEnds, want: "Canceled", except: []exception{
		{"service scheduler cluster", "nil", "It runs for the life of the program, so a stop is no error."},
	}},
	{name: "standby stops, store away", run: standbyStops(away, exitTime), want: "ends"},
	{name: "standby stops, store silent", run: standbyStops(silent, exitTime), want: "ends"},
	{name: "standby stops, no commits", run: standbyStops(noCommits, 4*exitTime), want: "ends"},
	{name: "work fails", run: workEnds(func() error { return errWork }), want: "its error", except: []exception{callsAgain}},
	{name: "work panics", run: workEnds(func() error { panic(errWork) }), want: "PanicError", except: []exception{callsAgain}},
	{name: "work hangs", run: workHangs, want: "waits", except: []exception{
		{"cluster", "gives up", "Close returns ErrDrainTimeout, as Member.Close does. The seat ends with the lease, so the program must exit."},
	}},
	{name: "stop takes 10 min", run: hangsAfter(stopHost, 10*time.Minute), want: "no report"},
	{name: "stop takes 16 min", run: hangsAfter(stopHost, 16*time.Minute), want: "reported", except: []exception{
		stuckShard,
		{"cluster", "no report", "Close returns ErrDrainTimeout, so the program exits."},
	}},
	{name: "deposed work hangs", run: hangsAfter(deposeHost, 16*time.Minute), want: "reported", except: []exception{stuckShard}},
	{name: "unhealthy work hangs", run: hangsAfter(sickenHost, time.Minute), want: "reported", except: []exception{
		stuckShard,
		{"scheduler once.Do", "no report", "A job cannot choose its drain timeout, so it always gets 15 minutes."},
	}},

	noLogger("healthy", "", healthy),
	noLogger("broken watches", "", noWatches),
	noLogger("unsafe store", "confirm nothing", unsafely),
	noLogger("outage", "is unavailable", lasting(away)),
	noLogger("silent store", "is unavailable", lasting(silent)),
	noLogger("away at the start", "unavailable", awayFromTheStart, exception{"Lead shard cluster", "silent", "Join and Start return the error."}),
	noLogger("refusal", "keeps refusing", lasting(refusal)),
	noLogger("lost term", "session lost", func(c *cell) { cutOff(c) }),
	noLogger("late work", "goes on after its term", outlivesItsTerm),
}

const noRefusalLimit = "A node has no RefusalLimit: Start returns the store's error, and a running node tries for ever."

var (
	shortLease = exception{"Lead service shard cluster", "loses its term", "Its default TTL is short, because all work waits while a failed host has the seat."}
	readsFirst = exception{"once.Do", "ErrDenied", "A call reads the store before it has a member, and ends if its first read is refused."}
	runInDoubt = exception{"scheduler once.Do", "idle", "The store may have lost the result of the host that is cut off, so its run is not repeated."}
	callsAgain = exception{"shard scheduler cluster", "works", "The member has other shards, jobs or roles. It reports the failure, and calls the work again."}
)
