package service_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// remote hides that a store is in memory, because the members of such a store never exit.
type remote struct{ store.Store }

func (r remote) Capabilities() store.Capabilities {
	caps := r.Store.Capabilities()
	caps.Name = "remote"
	return caps
}

// ignoreContext prints what the store says about its term, and hangs.
func ignoreContext[T tenure.Term](read func() (any, error)) func(context.Context, T) error {
	return service.Loop(time.Second, 10*time.Second, func(context.Context, T) error {
		for seconds := range 60 {
			state, err := read()
			fmt.Printf("second %d: %+v %v\n", seconds, state, err)
			pass(time.Second + time.Millisecond)
		}
		os.Exit(0)
		return nil
	})
}

func TestALoopThatIgnoresItsContextEndsTheProcess(t *testing.T) {
	const variable = "TENURE_TEST_HUNG_PART"
	if part := os.Getenv(variable); part != "" {
		synctest.Test(t, func(t *testing.T) {
			st := remote{memstore.New()}
			svc := named(st, "a")
			work := ignoreContext[tenure.Term](func() (any, error) { return tenure.NewView(st, "a/b").History(t.Context()) })
			if strings.Contains(part, "drained") {
				time.AfterFunc(10*time.Second-time.Millisecond, func() { _ = tenure.Drain(t.Context(), st, "a", tenure.Reason{}) })
			}
			if part == "shard that has hung elsewhere" {
				first := named(st, "first")
				first.Shard("g", shard.Options{Count: 1}, service.Loop(time.Second, 10*time.Second, hold))
				stop := start(t, first, nil)
				pass(12 * time.Second)
				_ = stop()
			}
			if strings.Contains(part, "shard") {
				work = nil
				svc.Shard("g", shard.Options{Count: 1}, ignoreContext[*shard.Term](func() (any, error) { return shard.Read(t.Context(), st, "g") }))
			}
			t.Error(svc.Run(t.Context(), work))
		})
	}
	for _, part := range []string{"leader", "shard", "drained leader", "drained shard", "shard that has hung elsewhere"} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), variable+"="+part)
		out, _ := cmd.CombinedOutput()
		_, end, _ := strings.Cut(string(out), "second 39: ")
		state, rest, _ := strings.Cut(end, "\n")
		explained := strings.Contains(state, hungText) || strings.Contains(part, "drained")
		exited := cmd.ProcessState.ExitCode() == 1 && strings.Contains(rest, "the process exits") && !strings.Contains(rest, "second 41")
		if strings.Contains(part, "elsewhere") { // one bad shard must not end every replica in turn
			exited = cmd.ProcessState.Success() && strings.Contains(rest, "second 59")
		}
		if !explained || !exited {
			t.Errorf("%s: unexpected end, with %v:\n%s", part, cmd.ProcessState, out)
		}
	}
}
