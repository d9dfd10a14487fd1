//go:build unix

package test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// mainJob names the tests that run in "make test" and "make race". They use SQLite and wait for no
// TTL of more than a second. Between them they run each part of the command that has goroutines.
// "make test-all" runs all tests.
var mainJob = []string{
	// run
	"TestTwoMembersWithoutConfiguration",
	"TestCommandKnowsItsTerm",
	"TestStreamsPassThrough",
	"TestAKilledLeaderIsReplacedAtOnce",
	"TestGrandchildrenEndWithTheTerm",
	"TestSignalsReachTheCommand",
	"TestPreStopEndsWithTheRun",
	"TestHealthCommandEndsWithARunThatIsKilled",
	"TestPagesOfAMember",
	"TestProbesOfEveryKindOfMember",
	// campaign
	"TestHooksKnowTheElection",
	"TestACleanEndStopsTheElectedHookFirst",
	// once
	"TestOnceRunsOnOneHost",
	// agent
	"TestAgentHandsOverWhenItsClientHasClosed",
	// operating
	"TestDrain",

	"TestTheMainJobNamesTestsThatExist",
}

// keepToTheMainJob makes -short select mainJob, unless -run selects other tests.
func keepToTheMainJob() {
	if run := flag.Lookup("test.run").Value; testing.Short() && run.String() == "" {
		_ = run.Set("^(" + strings.Join(mainJob, "|") + ")$") // any text is valid
	}
}

func TestTheMainJobNamesTestsThatExist(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("*_test.go")
	testenv.Check(t, err)
	var source strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		testenv.Check(t, err)
		source.Write(text)
	}
	for _, name := range mainJob {
		if !strings.Contains(source.String(), "\nfunc "+name+"(") {
			t.Errorf("mainJob names %s, which does not exist", name)
		}
	}
}
