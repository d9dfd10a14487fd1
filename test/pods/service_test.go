package pods

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/measured"
)

// A visit is a request, and the pod that has answered it, if any.
type visit struct {
	sent, answered time.Time
	pod            string
}

const visitEvery = 50 * time.Millisecond

// visitAll sends requests at a steady rate, however long each takes. stop returns them in their order.
func visitAll(t *testing.T, url string) (stop func() []visit) {
	var visits []*visit
	var all sync.WaitGroup
	done := make(chan struct{})
	all.Go(func() {
		for ticks := time.Tick(visitEvery); ; {
			select {
			case <-done:
				return
			case <-ticks:
				v := &visit{sent: time.Now()}
				visits = append(visits, v)
				all.Go(func() { v.pod, v.answered = get(url), time.Now() })
			}
		}
	})
	stop = sync.OnceValue(func() (list []visit) {
		close(done)
		all.Wait()
		for _, v := range visits {
			list = append(list, *v)
		}
		return list
	})
	t.Cleanup(func() { stop() })
	return stop
}

// idle returns for how long the pod of a visit had not worked. ok is false if it had never worked.
func (w work) idle(v visit) (d time.Duration, ok bool) {
	for _, s := range slices.Backward(w) {
		if s.pod == v.pod && s.begin.Before(v.answered) {
			return max(0, v.sent.Sub(s.end)), true
		}
	}
	return 0, false
}

// TestTheServiceFollowsTheLeader sends requests to the program, and to a second container that answers in every pod.
func TestTheServiceFollowsTheLeader(t *testing.T) {
	t.Parallel()
	m := newTeam(t, setup{Tenure: true, Witness: true})
	address := m.service("app")
	reached := func() {
		leader := m.working().pod
		m.await("the Service reaches the leader", func() bool { return get("http://"+address) == leader })
	}
	transfer := func(pod string) {
		m.kubectl("exec", pod, "-c", "app", "--", "/opt/tenure/tenure", "transfer", "app", "--to", m.standby(), "--yes")
	}
	table := "| hand-overs | failed requests, median | failed requests, maximum | requests fail for, median | requests fail for, maximum | a pod that has stopped gets requests for |\n" +
		"|---|---|---|---|---|---|\n"
	for _, kind := range []struct {
		name   string
		count  int
		happen func(pod string)
	}{
		{"10 by `tenure transfer`", 10, transfer},
		{"10 by deleting the leader's pod", 10, m.deletePod},
		{"1 by killing its container", 1, m.kill},
	} {
		reached()
		first := m.working()
		var failed []int
		var down []time.Duration
		var stale time.Duration
		for range kind.count {
			program, witness := visitAll(t, "http://"+address), visitAll(t, "http://"+address+":81")
			strike(m, kind.happen)
			reached()
			time.Sleep(measured.Slack) // a request that still goes astray counts too

			lost := slices.DeleteFunc(program(), func(v visit) bool { return v.pod != "" })
			failed, down = append(failed, len(lost)), append(down, 0)
			if len(lost) > 0 {
				down[len(down)-1] = lost[len(lost)-1].sent.Sub(lost[0].sent) + visitEvery
			}
			answered := slices.DeleteFunc(witness(), func(v visit) bool { return v.pod == "" })
			if len(answered) == 0 {
				t.Fatal("no witness has answered")
			}
			w := m.work()
			for _, v := range answered {
				idle, ok := w.idle(v)
				if !ok {
					t.Fatalf("a request has reached %s, which had never worked", v.pod)
				}
				stale = max(stale, idle)
			}
		}
		m.expect(first, kind.count)
		// After a kill, the label stays until the kubelet has started the container again.
		if limit := 2 * measured.Slack; stale > limit {
			t.Errorf("%s: a request has reached a pod %v after the end of its work, want at most %v", kind.name, stale, limit)
		}
		slices.Sort(failed)
		slices.Sort(down)
		table += fmt.Sprintf("| %s | %d | %d | %s | %s | %s |\n",
			kind.name, failed[kind.count/2], slices.Max(failed), seconds(down[kind.count/2]), seconds(slices.Max(down)), seconds(stale))
	}
	publish(t, "service-pods", true, fmt.Sprintf("%s\n*With %d requests a second, %s.*\n", table, time.Second/visitEvery, load(t)))
}
