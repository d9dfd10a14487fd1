package bench

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// rival is one row of the table of outages.
type rival struct {
	kind           storeenv.Kind
	name, settings string
	ttl, renewal   time.Duration
	// shortest is the first outage to try, in twelfths of the TTL.
	shortest int
	// quick says that a takeover takes so little time that the start of another trial would show in it.
	quick bool
	// enrol starts candidates, and returns when the first one leads.
	enrol func(t *testing.T, s *storeenv.Store, n int) exposed
}

// exposed is an election whose store or leader can fail.
type exposed struct {
	proxies []*testenv.Proxy // all ways to the store
	// lasted reports whether the first term still goes on.
	lasted func() bool
	// fail makes the host of the first leader fail, and returns the time until the next one leads.
	fail func() time.Duration
}

// outages compares the longest outage of the store that a leader survives, and the takeover after a host's failure.
func (b *bench) outages(t *testing.T) *table {
	usual, err := tenure.Options{TTL: b.ttl}.Bounds()
	testenv.Check(t, err)
	long, beat := 12*b.ttl, b.ttl*3/10
	rivals := []rival{
		b.members(storeenv.Etcd, b.ttl, usual.Round, 0),
		program(storeenv.Etcd),
		b.members(storeenv.Etcd, long, beat, beat),
		b.members(storeenv.Etcd, long, time.Second, time.Second),
		etcdsPackage(b.ttl),
		etcdsPackage(long),
		b.members(storeenv.Kube, b.ttl, usual.Round, 0),
		program(storeenv.Kube),
		b.members(storeenv.Kube, long, time.Second, time.Second),
		clientGo(clientGoTimes{b.ttl, b.ttl * 2 / 3, b.ttl * 2 / 15}), // Tenure's TTL, in the proportions of the next row
		clientGo(b.clientGoTimes()),
		clientGo(clientGoTimes{long, long - 2*beat, beat}),
	}
	if !b.timed { // one of each kind
		rivals = []rival{b.members(storeenv.Etcd, b.ttl, time.Second, time.Second), etcdsPackage(b.ttl), clientGo(b.clientGoTimes())}
	}
	var jobs []job
	for i, r := range rivals {
		jobs = append(jobs, job{r.name, func(t *testing.T) []any {
			storeenv.Shared(t, storeenv.Kube) // its start takes all processors
			drain(t.Context(), time.Duration(i)*atRest)
			var outage string
			var takeovers sample
			runAll(true, func() { outage = b.longestOutage(t, r) }, func() { takeovers = b.hostFailures(t, r) })
			if len(takeovers) == 0 {
				return []any{titles[r.kind], r.name, asSetting(r.ttl), r.settings, outage, noSample, noSample}
			}
			return []any{titles[r.kind], r.name, asSetting(r.ttl), r.settings, outage, inSeconds(takeovers.p(50).Seconds()), inSeconds(takeovers.p(100).Seconds())}
		}})
	}
	method := fmt.Sprintf("Outages grow by a twelfth of the TTL, and begin just before a renewal. Each row has %d failed hosts.", b.hostFailuresOfEach())
	return newTable(method, "store", "election", "TTL", "other settings", "longest outage survived", "median takeover", "longest takeover").fill(t, true, jobs)
}

func (p plan) hostFailuresOfEach() int { return 2*p.failOvers - 1 }

// settled returns the time of the first renewal after the other trials have started.
func (b *bench) settled(r rival) time.Duration { return (b.settle / 2).Truncate(r.renewal) + r.renewal }

// longestOutage tries outages of several lengths, each on an election of its own.
func (b *bench) longestOutage(t *testing.T, r rival) string {
	var lengths []time.Duration
	for n := r.shortest; n < 12 && (b.timed || n == r.shortest); n++ {
		lengths = append(lengths, r.ttl*time.Duration(n)/12)
	}
	survived := make([]bool, len(lengths))
	trials(t, "outage", len(lengths), func(t *testing.T, i int) {
		e := r.enrol(t, storeenv.Shared(t, r.kind), 2)
		drain(t.Context(), b.settled(r)-max(r.renewal/10, 200*time.Millisecond))
		for _, p := range e.proxies {
			p.Cut()
		}
		drain(t.Context(), lengths[i])
		for _, p := range e.proxies {
			p.Heal()
		}
		drain(t.Context(), r.ttl-lengths[i]+time.Second) // a term that is not renewed has ended by then
		survived[i] = e.lasted()
	})
	if lost := slices.Index(slices.Concat(survived, []bool{false}), false); lost > 0 {
		return inSeconds(lengths[lost-1].Seconds())
	}
	return "under " + inSeconds(lengths[0].Seconds())
}

// hostFailures measures takeovers among three candidates, at moments that are spread between two renewals.
func (b *bench) hostFailures(t *testing.T, r rival) sample {
	times := make(sample, b.hostFailuresOfEach())
	trials(t, "host", len(times), func(t *testing.T, i int) {
		rest := b.settled(r)
		if r.quick {
			drain(t.Context(), b.settle) // the other trials start
			b.failing.Lock()
			defer b.failing.Unlock()
			rest = atRest
		}
		e := r.enrol(t, storeenv.Shared(t, r.kind), 3)
		drain(t.Context(), rest+r.renewal*time.Duration(i)/time.Duration(len(times)+1))
		if e.lasted() {
			times[i] = e.fail()
		} else if b.timed {
			t.Error("the first term has ended without a fault; is the machine busy?")
		}
	})
	return slices.DeleteFunc(times, func(d time.Duration) bool { return d <= 0 })
}

// trials runs subtests at the same time. They start one after the other, so that the processors are not all busy.
func trials(t *testing.T, name string, n int, trial func(*testing.T, int)) {
	var all []func()
	for i := range n {
		all = append(all, func() {
			drain(t.Context(), time.Duration(i)*time.Second)
			t.Run(name, func(t *testing.T) { trial(t, i) })
		})
	}
	runAll(true, all...)
}

// members are processes of "tenure run", with peers if there is a timeout. A host's failure freezes the process, and cuts its link.
func (b *bench) members(kind storeenv.Kind, ttl, heartbeat, timeout time.Duration) rival {
	r := rival{kind: kind, name: "Tenure", settings: "none", ttl: ttl, renewal: heartbeat, shortest: 5}
	flags := []string{"--ttl", ttl.String()}
	if timeout != 0 {
		r.name, r.shortest, r.quick = "Tenure with peers", 9, true
		r.settings = "peer timeout " + asSetting(timeout)
		flags = append(flags, "--peer-listen", "127.0.0.1", "--peer-timeout", timeout.String())
	}
	r.enrol = func(t *testing.T, s *storeenv.Store, n int) (e exposed) {
		works, first := make(chan printed, n), (*process)(nil)
		terms := t.TempDir() + "/terms" // has a line for each term
		for i := range n {
			link := s.Link()
			e.proxies = append(e.proxies, link.Proxy)
			p := start(t, works, slices.Concat([]string{b.tenure, "run", "n", "--store", link.URL, "--id", newName()}, flags,
				[]string{"--", "sh", "-c", `echo $$ >>"$0"; ` + worker, terms})...)
			if i == 0 {
				first = p
				receive(t, works, "the first process works")
			}
		}
		if timeout != 0 {
			awaitDeputies(t, s, 2) // the leader, and the next in line
		}
		e.lasted = func() bool { return isOnlyWorker(t, terms) }
		e.fail = func() time.Duration {
			failed := time.Now()
			e.proxies[0].Cut()
			testenv.Check(t, first.Signal(syscall.SIGSTOP))
			defer e.proxies[0].Heal()
			defer first.stop(syscall.SIGKILL)
			return receive(t, works, "the next process works").at.Sub(failed)
		}
		return e
	}
	return r
}

// program is a Go program with default options.
func program(kind storeenv.Kind) rival {
	defaults, _ := tenure.Options{}.Bounds() // the defaults are valid
	return rival{kind, "Tenure in a program", "none", tenure.DefaultTTL, defaults.Round, 5, false, func(t *testing.T, s *storeenv.Store, n int) (e exposed) {
		election, terms := newName(), make(chan tenure.Term, n)
		for i := range n {
			proxy := testenv.ProxyTo(t, addrOf(s))
			e.proxies = append(e.proxies, proxy)
			m, err := joinPatiently(t.Context(), open(t, s, proxy.Addr), tenure.Options{Logger: slog.New(slog.DiscardHandler)})
			testenv.Check(t, err)
			var leading sync.WaitGroup
			t.Cleanup(func() { leading.Wait(); _ = m.Close() }) // reports the sessions that have expired
			leading.Go(func() {
				_ = m.Lead(t.Context(), election, func(ctx context.Context, term tenure.Term) error { // ends with the test
					select {
					case terms <- term:
					default:
					}
					<-ctx.Done()
					return nil
				}, tenure.LeadOptions{})
			})
			if i == 0 {
				e.lasted = receive(t, terms, "the first member leads").Held
			}
		}
		e.fail = func() time.Duration {
			failed := time.Now()
			e.proxies[0].Cut()
			defer e.proxies[0].Heal()
			receive(t, terms, "the next member leads")
			return time.Since(failed)
		}
		return e
	}}
}

// awaitDeputies waits until n members have appointed a deputy.
func awaitDeputies(t *testing.T, s *storeenv.Store, n int) {
	st := open(t, s, addrOf(s))
	defer st.Close() //nolint:errcheck // an open store could help to end a lease
	testenv.Eventually(t, "members have deputies", func() bool {
		drain(t.Context(), 200*time.Millisecond) // each question costs the server a read
		found, err := st.List(t.Context(), store.Prefix(keyspace.DeputiesPrefix))
		return err == nil && len(found.Entries) >= n
	})
}

// isOnlyWorker reports whether a file has the ID of just one process, and that process lives.
func isOnlyWorker(t *testing.T, file string) bool {
	text, err := os.ReadFile(file)
	testenv.Check(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	return err == nil && syscall.Kill(pid, 0) == nil
}

func etcdsPackage(ttl time.Duration) rival {
	return rival{storeenv.Etcd, concurrencyTitle, "none", ttl, ttl / 3, 4, false, func(t *testing.T, s *storeenv.Store, n int) exposed {
		proxy := testenv.ProxyTo(t, addrOf(s))
		f, err := concurrencyPackage{[]string{"http://" + proxy.Addr}, ttl}.enrol(t.Context(), n)
		testenv.Check(t, err)
		done := f.(*concurrencyField).sessions[0].Done()
		return expose(t, f, proxy, func() bool {
			select {
			case <-done:
				return false
			default:
				return true
			}
		})
	}}
}

func clientGo(times clientGoTimes) rival {
	settings := fmt.Sprintf("renew deadline %s, retry period %s", asSetting(times.renew), asSetting(times.retry))
	return rival{storeenv.Kube, "client-go", settings, times.lease, times.retry, 4, false, func(t *testing.T, s *storeenv.Store, n int) exposed {
		proxy := testenv.ProxyTo(t, addrOf(s))
		f, err := times.enrol(t.Context(), kubeConfig(s, proxy.Addr), n)
		testenv.Check(t, err)
		return expose(t, f, proxy, func() bool { return !f.(*clientGoField).stopped.Load() })
	}}
}

func expose(t *testing.T, f field, proxy *testenv.Proxy, lasted func() bool) exposed {
	t.Cleanup(func() { _ = f.close() }) // reports the sessions that have expired
	return exposed{[]*testenv.Proxy{proxy}, lasted, func() time.Duration {
		took, err := f.crash(t.Context())
		testenv.Check(t, err)
		return took
	}}
}

// asSetting formats a time that is chosen, and not measured.
func asSetting(d time.Duration) string { return fmt.Sprintf("%.3g s", d.Seconds()) }
