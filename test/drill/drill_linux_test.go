package drill

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

var command = flag.String("tenure", "", "run the drill with the command at this absolute `path`")

var kinds = []storeenv.Kind{storeenv.Postgres, storeenv.Etcd}

const (
	// The two limits only end a wait that is in vain. The table has the real times.
	limitToFire = 15 * time.Minute
	limitToEnd  = 8 * time.Minute

	timeToRepair = time.Minute     // the alerts must go on firing meanwhile
	aftermath    = 6 * time.Minute // by then, a false alarm after an ordinary event is at least pending
)

// oneThread keeps hundreds of idle Go programs from waking a second thread for each event.
const oneThread = "GOMAXPROCS=1"

// endsAfterAnHour is an alert about the past, which no repair ends.
const endsAfterAnHour = "JobMissedATime"

// A scenario is an incident if it raises alerts, and otherwise an ordinary event.
type scenario struct {
	name      string
	raises    []string
	mayRaise  []string // these are true too, but depend on timing
	ownServer bool     // the scenario harms the server of its store

	// play starts the hosts, calls site.monitor, and causes the event. An incident goes on with site.awaitAlerts and the repair.
	play func(*site)
}

func TestMain(m *testing.M) {
	os.Exit(testenv.Main(m, len(kinds)*(len(incidents)+len(ordinaryEvents))))
}

func TestDrill(t *testing.T) {
	round.Only(t, "days/drill")
	if !filepath.IsAbs(*command) {
		t.Skip("give -tenure the absolute path of the command")
	}
	if os.Getuid() != 0 {
		testenv.Missing(t, "root", "run it as root, because each host has namespaces of its own")
	}
	r := &rig{env: installPrograms(t), servers: startServers(t), starting: make(chan struct{}, 4)}
	var results table
	t.Cleanup(func() { t.Log("\n" + results.String()) })
	for _, sc := range slices.Concat(incidents, ordinaryEvents) {
		for _, kind := range kinds {
			t.Run(fmt.Sprintf("%s/%s", sc.name, kind), func(t *testing.T) {
				t.Parallel()
				s := r.newSite(t, kind, sc)
				defer results.add(s)
				sc.play(s)
				s.awaitCalm()
			})
		}
	}
}

// installPrograms returns the environment in which hosts find the command, the programs of testdata and the clients.
func installPrograms(t *testing.T) []string {
	testenv.Program(t, "prometheus", "prometheus")
	testenv.Program(t, "python3", "python3")
	testenv.Program(t, "node", "nodejs")
	root, err := testenv.Repository()
	testenv.Check(t, err)
	bin, testdata := t.TempDir(), filepath.Join(root, "test/drill/testdata")
	testenv.Check(t, os.Symlink(*command, filepath.Join(bin, "tenure")))
	// The workspace supplies its drivers, which this module must not require.
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", bin, "./testdata/member").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return []string{
		"PATH=" + strings.Join([]string{bin, testdata, os.Getenv("PATH")}, ":"), "TESTDATA=" + testdata, "TZ=UTC", oneThread,
		"PYTHONPATH=" + filepath.Join(root, "clients/python/src"), "PYTHONPYCACHEPREFIX=" + t.TempDir(),
	}
}
