//go:build unix

package test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// TestEverySpellingHasOneLeader runs members of one cluster whose operators write its URL in
// different ways.
func TestEverySpellingHasOneLeader(t *testing.T) {
	t.Parallel()
	_, hosts := startEtcd(t, etcdtest.Options{Members: 2})
	a, b, _ := strings.Cut(hosts, ",")
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/p")
	w.lead("first", append([]string{"n", "--ttl", keptTTL}, forever...)...)
	for i, url := range []string{
		"etcd://" + a + ",http://" + b + "/p",
		"etcd://" + a + "/," + b + "/p",
		"etcd://" + hosts + "/p ",
		"etcd://" + hosts + "//p",
		"http://" + a + "/p,http://" + b + "/p\n",
		"\ufeff\"ETCD://" + a + ", " + b + "/p/\"\r\n",
	} {
		id := fmt.Sprint("m", i)
		w.start(append([]string{"run", "--id", id, "--store", url, "n"}, forever...)...)
		w.awaitCandidate(id)
	}
	if s := decode[snapshot.StatusJSON](t, w.do("status", "n", "--json").expect(0).stdout.String()); s.Leader == nil || s.Leader.Leader != "first" {
		t.Errorf("status: %+v", s)
	}
}

// Release 0.11.0 reads another prefix from the URL if that prefix holds elections. Ignoring them would give two leaders.
func TestAURLIsRefusedIfItsFormerStoreIsInUse(t *testing.T) {
	t.Parallel()
	_, hosts := startEtcd(t, etcdtest.Options{})
	former := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/%2Fp")
	former.lead("old", append([]string{"n"}, forever...)...)
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"//p")
	expectOneError(t, w.do("run", "n", "--", "echo", "leads").expect(cli.ExitRunFailed).says(""), former.store, "name that store")
}

func TestAFileIsRefusedIfItsFormerNameExists(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("pause", "n", "--yes").expect(0)
	if err := os.Rename(w.path("tenure.db"), w.path("tenure.db ")); err != nil {
		t.Fatal(err)
	}
	expectOneError(t, w.do("--store", w.store+" ", "unpause", "n").expect(cli.ExitFailed), `tenure.db "`, "rename it")
	if _, err := os.Stat(w.path("tenure.db")); err == nil {
		t.Error("the refused command has created a second store")
	}
}
