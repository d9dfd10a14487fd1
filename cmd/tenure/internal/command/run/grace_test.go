//go:build unix

package run

import (
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/format/keyspace"
)

func TestAKillInATransferNamesTheGrace(t *testing.T) {
	for _, grace := range []string{"500ms", "10s"} {
		simulate(t, func(w *world) {
			a := w.start("a", "--grace "+grace+" -- stubborn")
			w.start("b", "")
			w.transfer("b")
			w.pass(11 * time.Second)
			a.saysTimes(1, "warning: killed the command, because it did not end within the --grace of "+grace)
			w.recorded("tenure: transferred to b" + keyspace.Order(byOps).String() + history.KilledAfterGrace)
		})
	}
}

func TestAKillAfterASignalNamesTheGrace(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		simulate(t, func(w *world) {
			w.start("a", "-q -- stubborn").signal(sig).exits(137).says("--grace of 10s")
			w.recorded(history.KilledAfterGrace)
		})
	}
}

func TestAKillOfAShardOrSlotNamesTheGrace(t *testing.T) {
	for kind, code := range map[string]int{"shard": 0, "slot": 137} {
		simulate(t, func(w *world) {
			a := w.start("a", "--"+kind+"s 1 -- stubborn")
			w.pass(3 * time.Second) // a new group waits for more members
			a.term().exits(code).says(kind+" 0: killed", "--grace of 10s")
		})
	}
}

func TestOtherEndsDoNotBlameTheGrace(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "-- orderly").term().exits(6).never("--grace")
		w.start("b", "--grace 0s -- stubborn").term().exits(137).never("--grace")
		c := w.start("c", "-- stubborn").signal(syscall.SIGINT)
		w.pass(time.Second)
		c.signal(syscall.SIGINT).exits(137).never("--grace")
	})
}

func TestHistoryNotesAKillAfterAFailback(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--grace 500ms -- stubborn")
		w.start("b", "--priority 1 --failback 5s")
		w.pass(10 * time.Second)
		a.says("--grace of 500ms")
		w.recorded("tenure: transferred to b by --failback" + history.KilledAfterGrace + "; requested" + keyspace.Order(failbackReason(1)).String())
	})
}

func TestHistoryNotesAKillAfterADepose(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "-- stubborn")
		w.start("b", "")
		a.term()
		w.pass(2 * time.Second)
		w.depose()
		a.exits(137)
		w.recorded("(before its work had stopped: tenure: deposed")
		w.recorded(")" + history.KilledAfterGrace)
	})
}

// A job may limit its concurrency with "tenure run --slots". Its script still needs the job's time.
func TestACommandInheritsTheScheduledTimeOfItsJob(t *testing.T) {
	t.Setenv("TENURE_TRIES", "2")
	t.Setenv("TENURE_SCHEDULED", "outer")
	t.Setenv("TENURE_PREVIOUS", "before")
	t.Setenv("TENURE_AGENT", "socket")
	for _, flags := range []string{"", "--slots 1", "--shards 1"} {
		simulate(t, func(w *world) {
			a := w.start("a", flags)
			w.pass(3 * time.Second) // a new group waits for more members
			w.equal(a.last("sleep").env("SCHEDULED PREVIOUS AGENT TRIES"), "outer before socket")
		})
	}
}
