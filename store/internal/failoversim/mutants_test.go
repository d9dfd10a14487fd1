package failoversim

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/overlay"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// searchLimit is the number of schedules within which a mutant must show. The search ends at the first that fails.
const searchLimit = 200

// mutant breaks one rule in the source of package revisions.
type mutant struct {
	name  string
	file  string
	after string // the start of a line, which the file has once
	code  string // runs after that line
	kind  string
	want  rule
}

var mutants = []mutant{
	{"F1 no wait", "wait.go", "func (s *Store) outlasts(", "return w.timed", "hidden", ruleOverlap},
	{"F1 half the wait", "wait.go", "func (s *Store) outlasts(", "ttl /= 2", "hidden", ruleOverlap},
	{"F1 no TTL is recorded", "ttls.go", "func (news scopeTTLs) add(", "return", "hidden", ruleOverlap},
	{"F1 the TTL of another election", "ttls.go", "func (news scopeTTLs) add(", "ttl = r.TTL", "lossless", ruleSlow},
	{"F2 no clearance", "admit.go", "func (s *Store) withClearance(", "return own, nil", "lossless", ruleSlow},
	{"F3 a cleared planner grants", "admit.go", "func (s *Store) hiddenTTL(", "c.Elections, c.Groups, c.Shards = append(c.Elections, c.Groups...), nil, nil", "reply", ruleOverlap},
	{"F3 no commit needs a mark", "admit.go", "func (s *Store) hiddenTTL(", "unaffected = true", "hidden", ruleFence},
	{"F3 no mark counts", "admit.go", "func (s *Store) hiddenTTL(", "unaffected = false", "lossless", ruleSlow},
	{"F4 a clearance fits any wait", "wait.go", "func clearanceKey(", "timer = 0", "hidden", ruleOverlap},
	{"F5 no renewal", "leases.go", "func (o *ownLeases) stale(", "return nil", "renewals", ruleOverlap},
	{"F5 a lease that is ending", "leases.go", "_, err := s.raw.Renew(ctx, id)\n", "if errors.Is(err, store.ErrLeaseNotFound) { err = nil }", "renewals", ruleOverlap},
	{"F5 no renewal for a successor", "leases.go", "func (s *Store) refreshSuccessors(", "return nil", "successor", ruleOverlap},
	{"F6 the jump hides a loss", "jumps.go", "func (s *Store) checkJumps(", "return", "write", ruleUnnoticed},
	{"F10 own leases do not count", "leases.go", "func (o *ownLeases) anyLive(", "return false", "restore", ruleOverlap},
	{"F10 a loss has no wait", "admit.go", "func (s *Store) hiddenTTL(", "if w.loss { return 0 }", "restore", ruleOverlap},
	{"F12 the wait is not resumed", "resume.go", "func (s *Store) prolong(", "return store.Tx{}, nil", "newcomer", ruleOverlap},
	{"F12 a short wait counts as a long one", "resume.go", "func (s *Store) resume(", "k.waited.Length = ttl", "newcomer", ruleOverlap},
	{"F12 all elections wait again", "resume.go", "func (s *Store) resume(", "k.waited.Length = 0", "newcomer", ruleSlow},
	{"F13 a late witness raises the base", "late.go", "func (s *Store) isLate(", "return false", "late", ruleLate},
	{"F16 no order is restored", "orders.go", "func (s *Store) doubtOrders(", "return", "orders", rulePause},
	{"F16 tombstones are not restored", "orders.go", "func (s *Store) restoreSome(", "own = keyspace.Lifted{}", "orders", ruleSlow},
	{"F17 an empty store has no wait", "server.go", "func (s *Store) firstWait(", "return nil", "crashes", ruleOverlap},
	{"F17 a fixed jump", "server.go", "func JumpTo(", "return before + FailoverJump", "crashes", ruleToken},
	{"F17 a new store begins at 1", "server.go", "func founding(", "return r", "crashes", ruleToken},
	{"F17 each loss adds the jumps", "record.go", "func (r record) rebased(", "floor += rev", "chaos", ruleClock},
}

// TestMutants shows that the handle needs each rule, and that the schedules find its absence. One binary has all mutants, and a
// variable of the environment chooses one.
func TestMutants(t *testing.T) {
	round.Only(t, "simulations")
	binary := overlay.Build(t, ".", withSwitches(t))
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			// One seed at a time: a search would end at the failure of another rule.
			for seed := 1; seed <= searchLimit; seed++ {
				cmd := exec.CommandContext(t.Context(), binary, "-test.run", "^TestSchedules$/^"+m.kind+"$", "-seed", strconv.Itoa(seed))
				cmd.Env = append(os.Environ(), "MUTANT="+m.name)
				out, err := cmd.CombinedOutput()
				if found := regexp.MustCompile(string(m.want) + ".*").Find(out); err != nil && found != nil {
					t.Logf("seed %d: %s", seed, found)
					return
				}
			}
			t.Errorf("none of %d schedules shows that %s", searchLimit, m.want)
		})
	}
}

// withSwitches returns the changed files.
func withSwitches(t *testing.T) map[string]string {
	const folder = "../revisions"
	sources := map[string]string{folder + "/mutant.go": `package revisions; import "os"; var mutant = os.Getenv("MUTANT")`}
	for _, m := range mutants {
		path := filepath.Join(folder, m.file)
		if sources[path] == "" {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			sources[path] = string(source)
		}
		source := sources[path]
		if n := strings.Count(source, m.after); n != 1 {
			t.Fatalf("%s has %q %d times; adapt the mutant %q", m.file, m.after, n, m.name)
		}
		at := strings.Index(source, m.after)
		at += strings.IndexByte(source[at:], '\n')
		sources[path] = fmt.Sprintf("%s\nif mutant == %q { %s }%s", source[:at], m.name, m.code, source[at:])
	}
	return sources
}
