//go:build unix

package run

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/shard"
)

func (w *world) group() shard.Status {
	s, err := shard.Read(w.Context(), w.st, "n")
	w.check(err)
	return s
}

func TestSlotsLimitTheMembersThatRun(t *testing.T) {
	simulate(t, func(w *world) {
		a, b := w.start("a", "--slots 2"), w.start("b", "--slots 2").never("all are held")
		w.start("late", "--slots 2 --wait-timeout 5s").ends(124, 5*time.Second).says("waits for a slot; all are held by a, b\n").never("holds")
		c := w.start("c", "--slots 2")
		w.working("a", "b")
		a.cut()
		w.pass(15 * time.Second)
		w.working("b", "c")
		a.says("INFO lost: slot ")
		w.drain("b")
		w.pass(5 * time.Second)
		w.working("c")
		w.undrain("b")
		w.pass(5 * time.Second)
		w.working("b", "c")
		b.says("INFO yielded: slot ").term().exits(143)
		c.term().exits(143)
	})
}

func TestASlotEndsWithItsCommand(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--slots 1 -- false").ends(1, 0)
		w.equal(a.last("false").env("ELECTION SHARD"), "n/0 0")
		w.recorded("command failed: exit code 1")
		b := w.start("b", "--slots 1 --restart on-failure")
		w.pass(5 * time.Second)
		b.set("sleep", "true")
		b.crash(guard.Exit{Code: 3}).exits(0).saysTimes(1, "WARN").says("slot 0: command ended with exit code 3; starting it again after a pause")
		w.equal(len(b.runs("sleep")), 2)
		w.equal(fmt.Sprint(w.group().Members, w.group().Free), "[] [0]")
	})
}

func TestASignalInThePauseOfASlotGivesTheLastExitCode(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--slots 1 --restart always -- false").term().ends(1, 0).never("ERROR")
		w.start("b", "--slots 1 --restart always -- true").term().ends(0, 0).never("WARN").pauses(1)
	})
}

func TestACommandKnowsItsShardAndIsStartedAgain(t *testing.T) {
	simulate(t, func(w *world) {
		w.Setenv("TENURE_SHARD", "outer")
		a := w.start("a", "--shard-names 'eu,us' -- brief")
		w.pass(6 * time.Second)
		starts := map[string]int{}
		for _, p := range a.runs("brief") {
			starts[p.env("GROUP ELECTION MEMBER SHARD SHARD_INDEX SHARDS")]++
			a.saysTimes(1, "holds shard "+p.env("SHARD")+", token "+p.env("TOKEN")+"\n")
			w.equal(p.cmd.NoTerminal && p.env("SHARD_EPOCH") != "", true)
		}
		w.equal(starts, map[string]int{"n n/eu a eu 0 2": 2, "n n/us a us 1 2": 2})
		a.signal(syscall.SIGINT).exits(0).says("INFO restart: shard us: command ended with exit code 0; starting it again\n")
	})
}

func TestACommandThatCannotStartEndsARunInAGroup(t *testing.T) {
	for line, code := range map[string]int{"--shards 3 -- missing": 127, "--shards 3 -- folder": 126, "--slots 3 -- missing": 127} {
		simulate(t, func(w *world) {
			w.start("a", line).exits(code).says("ERROR error: command ").never("trying again")
			w.equal(w.group().Members, "[]")
			w.recorded("command failed: not started")
		})
	}
}

func TestAFailingShardIsRecordedAndTriedAgain(t *testing.T) {
	for says, p := range map[string]program{"exit code 1": programs["false"], "not started": {err: syscall.EAGAIN}} {
		simulate(t, func(w *world) {
			a := w.start("a", "--shards 1 --stop-cmd true", func(h *host) { h.programs["sleep"] = p })
			w.pass(5 * time.Second)
			w.contains(fmt.Sprint(w.group().Troubles), says)
			a.says("WARN restart: shard 0: command ", says).never("WARN warning").set("sleep", "sleep")
			w.pass(30 * time.Second)
			w.working("a")
		})
	}
}

func TestFlagsSteerTheSpreadOfShards(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--shards 7 --settle 5s --max-moves 1 --grace 20s -- stubborn")
		w.pass(time.Minute)
		w.start("b", "--shards 5 --settle 5s --max-moves 1 --weight 2").says("WARN warning: ", "the group has a count of 7")
		w.start("c", "--shards 7 --settle 5s --max-moves 1 --max-shards 1")
		w.pass(4 * time.Second)
		w.equal(strings.Count(w.events.String(), "SIGTERM"), 0)
		w.pass(5 * time.Second)
		w.equal(strings.Count(w.events.String(), "SIGTERM"), 1)
		w.pass(2 * time.Minute)
		w.working("a", "a", "b", "b", "b", "b", "c")
		a.says("waits for shards").saysTimes(5, "INFO yielded: shard")
	})
}

func TestTheLogNamesAtMostFiveHoldersOfSlots(t *testing.T) {
	simulate(t, func(w *world) {
		for _, id := range "abcdef" {
			w.start(string(id), "--slots 6")
		}
		w.pass(time.Second)
		w.start("g", "--slots 6").says("all are held by a, b, c, d, e and 1 more")
	})
}
