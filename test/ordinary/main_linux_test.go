package ordinary

import (
	"flag"
	"log"
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

var command = flag.String("tenure", "", "run the table or the campaign with this `command`, whose file must be named tenure")

// jobArgument makes the binary of the tests act as the job that the next argument names.
const jobArgument = "job"

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == jobArgument {
		if err := runJob(os.Args[2]); err != nil {
			log.Fatal(err)
		}
		return
	}
	os.Exit(testenv.Main(m, 6)) // more fleets of the campaign would starve each other on two cores
}

// needHosts skips a test outside its long run.
func needHosts(t *testing.T, target string) {
	if *command == "" {
		t.Skipf("%q runs it", "make "+target)
	}
	t.Setenv(testenv.RequireEnv, "all") // a missing program must not leave a cell empty
	if os.Getuid() != 0 {
		testenv.Missing(t, "root", "run it as root, because each host has namespaces of its own")
	}
}
