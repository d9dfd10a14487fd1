//go:build unix

package test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

const releasedData = "testdata/released"

// TestDataOfEveryReleaseOpens checks that this release reads all data of each earlier release, and
// continues its elections.
func TestDataOfEveryReleaseOpens(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(releasedData + "/*/sqlite.db")
	if err != nil || len(files) == 0 {
		t.Fatalf("no data sets in %s: %v", releasedData, err)
	}
	for _, file := range files {
		dir := filepath.Dir(file)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			t.Run("sqlite", func(t *testing.T) {
				t.Parallel()
				w := newWorld(t)
				if err := os.WriteFile(w.path("tenure.db"), readFile(t, dir, "sqlite.db"), 0o600); err != nil {
					t.Fatal(err)
				}
				w.opens(readFile(t, dir, "sqlite.printed.json"))
			})
			t.Run("etcd", func(t *testing.T) {
				t.Parallel()
				c, hosts := startEtcd(t, etcdtest.Options{})
				var d etcdDump
				if err := json.Unmarshal(readFile(t, dir, "etcd.json"), &d); err != nil {
					t.Fatal(err)
				}
				etcdGateway{t, c.Endpoints()[0]}.restore(d)
				newWorldOver(t, t.TempDir(), "etcd://"+hosts).opens(readFile(t, dir, "etcd.printed.json"))
			})
		})
	}
}

func readFile(t *testing.T, dir, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// opens checks that this release prints everything that the earlier release has printed about its
// data, and that the elections continue.
func (w *world) opens(said []byte) {
	w.t.Helper()
	defer func() {
		if w.t.Failed() {
			w.t.Log("Users have such data. Keep reading it as it is, or change it into the new form when it is opened; see " + releasedData + "/README.md")
		}
	}()
	var all []answer
	if err := json.Unmarshal(said, &all); err != nil {
		w.t.Fatal(err)
	}
	for _, then := range all {
		now := w.prints(then.Args)
		if len(now) != len(then.Values) {
			w.t.Errorf("tenure %q prints %d values of this data; the release that wrote it printed %d:\n%s", then.Args, len(now), len(then.Values), now)
			continue
		}
		for i := range now {
			for _, difference := range differing(decode[any](w.t, string(then.Values[i])), decode[any](w.t, string(now[i])), "") {
				w.t.Errorf("tenure %q --json, value %d: %s", then.Args, i+1, difference)
			}
		}
	}
	w.look(func(st store.Store) error {
		a, ok, err := tenure.NewView(st, dataAnnounced).Announcement(w.t.Context())
		if string(a.Data) != dataAnnouncement || !ok {
			w.t.Errorf("the announcement is %q, %v", a.Data, ok)
		}
		l, dataErr := tenure.Data(st).List(w.t.Context(), store.Keys(dataKey))
		if e := l.Entry(dataKey); e == nil || string(e.Value) != dataValue {
			w.t.Errorf("under %q there is %v", dataKey, e)
		}
		return errors.Join(err, dataErr)
	})
	if w.t.Failed() {
		return
	}
	w.joinsOldNodes()
	w.goesOn()
}

// differing lists the values that are missing or different now. Additional values are allowed.
func differing(then, now any, at string) (all []string) {
	switch then := then.(type) {
	case map[string]any:
		now, ok := now.(map[string]any)
		if !ok {
			break
		}
		for _, name := range slices.Sorted(maps.Keys(then)) {
			if _, ok := now[name]; !ok {
				all = append(all, fmt.Sprintf("%s.%s is gone; it was %v", at, name, then[name]))
				continue
			}
			all = append(all, differing(then[name], now[name], at+"."+name)...)
		}
		return all
	case []any:
		now, ok := now.([]any)
		if !ok || len(now) != len(then) {
			break
		}
		for i := range then {
			all = append(all, differing(then[i], now[i], fmt.Sprintf("%s[%d]", at, i))...)
		}
		return all
	default:
		if then == now {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s is %v; it was %v", at, now, then)}
}

// joinsOldNodes adds a node of this release to the nodes in the data, which are still alive.
func (w *world) joinsOldNodes() {
	w.t.Helper()
	n, _ := w.nodeOf(dataCluster, "new", cluster.Options{NeverLead: true})
	put(w.t, n, "load", "0.1")
	all, err := n.GetAll(w.t.Context(), "load")
	loads := map[string]string{}
	for id, values := range all {
		for _, v := range values {
			loads[id] = string(v.Data)
		}
	}
	if want := map[string]string{"n/1": "0.3", "n 2": "\x00\xff", "new": "0.1"}; err != nil || !maps.Equal(loads, want) {
		w.t.Errorf("the loads of all nodes are %q, %v; want %q", loads, err, want)
	}
}

// goesOn ends the sessions in the data, as time would. Then members of this release take over each
// election.
func (w *world) goesOn() {
	w.t.Helper()
	before := map[string]tenure.Token{} // the last term of each election
	w.look(func(st store.Store) error {
		all, err := tenure.Survey(w.t.Context(), st)
		for _, s := range all {
			if s.Leader != nil {
				before[s.Election] = s.Leader.Token
			} else {
				before[s.Election] = s.Vacancy.Victim.Token
			}
		}
		l, listErr := st.List(w.t.Context(), store.Prefix("members/"))
		for _, e := range l.Entries {
			err = errors.Join(err, st.Revoke(w.t.Context(), e.Lease))
		}
		return errors.Join(err, listErr)
	})

	follow := func(election, id string) *proc {
		return w.start("run", election, "--id", id, "--ttl", time.Hour.String(), "--", "sleep", "3600")
	}
	paused, drained := follow(dataPaused, "x"), follow(dataDrained, "d")
	w.awaitCandidate("x")
	w.awaitCandidate("d")
	for _, election := range []string{dataPaused, dataDrained} {
		w.do("leader", election).expect(cli.ExitNobody)
	}
	w.do("unpause", dataPaused).expect(0)
	w.do("undrain", "d").expect(0)
	for election, p := range map[string]*proc{
		dataPaused: paused, dataDrained: drained, dataJobs: follow(dataJobs, "b/ü"), dataDeposed: follow(dataDeposed, "v"),
	} {
		if token := p.token(); token <= before[election] || before[election] == 0 {
			w.t.Errorf("%s: token %d comes after %d; want it to rise", election, token, before[election])
		}
	}
	const terms = "a b/ü c 1% b/ü"
	testenv.Eventually(w.t, "history "+terms, func() bool {
		var members []string
		for _, term := range w.history(dataJobs) {
			members = append(members, term.Member)
		}
		return strings.Join(members, " ") == terms
	})
}
