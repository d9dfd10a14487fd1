package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
)

var long = strings.Repeat("x", tenure.MaxName+1)

// TestBadArguments checks that each invalid argument causes one error, which names the argument,
// the limit and the remedy. Nothing may be created, not even a store.
func TestBadArguments(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		run := func(args ...string) *call { return w.do("run", append(args, "--", "true")...) }
		run("n", "--ttl", "0").fails(cli.ExitRunFailed, "invalid --ttl 0s: want 100ms to 1h0m0s")
		run("n", "--ttl", "-1s").fails(cli.ExitRunFailed, "invalid --ttl -1s: want 100ms to 1h0m0s")
		run("n", "--ttl", "1ns").fails(cli.ExitRunFailed, "invalid --ttl 1ns: want 100ms to 1h0m0s")
		run("n", "--ttl", "876000h").fails(cli.ExitRunFailed, "invalid --ttl 876000h0m0s: want 100ms to 1h0m0s")
		run("n", "--ttl", "9999999999h").fails(cli.ExitRunFailed, `invalid argument "9999999999h" for "--ttl"`)
		run("").fails(cli.ExitRunFailed, "election name is empty: want 1 to 1024 bytes")
		w.do("once", "", "--every", "1h", "--", "true").fails(cli.ExitRunFailed, "job name is empty: want 1 to 1024 bytes")
		run(long).fails(cli.ExitRunFailed, "election name has 1025 bytes: want at most 1024")
		run("caf\xe9").fails(cli.ExitRunFailed, `election name "caf\xe9" is not UTF-8`)
		run("n", "--id", "").fails(cli.ExitRunFailed, "--id is empty")
		run("n", "--id", long).fails(cli.ExitRunFailed, "--id has 1025 bytes: want at most 1024")
		run("n", "--id", "caf\xe9").fails(cli.ExitRunFailed, `--id "caf\xe9" is not UTF-8`)
		run("n", "--endpoint", strings.Repeat(long, 5)).fails(cli.ExitRunFailed, "--endpoint has 5125 bytes: want at most 4096")
		run("n", "--endpoint", "\xe9").fails(cli.ExitRunFailed, `--endpoint "\xe9" is not UTF-8`)
		w.expectNoStore()
	})
}

func TestBadElectionNames(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for name, says := range map[string]string{
			"":        "election name is empty: want 1 to 1024 bytes",
			long:      "election name has 1025 bytes: want at most 1024",
			"caf\xe9": `election name "caf\xe9" is not UTF-8`,
		} {
			for _, command := range []string{"leader", "watch", "status"} {
				w.do(command, name).fails(cli.ExitUsage, says)
			}
		}
		w.expectNoStore()
	})
}

func TestBadWaits(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.do("wait").fails(cli.ExitUsage, "want the name of one election")
		w.do("wait", "").fails(cli.ExitUsage, "election name is empty")
		w.do("wait n --for", "").fails(cli.ExitUsage, "--for is empty")
		w.do("wait n --for id:").fails(cli.ExitUsage, "--for is empty")
		w.do("wait n --for", long).fails(cli.ExitUsage, "--for has 1025 bytes")
		w.do("wait n --timeout -1s").fails(cli.ExitUsage, "invalid --timeout -1s: want more than 0s")
		w.do("wait n --timeout 0").fails(cli.ExitUsage, "invalid --timeout 0s: want more than 0s, or leave it out")
		w.do("wait n --token 1").fails(cli.ExitUsage, "--token needs --for change")
		w.do("wait n --for change --token -1").fails(cli.ExitUsage, "invalid --token -1")
		w.expectNoStore()
	})
}

func TestHistoryFlagsThatCannotBe(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.do("history").fails(cli.ExitUsage, "want the name of one election")
		w.do("history n -n 0").fails(cli.ExitUsage, "invalid -n 0: want 1 or more")
		w.do("history n -n many").fails(cli.ExitUsage, "many")
		w.do("history n --clear -n 1 --yes").fails(cli.ExitUsage, "leave -n out")
		w.do("history n --clear").fails(cli.ExitUsage, "add --yes to confirm")
		w.do("history n --yes").fails(cli.ExitUsage, "--yes needs --clear")
		w.do("history", strings.Repeat("n", tenure.MaxName+1)).fails(cli.ExitUsage, "election name has 1025 bytes")
		w.expectNoStore()
	})
}

// A command fails before it creates anything if its arguments are bad, or if it has neither --yes
// nor a terminal to ask for confirmation.
func TestBadOrders(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		reason := strings.Repeat("x", tenure.MaxReason+1)
		w.do("depose n").fails(cli.ExitUsage, "no terminal to ask for confirmation: add --yes to confirm")
		w.do("transfer n --to a").fails(cli.ExitUsage, "add --yes to confirm")
		w.do("pause n").fails(cli.ExitUsage, "add --yes to confirm")
		w.do("drain a").fails(cli.ExitUsage, "add --yes to confirm")
		w.do("depose --yes").fails(cli.ExitUsage, "want the name of one election, got 0 arguments")
		w.do("depose", "", "--yes").fails(cli.ExitUsage, "election name is empty: want 1 to 1024 bytes")
		w.do("depose", long, "--yes").fails(cli.ExitUsage, "election name has 1025 bytes: want at most 1024")
		w.do("depose", "caf\xe9", "--yes").fails(cli.ExitUsage, `election name "caf\xe9" is not UTF-8`)
		w.do("depose n --yes --token -1").fails(cli.ExitUsage, `invalid --token -1: want one that "tenure leader --json" has shown`)
		w.do("depose n --yes --token x").fails(cli.ExitUsage, `invalid argument "x" for "--token"`)
		w.do("depose n --yes --wait -1s").fails(cli.ExitUsage, "invalid --wait -1s: want 0s or more")
		w.do("depose n --yes --reason", reason).fails(cli.ExitUsage, "--reason has 1025 bytes: want at most 1024")
		w.do("depose n --yes --reason", "\xe9").fails(cli.ExitUsage, `--reason "\xe9" is not UTF-8`)
		w.do("transfer n m --yes --to a").fails(cli.ExitUsage, "want the name of one election, got 2 arguments")
		w.do("transfer n --yes").fails(cli.ExitUsage, "want --to MEMBER")
		w.do("transfer n --yes --to", "").fails(cli.ExitUsage, "--to is empty")
		w.do("transfer n --yes --to", long).fails(cli.ExitUsage, "--to has 1025 bytes")
		w.do("transfer n --yes --to a --timeout 0").fails(cli.ExitUsage, "invalid --timeout 0s: want more than 0s")
		w.do("transfer n --yes --to a --token -1").fails(cli.ExitUsage, "invalid --token -1")
		w.do("transfer n --yes --to a --reason", reason).fails(cli.ExitUsage, "--reason has 1025 bytes")
		w.do("transfer", "", "--yes", "--to", "a").fails(cli.ExitUsage, "election name is empty")
		w.do("pause --yes").fails(cli.ExitUsage, "want the name of one election")
		w.do("pause", "", "--yes").fails(cli.ExitUsage, "election name is empty")
		w.do("pause n --yes --reason", reason).fails(cli.ExitUsage, "--reason has 1025 bytes")
		w.do("unpause").fails(cli.ExitUsage, "want the name of one election")
		w.do("unpause", long).fails(cli.ExitUsage, "election name has 1025 bytes")
		w.do("unpause n --reason r").fails(cli.ExitUsage, "unknown flag: --reason")
		w.do("drain --yes").fails(cli.ExitUsage, "want the id of one member, or --host HOST")
		w.do("drain a b --yes").fails(cli.ExitUsage, "want the id of one member, got 2 arguments")
		w.do("drain", "", "--yes").fails(cli.ExitUsage, "member id is empty: want 1 to 1024 bytes")
		w.do("drain", long, "--yes").fails(cli.ExitUsage, "member id has 1025 bytes")
		w.do("drain a --yes --reason", reason).fails(cli.ExitUsage, "--reason has 1025 bytes")
		w.do("drain a/jobs-x7k2pq --yes").fails(cli.ExitUsage, "drain its service, a, which lets them finish")
		w.do("undrain").fails(cli.ExitUsage, "want the id of one member")
		w.do("undrain", "").fails(cli.ExitUsage, "member id is empty")
		w.expectNoStore()
	})
}

// Each bad argument is rejected in one line that names the argument, the limit and the remedy.
// Nothing is created, not even a store.
func TestBadClusterArguments(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		name := strings.Repeat("x", cluster.MaxName+1)
		key := strings.Repeat("x", cluster.MaxKey+1)
		w.do("nodes").fails(cli.ExitUsage, "want CLUSTER, got 0 arguments")
		w.do("nodes c d").fails(cli.ExitUsage, "want CLUSTER, got 2 arguments")
		w.do("nodes", "").fails(cli.ExitUsage, "cluster name is empty: want 1 to 256 bytes")
		w.do("nodes", name).fails(cli.ExitUsage, "cluster name has 257 bytes: want at most 256")
		w.do("nodes --watch", name).fails(cli.ExitUsage, "cluster name has 257 bytes: want at most 256")
		w.do("nodes", "caf\xe9").fails(cli.ExitUsage, `cluster name "caf\xe9" is not UTF-8`)
		w.do("nodes -c").fails(cli.ExitUsage, "unknown shorthand flag: 'c' in -c")
		w.do("state set").fails(cli.ExitUsage, `unknown command "set"`)
		w.do("state get c n").fails(cli.ExitUsage, "want CLUSTER NODE KEY, got 2 arguments")
		w.do("state get c n k v").fails(cli.ExitUsage, "want CLUSTER NODE KEY, got 4 arguments")
		w.do("state get", name, "n", "k").fails(cli.ExitUsage, "cluster name has 257 bytes")
		w.do("state get c", "", "k").fails(cli.ExitUsage, "node id is empty: want 1 to 256 bytes")
		w.do("state get c", name, "k").fails(cli.ExitUsage, "node id has 257 bytes: want at most 256")
		w.do("state get c", "\xe9", "k").fails(cli.ExitUsage, `node id "\xe9" is not UTF-8`)
		w.do("state get c n", "").fails(cli.ExitUsage, "key is empty: want 1 to 1024 bytes")
		w.do("state get c n", key).fails(cli.ExitUsage, "key has 1025 bytes: want at most 1024")
		w.do("state get c n", "\xe9").fails(cli.ExitUsage, `key "\xe9" is not UTF-8`)
		w.do("state list").fails(cli.ExitUsage, "want CLUSTER [KEY], got 0 arguments")
		w.do("state list c k x").fails(cli.ExitUsage, "want CLUSTER [KEY], got 3 arguments")
		w.do("state list", "", "k").fails(cli.ExitUsage, "cluster name is empty")
		w.do("state list c", "").fails(cli.ExitUsage, "key is empty: want 1 to 1024 bytes")
		w.do("state list c", key).fails(cli.ExitUsage, "key has 1025 bytes")
		w.do("state list c k --prefix", "").fails(cli.ExitUsage, "both KEY and --prefix are given: leave one of them out")
		w.do("state list c --prefix", key).fails(cli.ExitUsage, "--prefix has 1025 bytes: want at most 1024")
		w.do("state list c --prefix", "\xe9").fails(cli.ExitUsage, `--prefix "\xe9" is not UTF-8`)
		w.do("state list c --node", "").fails(cli.ExitUsage, "--node is empty")
		w.do("state list c --node", name).fails(cli.ExitUsage, "--node has 257 bytes: want at most 256")
		w.do("state watch").fails(cli.ExitUsage, "want CLUSTER [KEY], got 0 arguments")
		w.do("state watch c k --prefix p").fails(cli.ExitUsage, "both KEY and --prefix are given: leave one of them out")
		w.do("state watch c", key).fails(cli.ExitUsage, "key has 1025 bytes")
		w.do("state watch c --prefix", key).fails(cli.ExitUsage, "--prefix has 1025 bytes")
		w.do("state watch c --node n").fails(cli.ExitUsage, "unknown flag: --node")
		w.do("state put c n k").fails(cli.ExitUsage, "want CLUSTER NODE KEY VALUE, got 3 arguments")
		w.do("state put c n k v w").fails(cli.ExitUsage, "want CLUSTER NODE KEY VALUE, got 5 arguments")
		w.do("state put", "", "n", "k", "v").fails(cli.ExitUsage, "cluster name is empty")
		w.do("state put c", name, "k", "v").fails(cli.ExitUsage, "node id has 257 bytes")
		w.do("state put c n", key, "v").fails(cli.ExitUsage, "key has 1025 bytes")
		w.do("state put c n k -v").fails(cli.ExitUsage, "unknown shorthand flag: 'v' in -v")
		w.do("state delete c n").fails(cli.ExitUsage, "want CLUSTER NODE KEY, got 2 arguments")
		w.do("state delete c n k v").fails(cli.ExitUsage, "want CLUSTER NODE KEY, got 4 arguments")
		w.do("state delete c", "", "k").fails(cli.ExitUsage, "node id is empty")
		w.do("state delete c n", key).fails(cli.ExitUsage, "key has 1025 bytes")
		w.expectNoStore()
	})
}

// TestUnusualNames checks that every command prints a valid name exactly as it was given.
func TestUnusualNames(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for _, name := range []string{
			"a/b", "/", "..", "../../etc/passwd", "%", "%2F", "100%", "line\nbreak", "-dash", "--", "--json", " a ", "tab\there",
			"caf\u00e9", "\U0001f411", "\u200b", "'\"$x`", strings.Repeat("x", tenure.MaxName),
		} {
			testName(t, w, name)
		}
	})
}

func testName(t *testing.T, w *world, name string) {
	watch := w.start("watch --json --", name)
	w.join(name, tenure.Options{ID: name, Endpoint: name})
	leader := value[snapshot.LeaderJSON](w.do("leader --json --", name).expect(0))
	if leader.Election != name || leader.Leader != name || leader.Endpoint != name {
		t.Errorf("leader: %+v", leader)
	}
	status := value[snapshot.EntryJSON](w.do("status --json --", name).expect(0))
	if status.Election != name || *status.Leader != leader || len(status.Candidates) != 1 || status.Candidates[0].Member != name {
		t.Errorf("status: %+v", status)
	}
	w.do("leader --", name).expect(0).says(cli.Plain(name) + "\t" + cli.Plain(name) + "\n")
	if plainly := cli.Plain(name); strings.ContainsAny(plainly, "\n\t") {
		t.Errorf("%q is printed as %q", name, plainly)
	}
	listed := func(s snapshot.EntryJSON) bool { return s.Election == name && s.Leader.Leader == name }
	if !slices.ContainsFunc(values[snapshot.EntryJSON](w.do("status --json").expect(0)), listed) {
		t.Error("it is not in the list of all elections")
	}
	if ev := values[cli.EventJSON](watch.stop())[1]; ev.Election != name || ev.Leader != name || ev.Token != leader.Token {
		t.Errorf("event: %+v", ev)
	}
	testOrders(t, w, name, leader.Token)
}

// testOrders gives orders about the leader of an election. The leader has the same name as the
// election. At the end, everything is as it was before.
func testOrders(t *testing.T, w *world, name string, token tenure.Token) {
	t.Helper()
	led := fmt.Sprintf("%s at %s leads, token %d\n", cli.Plain(name), cli.Plain(name), token)
	w.do("transfer --yes", "--to="+name, "--", name).expect(0).says(led)
	w.do("pause --yes --", name).expect(0).says(cli.Plain(name) + " is paused: no member can be elected until it is unpaused\n")
	status := value[snapshot.EntryJSON](w.do("status --json --", name).expect(0))
	if status.Paused == nil {
		t.Errorf("not paused: %+v", status)
	}
	w.do("unpause --", name).expect(0).says(cli.Plain(name) + " is no longer paused: members can be elected again\n")
	w.do("depose --yes --token 1 --", name).expect(1).says("")
	other := "q" + name[:min(len(name), tenure.MaxName-1)] // the id of no member, and another one for each name
	drained := value[cli.OrderJSON](w.do("drain --yes --json --", other).expect(0))
	if drained.Member != other {
		t.Errorf("drained: %+v", drained)
	}
	w.do("undrain --", other).expect(0).says(cli.Plain(other) + " is no longer drained; no member with this id is running\n")
}
