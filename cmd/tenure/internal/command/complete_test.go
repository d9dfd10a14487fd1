//go:build unix

package command

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestTheWordsOfAUsageLineAreItsArguments(t *testing.T) {
	t.Parallel()
	for use, want := range map[string][]string{
		"version":                             nil,
		"leader NAME":                         {"NAME"},
		"status [NAME]":                       {"NAME"},
		"run NAME [flags] -- CMD [ARG...]":    {"NAME"},
		"transfer NAME --to MEMBER":           {"NAME"},
		"serve --name NAME --data DIR":        nil,
		"wait NAME [--for leader|ID|change]":  {"NAME"},
		"wait [--for WHOM] NAME [--timeout]":  {"NAME"},
		"put CLUSTER NODE KEY VALUE":          {"CLUSTER", "NODE", "KEY", "VALUE"},
		"list CLUSTER [KEY]":                  {"CLUSTER", "KEY"},
		"several MEMBER...":                   {"MEMBER"},
		"campaign NAME -q [flags] -- [CMD] X": {"NAME"},
	} {
		if got := argumentsOf(&cobra.Command{Use: use}); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", use, got, want)
		}
	}
}

func TestCompletionSuggestsWhatIsInTheStore(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("nightly", "a")
		w.member("nightly", "b")
		w.member("other", "z")
		put(t, w.node("n1", cluster.Options{}), "load/1", "1", "load/5", "1")
		put(t, w.node("n2", follower), "disk", "1")
		w.completes("leader ", "c", "nightly", "other")
		w.completes("watch n", "nightly")
		w.completes("run o", "other")
		w.completes("status ", "c", "nightly", "other")
		w.completes("depose nightly ")
		w.completes("transfer nightly --to ", "a", "b")
		w.completes("transfer --to ", "a", "b", "c/n1", "z")
		w.completes("drain ", "a", "b", "c/n1", "z")
		w.completes("nodes ", "c")
		w.completes("state get c ", "n1", "n2")
		w.completes("state get c n1 ", "load/1", "load/5")
		w.completes("state get c n1 load/5", "load/5")
		w.completes("state put c n2 disk ")
		w.completes("state list c ", "disk", "load/1", "load/5")
		w.completes("state list c --node n", "n1", "n2")
		w.completes("state watch c --prefix load", "load/1", "load/5")
		w.completes("run --restart ", "no", "on-failure", "always")
		w.completes("leader --store my", "mysql://")
		w.completes("leader --store s", "sqlite:", "s3://")
		w.completes("leader --store l", "local")
		w.completes("move --to l", "local")
		w.completes("leader --store etcd", "etcd://", "etcds://")
		file := t.TempDir() + "/tenure.db"
		for _, name := range []string{file, file + "-wal"} {
			testenv.Check(t, os.WriteFile(name, nil, 0o600))
		}
		w.completes("leader --store sqlite:"+file, "sqlite:"+file, "sqlite:"+file+"-wal")
	})
}

func TestCompletionDoesNotWaitForAStoreThatIsAway(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		began := time.Now()
		w.awayUntil = began.Add(time.Hour)
		w.do("__complete leader", "").expect(0).says(":4\n")
		equal(t, time.Since(began), time.Second)
	})
}

// TestCompletionSuggestsNothingThatAShellWouldRun checks names that other people have written to
// the store, because a shell inserts the suggestions into a command line.
func TestCompletionSuggestsNothingThatAShellWouldRun(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for _, name := range []string{"good-1.2_x/é:7", "$(touch x)1", "$(touch x)2", "`touch x`", "a;b", "a b", "a\nb", "a\tb", "~", "'", "-n", "*"} {
			w.do("pause --yes --", name).expect(0)
		}
		w.completes("leader ", "good-1.2_x/é:7")
		w.completes("leader -- -", "-n")
	})
}
