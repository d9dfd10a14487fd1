package bench

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// programs measures what each store adds to a program, and what an idle process uses.
func (b *bench) programs(t *testing.T) *table {
	file, etcd := storeenv.Own(t, storeenv.SQLite), storeenv.Own(t, storeenv.Etcd)
	var jobs []job
	add := func(title string, line func() []string, nothing ...string) {
		info, err := os.Stat(nothing[0])
		testenv.Check(t, err)
		var starts sample
		for range b.few() { // now, because the jobs run together
			began := time.Now()
			testenv.Check(t, exec.CommandContext(t.Context(), nothing[0], nothing[1:]...).Run())
			starts.add(time.Since(began))
		}
		jobs = append(jobs, job{title, func(t *testing.T) []any {
			return append([]any{title, fmt.Sprintf("%.1f MB", float64(info.Size())/1e6), starts}, b.resting(t, line)...)
		}})
	}
	for _, p := range []struct{ title, tag, where string }{
		{"the store in memory", "memory", "-"}, {"SQLite", "sqlite", addrOf(file)}, {"etcd", "etcd", addrOf(etcd)},
	} {
		path := build(t, ".", "-tags", p.tag, "./testdata/member")
		add("with "+p.title+" alone", func() []string { return []string{path, p.where} }, path)
	}
	add("`tenure run` over SQLite", b.runLine(file), b.tenure, "version")
	add("`tenure run` over etcd", b.runLine(etcd), b.tenure, "version")
	method := fmt.Sprintf("%s starts. CPU over %v, as a share of one core.", spread(b.few()), b.window/2)
	return newTable(method, "program", "binary", "start", "memory, waiting", "CPU, waiting", "CPU, leading").fill(t, true, jobs)
}

// resting returns the memory and the CPU of a process that waits, and the CPU of one that leads.
func (b *bench) resting(t *testing.T, line func() []string) []any {
	works := make(chan printed, 2)
	leader := start(t, works, line()...)
	receive(t, works, "the first process works")
	waiting := start(t, works, line()...)
	drain(t.Context(), 2*time.Second) // the start is not idle time
	cpu := (*process).CPUTime
	waited, led := cpu(waiting), cpu(leader)
	span := b.window / 2
	drain(t.Context(), span)
	if waiting.HasEnded() || leader.HasEnded() {
		t.Fatal("a process has ended")
	}
	share := func(used time.Duration) string { return fmt.Sprintf("%.2f %%", 100*used.Seconds()/span.Seconds()) }
	return []any{resident(t, waiting.Process), share(cpu(waiting) - waited), share(cpu(leader) - led)}
}

// serve measures how long new servers of "tenure serve" need until one serves, and until the first
// leader works.
func (b *bench) serve(t *testing.T) *table {
	tab := newTable(fmt.Sprintf("Median of %d.", b.failOvers), "servers", "the first server serves", "the first leader works")
	for _, n := range []int{1, 3} {
		var serving, leading sample
		for range b.failOvers {
			ok := t.Run(strconv.Itoa(n), func(t *testing.T) {
				addrs := testenv.Addresses(t, 2*n)
				clients := addrs[:n]
				var peers []string
				for i, addr := range addrs[n:] {
					peers = append(peers, fmt.Sprintf("s%d=%s", i, addr))
				}
				serves, works, began := make(chan printed, n), make(chan printed, 1), time.Now()
				for i, addr := range clients {
					server := start(t, serves, b.tenure, "serve", "--name", fmt.Sprint("s", i), "--data", t.TempDir(),
						"--client", addr, "--peers", strings.Join(peers, ","))
					t.Cleanup(server.Kill) // a clean end waits for the other servers
				}
				serving.add(receive(t, serves, "a server serves").at.Sub(began))
				start(t, works, b.runLine(&storeenv.Store{URL: "etcd://" + strings.Join(clients, ",")})()...)
				leading.add(receive(t, works, "a leader works").at.Sub(began))
			})
			if !ok {
				t.FailNow()
			}
		}
		tab.row(n, inSeconds(serving.p(50).Seconds()), inSeconds(leading.p(50).Seconds()))
	}
	return tab
}

func inSeconds(s float64) string { return fmt.Sprintf("%.1f s", s) }
