//go:build unix

package test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

var releasedFlag = flag.String("released", "", "folder to write a data set of this release to, for later releases to open")

// The elections and the cluster of a data set.
const (
	dataJobs    = "jobs/Köln 100%"
	dataPaused  = "paused"
	dataDrained = "drained"
	dataDeposed = "deposed"
	dataCluster = "fleet/ü 50%"

	dataAnnounced    = "announced"
	dataAnnouncement = "shards:\x00\xff"
	dataKey          = "jobs/1 ü%"
	dataValue        = "done"
)

// TestWriteReleased writes the files that testdata/released/README.md describes. It must compile in
// the tree of the release that writes them, so it depends on little other code.
func TestWriteReleased(t *testing.T) {
	if *releasedFlag == "" {
		t.Skip("writes files that are kept; see testdata/released/README.md")
	}
	dir, err := filepath.Abs(*releasedFlag)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Run("sqlite", func(t *testing.T) {
		w := newWorldOver(t, t.TempDir(), "")
		w.over("sqlite:" + w.path("tenure.db"))
		w.fillWithData()
		w.writePrinted(filepath.Join(dir, "sqlite.printed.json"))
		w.copyFile(filepath.Join(dir, "sqlite.db"))
	})
	t.Run("etcd", func(t *testing.T) {
		c, hosts := startEtcd(t, etcdtest.Options{Members: 1})
		w := newWorldOver(t, t.TempDir(), "")
		w.over("etcd://" + hosts)
		w.fillWithData()
		w.writePrinted(filepath.Join(dir, "etcd.printed.json"))
		writeJSON(t, filepath.Join(dir, "etcd.json"), etcdGateway{t, c.Endpoints()[0]}.dump())
	})
}

// over sets the store of a world.
func (w *world) over(url string) {
	w.store = url
	w.env = append(w.env, "TENURE_STORE="+url)
}

// fillWithData creates every kind of stored data. When it returns, all members are alive, and
// nobody writes any more.
func (w *world) fillWithData() {
	w.t.Helper()
	run := func(election, id string, args ...string) *proc {
		return w.start(slices.Concat([]string{"run", election, "--id", id, "--endpoint", "10.0.0.1:80", "--ttl", "1h"}, args,
			[]string{"--", "sleep", "3600"})...)
	}
	lead := func(election, id string, args ...string) *proc {
		p := run(election, id, args...)
		p.stderr.await(p, "elected, token")
		return p
	}
	await := func(election, id string, args ...string) {
		run(election, id, args...)
		w.awaitCandidate(id)
	}
	w.look(func(st store.Store) error {
		ctx := w.t.Context()
		order := func(why string) tenure.Reason { return tenure.Reason{By: "operations", Why: why} }
		check := func(err error) {
			if err != nil {
				w.t.Helper()
				w.t.Fatal(err)
			}
		}
		leader := func(election string) tenure.Leader {
			l, _, err := tenure.NewView(st, election).Read(ctx)
			check(err)
			return l
		}

		lead(dataJobs, "a")
		await(dataJobs, "b/ü")
		await(dataJobs, "c 1%", "--priority", "-1")
		for _, to := range []string{"b/ü", "c 1%"} {
			_, err := tenure.NewView(st, dataJobs).Transfer(ctx, leader(dataJobs).Token, to, order("its host is 100% ready"))
			check(err)
		}

		lead(dataPaused, "p")
		check(tenure.NewView(st, dataPaused).Pause(ctx, order("until Monday: ½ of the disks")))

		lead(dataDrained, "d")
		await(dataDrained, "e")
		check(tenure.Drain(ctx, st, "d", order("new kernel")))
		testenv.Eventually(w.t, "e leads", func() bool { return leader(dataDrained).Member == "e" })

		victim := lead(dataDeposed, "v")
		w.awaitHistory(st, dataDeposed, 1)
		await(dataDeposed, "w")
		victim.signal(syscall.SIGSTOP) // so that it cannot confirm that it has stopped
		check(tenure.NewView(st, dataDeposed).Depose(ctx, leader(dataDeposed).Token, order("hangs")))

		w.nodes()
		w.announce()
		w.awaitHistory(st, dataJobs, 3)
		w.awaitHistory(st, dataDrained, 2)
		testenv.Eventually(w.t, "all are candidates again", func() bool {
			all, err := tenure.Survey(ctx, st)
			check(err)
			n := 0
			for _, s := range all {
				n += len(s.Candidates)
			}
			return n == 3+1+2+2+1+1
		})
		return nil
	})
}

// nodes starts two nodes of a cluster, and publishes values on them.
func (w *world) nodes() {
	w.t.Helper()
	for id, values := range map[string][]string{
		"n/1": {"load", "0.3", "shards/1 100%", "ü", "empty", ""},
		"n 2": {"load", "\x00\xff"},
	} {
		led := make(chan struct{})
		n, _ := w.nodeOf(dataCluster, id, cluster.Options{
			Endpoint: "10.0.0.2:80", Version: "1.2", Tags: map[string]string{"zone": "b/ü"}, TTL: time.Hour, NodeTTL: time.Hour, Tick: time.Hour,
			NeverLead: id != "n/1",
			Leader: func(context.Context, tenure.Term) error {
				close(led) // the first tick comes at once, the next in an hour
				return nil
			},
		})
		put(w.t, n, values...)
		if id == "n/1" {
			<-led
		}
	}
}

// announce starts a leader that publishes an announcement, and writes a value under its term.
func (w *world) announce() {
	w.t.Helper()
	st, err := stores.OpenToWrite(context.WithoutCancel(w.t.Context()), w.store)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = st.Close() }) // all data is written
	m, err := tenure.Join(w.t.Context(), st, tenure.Options{ID: "l", TTL: time.Hour})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = m.Close() })
	l, err := m.Campaign(w.t.Context(), dataAnnounced, tenure.CampaignOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	if err := l.Announce(w.t.Context(), []byte(dataAnnouncement)); err != nil {
		w.t.Fatal(err)
	}
	if _, err := l.Commit(w.t.Context(), store.Tx{Then: []store.Op{store.Put(dataKey, []byte(dataValue), store.NoLease)}}); err != nil {
		w.t.Fatal(err)
	}
}

// awaitHistory waits until the history has this number of terms, and all but the last have ended.
func (w *world) awaitHistory(st store.Store, election string, terms int) {
	w.t.Helper()
	testenv.Eventually(w.t, "history of "+election, func() bool {
		all, err := tenure.NewView(st, election).History(w.t.Context())
		return err == nil && len(all) == terms && !slices.ContainsFunc(all[:terms-1], func(p tenure.PastTerm) bool { return p.Cause == "" }) &&
			!all[terms-1].From.IsZero()
	})
}

// answer is the output of a command.
type answer struct {
	Args   []string          `json:"args"`
	Values []json.RawMessage `json:"values"`
}

// writePrinted saves the output of the reading commands for the data.
func (w *world) writePrinted(file string) {
	w.t.Helper()
	var all []answer
	for _, args := range [][]string{
		{"status"}, {"leader", dataJobs}, {"history", dataJobs}, {"history", dataDrained}, {"history", dataDeposed},
		{"nodes", dataCluster}, {"state", "list", dataCluster}, {"state", "get", dataCluster, "n/1", "shards/1 100%"},
	} {
		all = append(all, answer{args, w.prints(args)})
	}
	writeJSON(w.t, file, all)
}

func (w *world) prints(args []string) (values []json.RawMessage) {
	w.t.Helper()
	for line := range strings.Lines(w.do(append(args, "--json")...).expect(0).stdout.String()) {
		values = append(values, json.RawMessage(line))
	}
	return values
}

func writeJSON(t testing.TB, file string, value any) {
	t.Helper()
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(value); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, text.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}

// copyFile copies the file of an SQLite store that is in use. It changes the copy so that another
// host seems to have written it. Otherwise the leases would expire by this host's clock before a
// test opens the copy.
func (w *world) copyFile(to string) {
	w.t.Helper()
	for _, suffix := range []string{"", "-wal"} {
		// This process must open the file only through SQLite.
		if out, err := exec.CommandContext(w.t.Context(), "cp", w.path("tenure.db"+suffix), to+suffix).CombinedOutput(); err != nil {
			w.t.Fatalf("%v: %s", err, out)
		}
	}
	st, err := stores.OpenToWrite(w.t.Context(), "sqlite:"+to)
	if err != nil {
		w.t.Fatal(err)
	}
	if err := st.Close(); err != nil { // the last close writes the log into the file
		w.t.Fatal(err)
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		w.t.Fatal(err)
	}
	data, err := os.ReadFile(to)
	if err != nil {
		w.t.Fatal(err)
	}
	boot = bytes.TrimSpace(boot)
	for digit := byte('0'); bytes.Contains(data, boot); digit++ { // a different host each time
		data = bytes.Replace(data, boot, bytes.Repeat([]byte{digit}, len(boot)), 1)
	}
	if err := os.WriteFile(to, data, 0o644); err != nil {
		w.t.Fatal(err)
	}
	for _, beside := range []string{"-wal", "-shm", "-bell"} {
		if err := os.RemoveAll(to + beside); err != nil {
			w.t.Fatal(err)
		}
	}
}
