//go:build linux

package test

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
)

// TestMeasureStores measures the same over every store, one after the other: hand-overs of "tenure bench" beside
// the store's own floor, and fail-overs after the death of the leader's process and of its host.
func TestMeasureStores(t *testing.T) {
	if !*measureFlag {
		t.Skip("takes minutes; use -measure")
	}
	var rows []string
	for _, tt := range []struct {
		name  string
		start func(t *testing.T) *world
	}{
		{"SQLite", func(t *testing.T) *world { return newWorld(t) }},
		{"PostgreSQL", func(t *testing.T) *world {
			srv := testenv.Own(t, func(ctx context.Context) (*pgtest.Server, error) { return pgtest.Start(ctx) })
			return newWorldOver(t, t.TempDir(), srv.URL("postgres"))
		}},
		{"Redis", func(t *testing.T) *world {
			srv := testenv.Own(t, func(ctx context.Context) (*redistest.Server, error) { return redistest.Start(ctx) })
			return newWorldOver(t, t.TempDir(), "redis://"+srv.Addr())
		}},
		{"NATS", func(t *testing.T) *world { return newWorldOver(t, t.TempDir(), testenv.Own(t, natstest.Start).URL()) }},
		{"Consul", func(t *testing.T) *world {
			srv := testenv.Own(t, func(ctx context.Context) (*consultest.Server, error) { return consultest.Start(ctx) })
			return newWorldOver(t, t.TempDir(), "consul://"+srv.Addr())
		}},
		{"etcd, three servers", func(t *testing.T) *world {
			_, hosts := startEtcd(t, etcdtest.Options{Members: 3})
			return newWorldOver(t, t.TempDir(), "etcd://"+hosts)
		}},
		{"Kubernetes", func(t *testing.T) *world {
			srv := testenv.Own(t, kubetest.Start)
			w := newWorldOver(t, t.TempDir(), "kube://default/jobs")
			if err := srv.Config(w.path("config"), kubetest.Admin); err != nil {
				t.Fatal(err)
			}
			t.Setenv("KUBECONFIG", w.path("config"))
			w.env = append(w.env, "KUBECONFIG="+w.path("config"))
			return w
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := tt.start(t)
			floor := seen(t, w, 100)
			var found struct {
				HandOver struct{ P50, P99 float64 }
				Beyond   struct{ P50 float64 } `json:"beyondTTL"`
			}
			bench := w.do("bench", "--json", "--quiet", "-n", "100", "--fail-overs", "5").expect(0)
			if err := json.Unmarshal([]byte(bench.stdout.String()), &found); err != nil {
				t.Fatal(err)
			}
			killed := successions(t, syscall.SIGKILL, 50, w.works())
			ms := func(d time.Duration) string { return fmt.Sprintf("%.1f", d.Seconds()*1000) }
			rows = append(rows, fmt.Sprintf("| %s | %s / %s ms | %.1f / %.1f ms | %s / %s ms | TTL + %.0f ms |", tt.name,
				ms(quantile(floor, 0.5)), ms(quantile(floor, 0.99)), found.HandOver.P50*1000, found.HandOver.P99*1000,
				ms(quantile(killed, 0.5)), ms(quantile(killed, 0.99)), found.Beyond.P50*1000))
		})
	}
	t.Log("store | a put until a watch shows it | hand-over | the process is killed | the host fails")
	for _, row := range rows {
		t.Log(row)
	}
}

// works starts members that all compete with the same command.
func (w *world) works() func() *exec.Cmd {
	n := 0
	return func() *exec.Cmd {
		n++
		cmd := exec.Command(self(w.t), "run", "n", "--id", fmt.Sprint("m", n), "--", "sh", "-c", "echo works; exec sleep 1000")
		cmd.Env, cmd.Dir = w.env, w.dir
		return cmd
	}
}

// TestMeasureConsulLock measures hand-overs after a TERM signal, beside those of "consul lock" with its defaults.
func TestMeasureConsulLock(t *testing.T) {
	if !*measureFlag {
		t.Skip("takes minutes; use -measure")
	}
	binary, err := consultest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	srv := testenv.Own(t, func(ctx context.Context) (*consultest.Server, error) { return consultest.Start(ctx) })
	w := newWorldOver(t, t.TempDir(), "consul://"+srv.Addr())
	for _, tt := range []struct {
		name   string
		rounds int
		start  func() *exec.Cmd
	}{
		{"tenure run", 100, w.works()},
		{"consul lock", 10, func() *exec.Cmd {
			return exec.Command(binary, "lock", "-http-addr=http://"+srv.Addr(), "peers", "echo works; exec sleep 1000")
		}},
	} {
		sample := successions(t, syscall.SIGTERM, tt.rounds, tt.start)
		t.Logf("%-12s p50 %8v  max %8v  of %d", tt.name, quantile(sample, 0.5).Round(100*time.Microsecond),
			quantile(sample, 1).Round(100*time.Microsecond), len(sample))
	}
}

// seen measures the time from a call that writes a key until a watch of another client shows it. No hand-over can
// be faster.
func seen(t *testing.T, w *world, rounds int) (sample []time.Duration) {
	t.Helper()
	open := func() store.Store {
		st, err := stores.OpenToWrite(t.Context(), w.store)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = st.Close() })
		return st
	}
	writer, reader := open(), open()
	shown := make(chan time.Time, rounds+1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		defer close(shown)
		for batch, err := range store.Follow(ctx, reader, "floor", nil) {
			if err != nil {
				return
			}
			if len(batch.Events) > 0 || batch.Listed {
				shown <- time.Now()
			}
		}
	}()
	<-shown // the watch has begun
	for i := range rounds {
		time.Sleep(50 * time.Millisecond) // as between hand-overs
		began := time.Now()
		if _, err := writer.Commit(ctx, store.Tx{Then: []store.Op{store.Put("floor", fmt.Append(nil, i), store.NoLease)}}); err != nil {
			t.Fatal(err)
		}
		sample = append(sample, (<-shown).Sub(began))
	}
	slices.Sort(sample)
	return sample
}
