package hosts

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

// TestACrontabOnThreeHosts runs every block of hostsPage as a new user would, and then kills the host that runs the job.
func TestACrontabOnThreeHosts(t *testing.T) {
	testenv.Program(t, "openssl", "openssl")
	testenv.Program(t, "useradd", "passwd")
	ownMachine := blocks(t, "certificates", "copy")
	eachHost := blocks(t, "set up", "start", "members' key", "crontab")
	check := blocks(t, "check")
	var page strings.Builder
	for _, m := range codeBlock.FindAllStringSubmatch(readFile(t, "../..", hostsPage), -1) {
		page.WriteString(m[1])
	}
	if followed := ownMachine + eachHost + check; followed != page.String() {
		t.Fatalf("%s has other blocks than this test, which runs:\n%s", hostsPage, followed)
	}

	s := buildSite(t)
	hosts := []*host{s.add("a"), s.add("b"), s.add("c")}
	onOwnMachine(t, t.TempDir(), scpTo(hosts)+ownMachine)
	for _, h := range hosts {
		h.run(h.personalize(eachHost))
	}
	for _, h := range hosts {
		h.awaitOutput(check, "3 of 3 servers work")
		h.expect("stat -c '%n %U:%G %a' $(find /etc /root -name '*-key.pem' | sort) | paste -s", 0,
			"/etc/tenure-serve/"+h.Name+"-key.pem root:tenure-serve 640\t/etc/tenure/app-key.pem root:root 600\n")
	}

	// A host that dies during a run keeps the job for the TTL. That passes too, but takes 40 s longer, so let the run end first.
	victim := awaitRuns(t, hosts)
	victim.awaitOutput(check+"tenure jobs shop/hello | tr -s ' '", "state: ok")
	testenv.Check(t, victim.Cut(nettest.Both)) // a dead host does not even close its connections
	victim.powerOff()
	awaitRuns(t, hosts)
}

// blocks joins blocks of the manual into one script.
func blocks(t *testing.T, names ...string) string {
	t.Helper()
	var script strings.Builder
	for _, name := range names {
		script.WriteString(fromManual(t, name))
	}
	return script.String()
}

// scpTo defines a shell function that stands in for scp, because the hosts have no sshd. It copies only to the home of root.
func scpTo(hosts []*host) string {
	var homes strings.Builder
	for _, h := range hosts {
		fmt.Fprintf(&homes, "root@%s:) home=%q ;;\n", h.Address, filepath.Join(h.disk, "root"))
	}
	return `scp() {
		for target; do :; done
		case $target in ` + homes.String() + ` *) echo "unknown target $target"; return 1 ;; esac
		while [ $# -gt 1 ]; do cp "$1" "$home"; shift; done
	}
	`
}

// The job of hostsPage has this period, and prints this line.
const helloPeriod = 3 * time.Second

var helloLine = regexp.MustCompile(`(?m)hello \| for (\S+)\n`)

// awaitRuns waits until the job has run for three more scheduled times in a row, and returns the host of the last run. Times that are missed,
// in a failover or on a busy machine, only prolong the wait. The test fails if the job has ever run twice for a time.
func awaitRuns(t *testing.T, hosts []*host) (last *host) {
	t.Helper()
	since := time.Now()
	testenv.Eventually(t, "the job runs for three times in a row", func() bool {
		ran := map[time.Time]*host{}
		for _, h := range hosts {
			for _, m := range helloLine.FindAllStringSubmatch(h.log(), -1) {
				at, err := time.Parse(time.RFC3339, m[1])
				testenv.Check(t, err)
				at = at.UTC()
				if other := ran[at]; other != nil {
					t.Fatalf("the job has run twice for %v: on %s and on %s", at, other.Name, h.Name)
				}
				ran[at] = h
			}
		}
		if len(ran) == 0 {
			return false
		}
		newest := slices.MaxFunc(slices.Collect(maps.Keys(ran)), time.Time.Compare)
		first := newest.Add(-2 * helloPeriod)
		last = ran[newest]
		return first.After(since) && ran[first] != nil && ran[first.Add(helloPeriod)] != nil
	})
	return last
}
