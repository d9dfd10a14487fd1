//go:build unix

package cli

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestASignalReportsAnOrderInFlightAndEndsTheProcess(t *testing.T) {
	const variable = "TEST_SIGNAL_DURING"
	if request := os.Getenv(variable); request != "" {
		signalDuring(t, request)
		return
	}
	for request, want := range map[string]bool{"commit": true, "list": false} {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), variable+"="+request)
		out, err := child.CombinedOutput()
		if err == nil || err.Error() != "signal: terminated" || strings.Contains(string(out), "may still take effect") != want {
			t.Errorf("during a %s: %v: %s", request, err, out)
		}
	}
}

// signalDuring sends SIGTERM to this process during a request that gets no reply.
func signalDuring(t *testing.T, request string) {
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	silent := faultstore.New(memstore.New())
	silent.Inject(faultstore.Fault{Kind: faultstore.Partition, OnHit: func(faultstore.Call) {
		testenv.Check(t, syscall.Kill(os.Getpid(), syscall.SIGTERM))
	}})
	st := reportInterrupt(&cobra.Command{}, silent)
	if request == "commit" {
		t.Error(st.Commit(ctx, store.Tx{}))
	} else {
		t.Error(st.List(ctx, store.Keys("key")))
	}
}
