//go:build unix

package test

import (
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// TestASmallStoreOfAReleaseMovesToRedis takes the steps of docs/guide/move.md, while members of two
// releases share an election. Redis's small store moves within its server, and keeps its name.
func TestASmallStoreOfAReleaseMovesToRedis(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	testenv.Slow(t)
	binary := releasedCommand(t, lastRelease(t))
	kinds := []storeenv.Kind{storeenv.Redis}
	if testenv.FullBreadth() {
		kinds = append(kinds, storeenv.NATS, storeenv.Consul, storeenv.Kube)
	}
	for _, kind := range kinds {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			from := storeenv.Shared(t, kind).URL
			to := strings.Replace(from, "?key=", "?name=", 1)
			if kind != storeenv.Redis {
				to = storeenv.Shared(t, storeenv.RedisFull).URL
			}
			u := newUpgrade(newWorldOver(t, t.TempDir(), from), binary)
			u.movesTo(newWorldOver(t, t.TempDir(), to))
		})
	}
}

// movesTo moves an election and two jobs to the store of another world.
func (u *upgrade) movesTo(full *world) {
	u.t.Helper()
	small := u.world
	job := func(w *world, name string) *proc {
		return w.do("once", name, "--schedule", "@yearly", "--ttl", keptTTL, "--", "echo", "works")
	}
	ranOn := map[string]string{}
	ranOn["old-job"] = job(u.as("old"), "old-job").expect(0).says("works\n").waits()
	old1 := u.joins("old1")
	u.works("old1")
	ranOn["new-job"] = job(u.as("new"), "new-job").expect(0).says("works\n").waits()
	new1 := u.joins("new1")
	u.transfers("old", "old1", "new1")
	u.transfers("new", "new1", "old1")

	mover := u.as("new").start("move", "--to", full.store, "--yes")
	mover.stdout.await(mover, "n waits for a member in the new store")
	u.stops(new1, "", "")
	u.world = full
	new2 := u.joins("new2")
	u.terms = append(u.terms, "old1")
	u.works("new2")
	mover.expect(0)

	small.do("leader", "n").expect(cli.ExitNobody) // although old1 waits there
	u.stops(old1, "", "")
	new3 := u.joins("new3")
	u.stops(new2, "new2", "new3")
	for name, host := range ranOn {
		job(full, name).expect(0).says("").expectSays("was done by " + host)
	}
	u.stops(new3, "new3", "")
	u.expectTurns()

	var leaders []string
	for _, term := range full.history("n") {
		leaders = append(leaders, term.Member)
	}
	if !slices.Contains(leaders, "old1") || !slices.Contains(leaders, "new3") {
		u.t.Errorf("the history in the new store has the terms of %q; want those before the move and after it", leaders)
	}
}
