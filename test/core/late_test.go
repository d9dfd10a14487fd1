package core_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// Late work ends its process, so each scene runs in a process of its own, in virtual time. The scene prints the time ten times a
// second, from the end of the term. So the last line shows when the process has died.

const (
	sceneVariable = "TENURE_TEST_LATE_SCENE"
	sceneDrain    = 20 * time.Second
	never         = time.Hour
	defaultTrust  = 11350 * time.Millisecond
	stopTime      = 3250 * time.Millisecond
	workName      = "github.com/tenure-go/tenure/test/core_test.lateScene.play.func1"
)

type lateScene struct {
	end      func(w *world, a *node, cancel func())
	work     time.Duration // how long it goes on after the end of its term
	campaign bool          // it calls Campaign, not Lead
	stuckLog bool
	defaults bool                                       // default options, instead of ExitIfLate and a short TTL
	set      func(*tenure.Options, *tenure.LeadOptions) // changes those defaults
	inMemory bool
	job      bool          // the work first runs a job, whose result waits for the store for 30 s
	exitsIn  time.Duration // at most 100 ms more; 0: the process lives
	says     string
}

func shutDown(_ *world, _ *node, cancel func()) { cancel() }

func cutOff(_ *world, a *node, _ func()) { a.cut() }

func deposeIt(w *world, _ *node, _ func()) {
	w.must(tenure.NewView(w.st, "x").Depose(w.t.Context(), 0, tenure.Reason{}))
}

var lateScenes = map[string]lateScene{
	"a loss":                       {end: cutOff, work: never, exitsIn: 500 * time.Millisecond, says: "session expired"},
	"a loss, and quick work":       {end: cutOff, work: 400 * time.Millisecond},
	"a loss, and a log that hangs": {end: cutOff, work: never, stuckLog: true, exitsIn: 750 * time.Millisecond},
	"a shutdown":                   {end: shutDown, work: never, exitsIn: sceneDrain, says: "has not stopped within 20s"},
	"a shutdown, and a log that hangs": {
		end: func(_ *world, a *node, cancel func()) {
			a.st.Inject(faultstore.Fault{Ops: faultstore.OpCommit, Match: func(c faultstore.Call) bool {
				if slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return bytes.Contains(op.Value, []byte("tenure: deposed")) }) {
					fmt.Println("FAIL: the history records the member's own depose as a loss")
				}
				return false // the fault only looks
			}})
			cancel()
		},
		work: never, stuckLog: true, exitsIn: sceneDrain + 250*time.Millisecond,
	},
	"a shutdown, and slow work": {end: shutDown, work: sceneDrain - time.Second},
	"a shutdown, and then a loss": {
		end:  func(w *world, a *node, cancel func()) { cancel(); cutOff(w, a, nil) },
		work: never, exitsIn: trust + 500*time.Millisecond,
	},
	"a shutdown, and a store that takes no writes": {
		end: func(_ *world, a *node, cancel func()) {
			a.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpCommit})
			cancel()
		},
		work: never, exitsIn: sceneDrain + 500*time.Millisecond,
	},
	"a deposed leader":              {end: deposeIt, work: never, exitsIn: trust + 500*time.Millisecond, says: "deposed"},
	"a deposed leader that is slow": {end: deposeIt, work: 5 * time.Second},
	"a lost lock":                   {end: cutOff, campaign: true, work: never, exitsIn: 500 * time.Millisecond},
	"a lost lock that is unlocked":  {end: cutOff, campaign: true, work: 400 * time.Millisecond},
	"a deposed lock":                {end: deposeIt, campaign: true, work: 5 * time.Second},

	"default, a loss":                 {defaults: true, end: cutOff, work: never, exitsIn: stopTime, says: "NeverExit\" function=" + workName + " stack=\"goroutine "},
	"default, a loss, and a clean-up": {defaults: true, end: cutOff, work: 3 * time.Second},
	"default, a loss, and no log": {
		defaults: true, end: cutOff, work: never, exitsIn: stopTime, says: "NeverExit",
		set: func(o *tenure.Options, _ *tenure.LeadOptions) { o.Logger = slog.New(slog.DiscardHandler) },
	},
	"default, a loss, and a log that hangs": {defaults: true, end: cutOff, work: never, stuckLog: true, exitsIn: stopTime + 100*time.Millisecond},
	"default, a loss, and a slow BeforeRelease": {
		defaults: true, end: cutOff, work: time.Second,
		set: func(_ *tenure.Options, o *tenure.LeadOptions) {
			o.BeforeRelease = func(ctx context.Context, _ tenure.Term) error { <-ctx.Done(); return nil }
		},
	},
	"default, a deposed leader":          {defaults: true, end: deposeIt, work: never, exitsIn: defaultTrust + stopTime},
	"default, a shutdown":                {defaults: true, end: shutDown, work: never, exitsIn: 15 * time.Minute, says: "has not stopped within 15m"},
	"default, a shutdown, and slow work": {defaults: true, end: shutDown, work: 14 * time.Minute},
	"default, a failed health check": {
		defaults: true, end: func(*world, *node, func()) {}, work: never, exitsIn: tenure.DefaultDrainTimeout, says: "unhealthy",
		set: func(_ *tenure.Options, o *tenure.LeadOptions) {
			o.Health = func(context.Context) error { return errors.New("stuck") }
		},
	},
	// Close gives up after 40 s, and the last renewal was at 39 s.
	"default, Close": {
		defaults: true, end: func(_ *world, a *node, _ func()) { _ = a.Close() }, work: never, exitsIn: 39*time.Second + defaultTrust + stopTime,
	},
	"default, a loss during a nested job":   {defaults: true, end: cutOff, job: true, work: 3 * time.Second, says: "OVERLAP"},
	"default, late work after a nested job": {defaults: true, end: cutOff, job: true, work: never, exitsIn: stopTime + 50*time.Millisecond, says: "OVERLAP"},
	"a store in memory":                     {defaults: true, inMemory: true, end: cutOff, work: time.Minute, says: "OVERLAP"},
	"NeverExit": {
		defaults: true, end: cutOff, work: time.Minute, says: "OVERLAP",
		set: func(o *tenure.Options, _ *tenure.LeadOptions) { o.NeverExit = true },
	},
	"ReleaseOverrun": {
		defaults: true, end: cutOff, work: time.Minute, says: "OVERLAP",
		set: func(_ *tenure.Options, o *tenure.LeadOptions) { o.ReleaseOverrun = true },
	},
}

func TestLateWorkEndsItsProcess(t *testing.T) {
	if name := os.Getenv(sceneVariable); name != "" {
		bubble(t, lateScenes[name].play)
		return
	}
	for name, scene := range lateScenes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, err := testenv.Self(t, sceneVariable+"="+name, "-test.run=^TestLateWorkEndsItsProcess$").CombinedOutput()
			text := string(out)
			_, last, _ := strings.Cut(text[max(strings.LastIndex(text, "alive "), 0):], " ")
			lived, _ := time.ParseDuration(strings.SplitN(last, "\n", 2)[0])
			exit, exited := errors.AsType[*exec.ExitError](err)
			switch {
			case strings.Contains(text, "OVERLAP") && scene.says != "OVERLAP", strings.Contains(text, "FAIL"), !strings.Contains(text, scene.says):
				t.Errorf("want %q, and no other overlap:\n%s", scene.says, text)
			case scene.exitsIn == 0 && err != nil:
				t.Errorf("the process has ended after %v: %v\n%s", lived, err, text)
			case scene.exitsIn != 0 && (!exited || exit.ExitCode() != 1 || (lived-scene.exitsIn).Abs() > 100*time.Millisecond):
				t.Errorf("the process has lived for %v, want %v; error: %v", lived, scene.exitsIn, err)
			}
		})
	}
}

func TestExitIfLateAndReleaseOverrunExcludeEachOther(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		work := func(context.Context, tenure.Term) error { return nil }
		if err := w.join("a").Lead(t.Context(), "x", work, tenure.LeadOptions{ExitIfLate: true, ReleaseOverrun: true}); !errors.Is(err, tenure.ErrInvalid) {
			t.Errorf("got %v", err)
		}
	})
}

// play lets a lead, and b wait. It returns only if the process lives.
func (s lateScene) play(t *testing.T, w *world) {
	log := slog.Handler(slog.NewTextHandler(os.Stdout, nil))
	if s.stuckLog {
		log = stuckAtExit{log}
	}
	opts, leadOpts := tenure.Options{ID: "a", Logger: slog.New(log), History: true}, tenure.LeadOptions{}
	if !s.defaults {
		opts.TTL, leadOpts = ttl, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: sceneDrain}
	}
	if s.set != nil {
		s.set(&opts, &leadOpts)
	}
	a := w.prepare()
	var st store.Store = remote{a.st}
	if s.inMemory {
		st = a.st
	}
	var err error
	a.Member, err = tenure.Join(t.Context(), st, opts)
	w.must(err)
	defer a.Close()
	b := w.join("b")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	work := func(ctx context.Context, _ tenure.Term) error {
		if s.job {
			_, _ = once.Now(ctx, a.st, "job", func(ctx context.Context, _ once.Run) error { <-ctx.Done(); return nil }, once.Options{}) // cannot be recorded
		}
		<-ctx.Done()
		for ended := time.Now(); time.Since(ended) < s.work; time.Sleep(100 * time.Millisecond) { // virtual
			if _, leads := b.Leading("x"); leads {
				fmt.Println("OVERLAP")
			}
			fmt.Println("alive", time.Since(ended))
		}
		cancel()
		return nil
	}
	go func() {
		if !s.campaign {
			_ = a.Lead(ctx, "x", work, leadOpts)
			return
		}
		l, err := a.Campaign(ctx, "x", tenure.CampaignOptions{ExitIfLate: true})
		if err == nil {
			_ = work(l.Context(), l)
			_ = l.Resign(ctx)
		}
	}()
	w.pass(0)
	next := b.queue("x", 0)
	s.end(w, a, cancel)
	w.pass(2*time.Minute + max(s.exitsIn, s.work%never))
	next.leads()
}

// remote hides that a store is in memory, over which no member exits by default.
type remote struct{ store.Store }

func (r remote) Capabilities() store.Capabilities {
	caps := r.Store.Capabilities()
	caps.Name = "remote"
	return caps
}

// stuckAtExit is a log whose reader has stopped.
type stuckAtExit struct{ slog.Handler }

func (h stuckAtExit) Handle(_ context.Context, r slog.Record) error {
	if strings.HasPrefix(r.Message, "the process exits") {
		time.Sleep(never) // virtual
	}
	return nil
}
