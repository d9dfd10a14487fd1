package bench

import (
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// programs measures the size, the start and the idle use of programs that lead, and of other commands that hold a lock.
func (b *bench) programs(t *testing.T) *table {
	file, etcd, consul := storeenv.Own(t, storeenv.SQLite), storeenv.Own(t, storeenv.Etcd), storeenv.Own(t, storeenv.Consul)
	var jobs []job
	add := func(title string, line func() []string) {
		info, err := os.Stat(line()[0])
		testenv.Check(t, err)
		times := starts(t, b.few(), line) // now, because the jobs run together
		jobs = append(jobs, job{title, func(t *testing.T) []any {
			return append([]any{title, fmt.Sprintf("%.3g MB", float64(info.Size()/1e3)/1e3), times}, b.resting(t, line)...)
		}})
	}
	for _, p := range []struct{ title, tag, where string }{
		{"the store in memory", "memory", "-"}, {"SQLite", "sqlite", addrOf(file)}, {"etcd", "etcd", addrOf(etcd)},
	} {
		add("a Go program with "+p.title, always([]string{build(t, ".", nil, "-tags", p.tag, "./testdata/member"), p.where}))
	}
	add("`tenure run` over SQLite", b.runLine(file))
	add("`tenure run` over etcd", b.runLine(etcd))
	add("`tenure run` over Consul", b.runLine(consul))
	add("`flock -o`, to compare", always(flockLine(t, nil)))
	add("`consul lock`, to compare", always(consulLockLine(t, consul)))
	method := fmt.Sprintf("Median of %d starts. CPU over %s, as a share of one core.", b.few(), asSetting(b.window/2))
	return newTable(method, "program", "binary", "start", "memory, waiting", "CPU, waiting", "CPU, leading").fill(t, true, jobs)
}

func always(line []string) func() []string { return func() []string { return line } }

// starts measures the time from the start of a process until the first output of its work. It has no competitor.
// One more start comes first, which creates the store and brings the program into the page cache.
func starts(t *testing.T, rounds int, line func() []string) (s sample) {
	for range 1 + rounds {
		works, began := make(chan printed, 1), time.Now()
		p := start(t, works, line()...)
		s.add(receive(t, works, "the process works").at.Sub(began))
		drain(t.Context(), term) // until it handles signals, and so frees its lock
		p.stop(syscall.SIGTERM)
	}
	return s[1:]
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
