//go:build unix

package testenv_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// printEnv makes this binary print the value of the variable, and wait.
const printEnv = "TESTENV_PRINT"

func TestMain(m *testing.M) {
	if text := os.Getenv(printEnv); text != "" {
		fmt.Println(text)
		time.Sleep(testenv.Patience) // until it is killed
		return
	}
	os.Exit(m.Run())
}

func TestAProcessEndsWithItsTest(t *testing.T) {
	t.Parallel()
	var p *testenv.Process
	t.Run("frozen", func(t *testing.T) {
		var out testenv.Output
		cmd := testenv.Self(t, printEnv+"=ready ready")
		cmd.Stdout = &out
		p = testenv.Run(t, cmd)
		out.Await(t, p, "ready", 2)
		testenv.Check(t, p.Freeze(t.Context()))
	})
	if !p.HasEnded() || p.Wait() == nil {
		t.Error("the process was not killed")
	}
}

func TestAServerThatEndsIsReportedWithItsLog(t *testing.T) {
	t.Parallel()
	s, err := testenv.NewServer("broken")
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	testenv.Check(t, s.Launch(testenv.Self(t, printEnv+"=", "-no-such-flag")))
	err = s.Await(t.Context(), func(context.Context) error { return errors.New("no answer") })
	if err == nil || !strings.Contains(err.Error(), "the process has ended") {
		t.Errorf("got %v", err)
	}
	if log, _ := os.ReadFile(s.File("log")); len(log) == 0 || !strings.HasSuffix(fmt.Sprint(err), string(log[len(log)-50:])) {
		t.Errorf("the error lacks the end of the log %q: %v", log, err)
	}
}
