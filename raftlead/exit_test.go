package raftlead

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

// exitVariable names the case that a child process runs. Only the servers of such a process may exit.
const exitVariable = "TENURE_TEST_LATE_WORK"

func TestLateWorkEndsItsProcess(t *testing.T) {
	cases := map[string]struct {
		lost  bool
		stop  time.Duration
		exits bool
	}{
		"lost term, clean-up":   {lost: true, stop: 3 * time.Second},
		"lost term, late work":  {lost: true, stop: 4 * time.Second, exits: true},
		"clean end, slow work":  {stop: time.Minute},
		"clean end, stuck work": {stop: 16 * time.Minute, exits: true},
	}
	if c, isChild := cases[os.Getenv(exitVariable)]; isChild {
		bubble(t, func(t *testing.T) {
			servers := newCluster(t, setup{voters: 3})
			s := servers.leader()
			ctx, cancel := context.WithCancel(t.Context())
			_ = s.elector.Lead(ctx, func(ctx context.Context, _ tenure.Term) error { // only the exit matters
				defer cancel()
				if c.lost {
					servers.net.cutOff(s)
				} else {
					cancel()
				}
				<-ctx.Done()
				time.Sleep(c.stop) // virtual time
				fmt.Println("has stopped")
				return nil
			})
		})
		return
	}
	for name, c := range cases {
		out, err := testenv.Self(t, exitVariable+"="+name, "-test.run=^TestLateWorkEndsItsProcess$").CombinedOutput()
		want := "has stopped"
		if c.exits {
			want = "the process exits"
		}
		if (err != nil) != c.exits || !strings.Contains(string(out), want) {
			t.Errorf("%s: want %q, got error %v and output:\n%s", name, want, err, out)
		}
	}
}
