//go:build unix

package test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// dataBackup is the backup of "tenure serve" in the folder of a release.
const dataBackup = "serve.backup"

// writeBackup fills a server with a whole data set, and backs it up.
func writeBackup(t *testing.T, dir string) {
	s := newServing(t, "a")
	s.start("a")
	s.w.fillDataSet()
	s.w.do("servers", "backup", dataBackup).expect(0)
	testenv.Check(t, os.WriteFile(filepath.Join(dir, dataBackup), readFile(t, s.w.path(dataBackup)), 0o644))
}

// restoresBackup restores a server of another name and address. It must have all data, wait for the old leaders, and give higher tokens.
func (r release) restoresBackup(t *testing.T) {
	testenv.Slow(t)
	s := newServing(t, "b")
	w := s.w
	file, err := filepath.Abs(filepath.Join(releasedData, r.commit, dataBackup))
	testenv.Check(t, err)
	w.do("serve", "--name", "b", "--data", w.path("data-b"), "--restore", file).expect(0)
	s.start("b")
	st := w.openStore(w.store)

	// Every handle first waits for the default TTL. The condition is false, so a commit that passes changes nothing.
	testenv.Eventually(t, "the wait for the election's own TTL", func() bool {
		_, err := st.Commit(t.Context(), store.Tx{If: []store.Cond{store.Exists("nothing")}, Then: []store.Op{store.Delete(keyspace.SeatKey(dataJobs))}})
		refusal, refused := errors.AsType[*failover.Error](err)
		if !refused || !refusal.Loss {
			t.Fatalf("a commit returns %v; want the wait after a loss", err)
		}
		return refusal.Length == time.Hour
	})
	_, err = st.(*etcdstore.Store).Client().Delete(t.Context(), "tenure/"+keyspace.HoldKey) // as time would
	testenv.Check(t, err)

	// A restore changes the tokens of all present terms, so the commands do not print the same as before.
	w.expectOldValues(st)
	w.expectOldPast(st)
	if r.has(trialsAndReplicas) {
		w.expectOldTrials(st)
		w.expectOldReplicas(st)
	}
	if r.has(countedStops) {
		w.expectStops(st, dataStops)
	}
	if r.has(failureStreaks) {
		w.expectOldFailures(st)
	}
	if r.has(lastingOutcomes) {
		w.expectOldLasting(st)
	}
	if r.has(notesInCauses) {
		w.expectOldNotes()
	}
	w.do("status", "--drains").expect(0).matches(regexp.QuoteMeta(dataHost))
	w.do("status", dataPaused).expect(0).matches("until Monday")

	past, err := tenure.NewView(st, dataJobs).History(t.Context())
	testenv.Check(t, err)
	if len(past) < 3 {
		t.Fatalf("%s has the history %+v; want the three terms of the backup", dataJobs, past)
	}
	for _, term := range past[:3] {
		w.expire(keyspace.Escape(term.Member))
	}
	if token := w.follow(dataJobs, "next").token(); token <= past[2].Token+skippedRevisions {
		t.Errorf("token %d comes after %d; want the leap of a restore", token, past[2].Token)
	}
}
