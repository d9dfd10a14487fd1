//go:build unix

package languages

import (
	"flag"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

var broker = flag.String("broker", "", "the `URL` of an empty broker for one test of Celery; by default each test starts Redis")

// newCelery starts a broker and a worker.
func newCelery(t *testing.T) (w *world, worker *program) {
	t.Helper()
	w = newProject(t, "celery")
	url := *broker
	if url == "" {
		url = "redis://" + redistest.New(t).Addr()
	}
	w.env = append(w.env, "BROKER="+url)
	return w, w.start("sh", "-c", "exec celery -A tasks worker --pool solo --prefetch-multiplier 1")
}

func (w *world) startBeat() *program {
	w.t.Helper()
	return w.start("sh", "-c", "exec "+commands(w.t, "frameworks", "Celery beat"))
}

func TestRecipeForCeleryBeat(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	w, worker := newCelery(t)
	sent := regexp.MustCompile(`sent with token \d+\.`)
	senders := func() []string { return slices.Compact(sent.FindAllString(worker.out.String(), -1)) }

	leader := w.startBeat()
	for i, end := range []func(*program){(*program).stop, (*program).Kill, (*program).stop} {
		testenv.Eventually(t, "the next beat sends", func() bool { return len(senders()) > i })
		standby := w.startBeat()
		worker.await(senders()[i], 5) // a second beat would have begun by now
		if got := senders(); len(got) != i+1 {
			t.Fatalf("two beats have sent side by side: %q", got)
		}
		end(leader)
		leader = standby
	}
	if files := w.shell("ls"); strings.Contains(files, "celerybeat-schedule") {
		t.Errorf("beat keeps a file, which is stale in its next term:\n%s", files)
	}
}

// The task of each minute falls due while no beat runs. The next beat gets TERM while it sends that task, and starts again.
func TestRecipeForCeleryBeatSendsADueTaskOnce(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	w, worker := newCelery(t)
	first := w.startBeat()
	worker.await("sent with token", 1)
	first.stop()
	stopped := time.Now().Truncate(time.Minute)
	w.shell("celery -A tasks call tasks.report --queue tenure.beat.beat; celery -A tasks call tasks.mark")
	worker.await("marked", 1)
	time.Sleep(time.Until(stopped.Add(time.Minute))) // a task falls due while no beat runs

	w.env = append(w.env, "TERM_WHILE_SENDING=1")
	next := w.startBeat()
	next.await("dropping a foreign message", 1)
	since := func() string { _, after, _ := strings.Cut(worker.out.String(), "marked"); return after }
	testenv.Eventually(t, "the next beat sends for a while", func() bool { return strings.Count(since(), "sent with token") >= 5 })
	due := int(time.Since(stopped) / time.Minute)
	if n := strings.Count(since(), "the minute's task"); n < 1 || n > due {
		t.Errorf("the task was sent %d times, and was due %d times", n, due)
	}
	if n := strings.Count(next.out.String(), "is starting"); n < 2 {
		t.Errorf("beat has started %d times: it has ignored TERM", n)
	}
}

// Beat is killed immediately after it has sent a task, and "tenure run" starts it again.
func TestRecipeForCeleryBeatRepeatsNoTaskAfterAKill(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	w, worker := newCelery(t)
	w.env = append(w.env, "KILL_AFTER_SENDING=1")
	beat := w.startBeat()
	worker.await("the fatal task", 1)
	beat.await("is starting", 2)
	worker.await("sent with token", 3)
	if n := strings.Count(worker.out.String(), "the fatal task"); n != 1 {
		t.Errorf("the task was sent %d times", n)
	}
}
