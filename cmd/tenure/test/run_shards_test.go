//go:build unix

package test

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// shardWorker appends its start to a file. It adds "overlap" if the last command of its shard still
// lives. It works until a signal stops it.
const shardWorker = `trap 'echo "usr1 $TENURE_SHARD"' USR1
if read -r last 2>/dev/null <"pid.${TENURE_SHARD##*/}" && kill -0 "$last" 2>/dev/null; then echo overlap >>starts; fi
echo $$ >"pid.${TENURE_SHARD##*/}"
(trap '' USR1; echo "$TENURE_SHARD $TENURE_SHARDS $TENURE_MEMBER $TENURE_TOKEN" >>starts; exec sleep 1000) &
until wait; do :; done`

// joinGroup starts a member of the group "g" that runs shardWorker. Its lease never expires.
func (w *world) joinGroup(id string, flags ...string) *proc {
	w.t.Helper()
	return w.start(slices.Concat([]string{"run", "g", "--id", id, "--ttl", keptTTL}, flags, []string{"--", "sh", "-c", shardWorker})...)
}

// shardStart is a line of shardWorker.
type shardStart struct {
	count  int
	member string
	token  tenure.Token
}

// lastStarts returns the last start of each shard. It fails after an overlap, or a token that has not risen.
func (w *world) lastStarts() map[string]shardStart {
	w.t.Helper()
	text, _ := os.ReadFile(w.path("starts")) // missing before the first start
	last := map[string]shardStart{}
	for l := range strings.Lines(string(text)) {
		var name string
		var s shardStart
		if !strings.HasSuffix(l, "\n") {
			break
		}
		if _, err := fmt.Sscan(l, &name, &s.count, &s.member, &s.token); err != nil || s.token <= last[name].token {
			w.t.Fatalf("bad line %q in:\n%s", l, text)
		}
		last[name] = s
	}
	return last
}

// awaitSpread waits until the group has exactly these members, and each runs the commands of so many shards.
func (w *world) awaitSpread(want map[string]int) {
	w.t.Helper()
	w.look(func(st store.Store) error {
		testenv.Eventually(w.t, fmt.Sprint("the spread ", want), func() bool {
			s, err := shard.Read(w.t.Context(), st, "g")
			last := w.lastStarts()
			return err == nil && len(s.Members) == len(want) && !slices.ContainsFunc(s.Members, func(m shard.MemberStatus) bool {
				n, ok := want[m.ID]
				return !ok || len(m.Shards) != n || slices.ContainsFunc(m.Shards, func(name string) bool {
					return last[name].member != m.ID || s.Spec.Count > 0 && last[name].count != s.Spec.Count
				})
			})
		})
		return nil
	})
}

func TestShardsSpreadAndOutliveAKilledMember(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.joinGroup("a", "--shards", "6", "--settle", "1ms")
	w.awaitSpread(map[string]int{"a": 6})
	a.signal(syscall.SIGUSR1)
	a.stdout.awaitTimes(a, "usr1", 6)

	b := w.joinGroup("b", "--shards", "5", "--settle", "1ms", "--weight", "2", "--max-shards", "6", "--max-moves", "2", "-q")
	w.awaitSpread(map[string]int{"a": 2, "b": 4})
	b.stderr.await(b, "the group has a count of 6")
	a.stderr.awaitTimes(a, "given up", 4)

	a.signal(syscall.SIGKILL) // the planner; only its guard can end the lease
	w.awaitSpread(map[string]int{"b": 6})

	w.do("shards", "g", "--count", "3", "--yes").expect(0).says("g now has 3 shards\n")
	w.awaitSpread(map[string]int{"b": 3})
	w.do("shards", "g").expect(0).says("g: 3 shards, planner b\nMEMBER  WEIGHT  MAX  HOLDS  SHARDS\nb       2       6    3      0-2\n")
	name := strconv.Itoa(shard.Spec{Count: 3}.Of("k"))
	w.do("shards", "g", "--key", "k").expect(0).says(fmt.Sprintf("shard %s: b holds it, token %d\n", name, w.lastStarts()[name].token))

	b.signal(syscall.SIGTERM)
	b.expect(0)
	w.do("shards").expect(0).says("GROUP  SHARDS  FREE  MEMBERS  FAILING  STUCK  STATE    PLANNER\ng      3       3     0        0        0      stopped  -\n")
	w.do("shards", "g", "--key", "k").expect(3).says("shard " + name + ": no holder\n")
	w.do("shards", "g", "--delete", "--yes").expect(0)
	w.do("shards", "g").expect(4)
	w.expectEmpty()
}

func TestFlagsOfTheShardsCommandAreChecked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for line, says := range map[string]string{
		"g --count 0 --yes":          "invalid --count 0",
		"g --names a,a --yes":        "twice",
		"g --count 2 --delete --yes": "exclude each other",
		"g --add a --remove a --yes": "both have the name",
		"g --remove= --yes":          "--remove is empty",
		"g --names a --add b --yes":  "exclude each other",
		"--key k":                    "needs the name of a group",
		"g --yes":                    "--yes needs",
		"g h":                        "got 2 arguments",
	} {
		w.refuse(strings.Fields("shards " + line)...).expect(2).expectSays(says)
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("created %q", files)
	}
}

func TestGroupsAndElectionsDoNotMix(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("e", append([]string{"n", "--ttl", keptTTL}, forever...)...)
	w.joinGroup("a", "--shards", "2")
	w.awaitSpread(map[string]int{"a": 2})
	before, starts := w.keys(), w.lastStarts()

	const isGroup, isPart = "g is a group of shards", "belongs to the group of shards g"
	w.do("run", "n", "--shards", "2", "--", "true").expect(125).expectSays("election")
	w.do("run", "g", "--", "true").expect(125).expectSays(isGroup)
	w.do("campaign", "g").expect(1).expectSays(isGroup)
	w.do("transfer", "g", "--to", "a", "--yes").expect(1).expectSays(isGroup, "tenure drain")
	w.command("resign").setenv("TENURE_GROUP=g", "TENURE_ELECTION=g/0", "TENURE_MEMBER=a").begin().expect(1).expectSays(isGroup)
	w.do("depose", "g/members/a", "--yes").expect(1).expectSays(isPart)
	w.do("pause", "g/members/a", "--yes").expect(1).expectSays(isPart)
	w.do("move", "--to", "sqlite:new.db", "--yes").expect(1).says("").expectSays("group of shards", "tenure shards")
	w.do("shards", "g", "--count", "3").expect(2).expectSays("--yes")
	w.do("shards", "g", "--delete", "--yes").expect(1)
	w.do("shards", "n", "--count", "3", "--yes").expect(4)
	if got := w.do("__complete", "pause", "").expect(0).stdout.String(); !strings.HasPrefix(got, "g\tgroup of shards\nn\t") || strings.Contains(got, "members") {
		t.Errorf("completion offers %q", got)
	}
	if after := w.keys(); !slices.Equal(before, after) || w.lastStarts()["0"] != starts["0"] {
		t.Errorf("the keys were %q, and are %q", before, after)
	}
}

func TestOnlyTheCommandOfASlotHasTheInput(t *testing.T) {
	t.Parallel()
	for mode, want := range map[string]string{"--slots": "read: outside.", "--shard-names": "read: ."} {
		p := newWorld(t).command("run", "g", mode, "1", "--", "sh", "-c", `echo "read: $(cat)."; exec sleep 1000`)
		p.cmd.Stdin = strings.NewReader("outside")
		p.begin().stdout.await(p, want)
	}
}

func TestShardsShowsFailedChecks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.joinGroup("ailing", "--slots", "1", "--health-cmd", "false")
	w.joinGroup("failing", "--slots", "1", "--check-cmd", "false", "--check-start", "1s", "--restart", "always")
	for _, want := range []string{"ailing (ineligible)", "command failed: --check-cmd"} {
		testenv.Eventually(t, want, func() bool { return strings.Contains(w.refuse("shards", "g").stdout.String(), want) })
	}
}
