package command

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/inspect"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// follower has the options of a node that never leads.
var follower = cluster.Options{NeverLead: true}

// node runs a node of the cluster c.
func (w *world) node(id string, opts cluster.Options) *cluster.Clustered {
	return w.nodeOf(w.st, "c", id, opts)
}

func (w *world) nodeOf(st store.Store, name, id string, opts cluster.Options) *cluster.Clustered {
	n, err := cluster.New(st, name, id, opts)
	testenv.Check(w.t, err)
	w.t.Cleanup(func() { _ = n.Close() }) // fails if the test has closed st
	testenv.Check(w.t, n.Start(w.t.Context()))
	synctest.Wait()
	return n
}

// started is the start of a bubble.
const started = "2000-01-01T00:00:00Z"

func TestNodes(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.do("nodes c").expect(cli.ExitNobody).says("")
		w.do("nodes c --json").expect(cli.ExitNobody).says("")
		b := w.node("b", cluster.Options{NeverLead: true, Tick: time.Minute})
		a := w.node("a", cluster.Options{Endpoint: "10.0.0.1:80", Version: "v1.2.3", Tags: map[string]string{"zone": "eu 1", "disk": ""}})
		w.nodeOf(w.st, "other", "z", follower)
		w.do("nodes c").expect(0).says(table("NODE|ROLE|ENDPOINT|VERSION|TAGS|STARTED",
			`a|leader|10.0.0.1:80|v1.2.3|disk="",zone=eu 1|`+started, "b|follower|-|-|-|"+started))
		got := values[inspect.NodeJSON](w.do("nodes c --json").expect(0))
		want := []inspect.NodeJSON{*inspect.NewNodeJSON("c", a.Self()), *inspect.NewNodeJSON("c", b.Self())}
		equal(t, got, want)
		if b := got[1]; b.Tick != "1m0s" || b.Incarnation == "" || b.Revision == 0 || b.Tags == nil {
			t.Errorf("got %+v", b)
		}
	})
}

func TestNodesWatch(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.node("a", cluster.Options{NeverLead: true, Endpoint: "10.0.0.1:80"})
		lines := w.start("nodes c --watch")
		events := w.start("nodes c --watch --json")
		b := w.node("b", follower)
		testenv.Check(t, b.SetTags(t.Context(), map[string]string{"zone": "eu"}))
		testenv.Check(t, b.Stop(t.Context()))
		st := w.st.Open()
		w.nodeOf(st, "c", "dead", follower)
		testenv.Check(t, st.Close()) // the node cannot renew its lease any more
		pass(time.Minute)
		lines.stop().says(strings.Join([]string{
			"present\ta\tfollower\t10.0.0.1:80\t-\t-\t" + started,
			"ready",
			"joined\tb\tfollower\t-\t-\t-\t" + started,
			"changed\tb\tfollower\t-\t-\tzone=eu\t" + started,
			"left\tb\tfollower\t-\t-\tzone=eu\t" + started,
			"joined\tdead\tfollower\t-\t-\t-\t" + started,
			"expired\tdead\tfollower\t-\t-\t-\t" + started,
		}, "\n") + "\n")
		tags := func(n *inspect.NodeJSON) string {
			if n == nil {
				return "-"
			}
			return n.Node + fmt.Sprint(n.Tags)
		}
		var got []string
		for _, ev := range values[inspect.NodeEventJSON](events.stop()) {
			if ev.Cluster != "c" || ev.Revision == 0 {
				t.Errorf("event %+v", ev)
			}
			got = append(got, fmt.Sprintf("%s %s %s %s", ev.Event, ev.Node, tags(ev.Now), tags(ev.Old)))
		}
		if want := "present a amap[] -, ready  - -, joined b bmap[] -, changed b bmap[zone:eu] bmap[], left b - bmap[zone:eu], " +
			"joined dead deadmap[] -, expired dead - deadmap[]"; strings.Join(got, ", ") != want {
			t.Errorf("got  %s\nwant %s", strings.Join(got, ", "), want)
		}
	})
}

// The watch shows which node leads, and when that changes.
func TestNodesWatchShowsTheLeader(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		a := w.node("a", cluster.Options{})
		watch := w.start("nodes c --watch")
		b := w.node("b", cluster.Options{})
		testenv.Check(t, a.Stop(t.Context()))
		testenv.Eventually(t, "b knows it, too", func() bool { return b.Self().Role == cluster.Leader }) // others may see it before b
		watch.stop().matches(`^present\ta\tleader\t.*\nready\njoined\tb\tfollower\t`)
		watch.matches(`left\ta\t`)
		watch.matches(`changed\tb\tleader\t`)
	})
}

// Every command that needs a live node names the one that it has not found.
func TestNoSuchNode(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.node("other", follower)
		before := w.entries()
		for op, args := range map[string][]string{
			"get":        {"get", "c", "a\nb", "k"},
			"put":        {"put", "c", "a\nb", "k", "v"},
			"delete":     {"delete", "c", "a\nb", "k"},
			"list state": {"list", "c", "--node", "a\nb"},
		} {
			for _, line := range []string{"state", "--json state"} {
				w.do(line, args...).fails(cli.ExitFailed, op+`: cluster "c": no such node: "a\nb"`)
			}
		}
		equal(t, w.entries(), before)
	})
}

// Every command returns names, keys and values unchanged, whatever text they hold.
func TestUnusualNamesInClusters(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for _, name := range []string{
			"a/b", "..", "%2F", "line\nbreak\tand tab", "-dash", "--", "--json", " a ", `"quoted"`, "caf\u00e9 \U0001f411\u200b", "'\"$x`",
			strings.Repeat("x", cluster.MaxName),
		} {
			testClusterName(t, w, name)
		}
	})
}

func testClusterName(t *testing.T, w *world, name string) {
	n := w.nodeOf(w.st, name, name, cluster.Options{NeverLead: true, Endpoint: name, Version: name, Tags: map[string]string{name: name}})
	nodes := w.start("nodes --watch --json --", name)
	state := w.start("state watch --json", "--prefix="+name, "--", name)
	w.do("state put --", name, name, name, name).expect(0).says(cli.Plain(name) + " publishes " + cli.Plain(name) + "\n")
	if got, ok, err := n.Get(t.Context(), name); string(got) != name || !ok || err != nil {
		t.Errorf("the node has %q, %v, %v", got, ok, err)
	}
	w.do("state get --", name, name, name).expect(0).says(name)
	line := cli.Plain(name) + "\t" + cli.Plain(name) + "\t" + cli.Plain(name) + "\n"
	if strings.Count(line, "\n") != 1 || strings.Count(line, "\t") != 2 {
		t.Errorf("printed as %q", line)
	}
	w.do("state list --", name, name).expect(0).says(line)
	listed := value[inspect.ValueJSON](w.do("state list --json", "--node="+name, "--prefix="+name, "--", name).expect(0))
	if listed.Cluster != name || listed.Node != name || listed.Key != name || *listed.Value != name {
		t.Errorf("listed %+v", listed)
	}
	info := value[inspect.NodeJSON](w.do("nodes --json --", name).expect(0))
	if info.Cluster != name || info.Node != name || info.Endpoint != name || info.Version != name || info.Tags[name] != name {
		t.Errorf("node %+v", info)
	}
	w.do("state delete --", name, name, name).expect(0).says(cli.Plain(name) + " does not publish " + cli.Plain(name) + "\n")
	events := values[inspect.StateEventJSON](state.stop())
	if ev := events[1]; ev.Cluster != name || ev.Node != name || ev.Key != name || *ev.Value != name {
		t.Errorf("added %+v", ev)
	}
	if ev := events[2]; ev.Key != name || *ev.Old.Value != name {
		t.Errorf("deleted %+v", ev)
	}
	if ev := values[inspect.NodeEventJSON](nodes.stop())[0]; ev.Cluster != name || ev.Node != name || ev.Now.Node != name {
		t.Errorf("present %+v", ev)
	}
}
