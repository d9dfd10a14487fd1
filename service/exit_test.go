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
			if part == "shard" {
				work = nil
				svc.Shard("g", shard.Options{Count: 1}, ignoreContext[*shard.Term](func() (any, error) { return shard.Read(t.Context(), st, "g") }))
			}
			t.Error(svc.Run(t.Context(), work))
		})
	}
	for _, part := range []string{"leader", "shard"} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), variable+"="+part)
		out, _ := cmd.CombinedOutput()
		_, end, _ := strings.Cut(string(out), "second 39: ")
		state, rest, _ := strings.Cut(end, "\n")
		if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(state, hungText) || !strings.Contains(rest, "the process exits") || strings.Contains(rest, "second 41") {
			t.Errorf("%s: want an exit after the limit and the drain timeout, with the cause in the store; got %v:\n%s", part, cmd.ProcessState, out)
		}
	}
}
