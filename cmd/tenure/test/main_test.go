//go:build unix

package test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/command"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/storeurl"
)

// commandEnv makes the test binary act as the command under test. The race detector and coverage
// then include the processes that tests start. Their coverage data goes to GOCOVERDIR.
const commandEnv = "TENURE_TEST_COMMAND"

// refusedEnv sets member.RefusalLimit in a command under test.
const refusedEnv = "TENURE_TEST_REFUSED"

// noRulesEnv makes verify skip its rules, which may break on a busy machine, and measure at once.
const noRulesEnv = "TENURE_TEST_NO_RULES"

// argumentsEnv names a file, to which each child of a command under test appends its arguments if it is this program. It may end too
// soon for a look at /proc.
const argumentsEnv = "TENURE_TEST_ARGUMENTS"

var (
	tenureFlag = flag.String("tenure", "", "absolute path of the command for TestCronUnderLoad, TestPlannedFailovers and TestServeCampaign")
	workerPath string
)

func TestMain(m *testing.M) {
	if os.Getenv(commandEnv) != "" {
		actAsCommand()
	}
	flag.Parse()
	keepToTheMainJob()
	// Under nohup, and in the background of a script, these signals are ignored. Processes that the
	// tests start would inherit that.
	for _, sig := range []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT} {
		if signal.Ignored(sig) {
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
	// A command line that a test runs in this process may start this program again. The new process
	// must act as the command, and not run all tests.
	if err := os.Setenv(commandEnv, "1"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(withTools(m))
}

// actAsCommand is main with one more kind of store, "broken:". Such a store exists only in this
// process, so the process itself checks it at the end.
func actAsCommand() {
	if file, err := os.OpenFile(os.Getenv(argumentsEnv), os.O_WRONLY|os.O_APPEND, 0); err == nil {
		_, _ = fmt.Fprintln(file, os.Args[1:])
		_ = file.Close() // the test notices a missing line
	}
	stores.Drivers = append(stores.Drivers, storeurl.Driver{Schemes: []string{"broken"}, Open: openBroken})
	if d, err := time.ParseDuration(os.Getenv(refusedEnv)); err == nil {
		member.RefusalLimit = d
	}
	diagnose.TriesRules = os.Getenv(noRulesEnv) == ""
	if !slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "__") }) &&
		strings.HasPrefix(os.Getenv("TENURE_STORE"), "broken:") {
		code := command.Execute(context.Background(), os.Args[1:])
		fmt.Fprintln(os.Stderr, reportLeft())
		os.Exit(code)
	}
	command.Main()
}

// withTools builds the worker and runs the tests. With coverage, it also provides a folder for the
// coverage data of the processes.
func withTools(m *testing.M) int {
	dir, err := os.MkdirTemp("", "tenure-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	workerPath = filepath.Join(dir, "worker")
	build := exec.Command("go", "build", "-o", workerPath, "./testdata/worker")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "build the worker of the tests:", err)
		return 1
	}
	if testing.CoverMode() != "" && os.Getenv("GOCOVERDIR") == "" {
		// Otherwise each process complains that GOCOVERDIR is not set.
		if err := os.Setenv("GOCOVERDIR", dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
	}
	return testenv.Main(m, 6)
}
