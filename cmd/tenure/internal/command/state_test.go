package command

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/inspect"
	"github.com/tenure-go/tenure/internal/testenv"
)

// binary is not text in any encoding that this program knows.
const binary = "\x00\xff\n\xfe"

// put publishes values of a node. The arguments are keys and values in turn.
func put(t testing.TB, n cluster.Node, keysAndValues ...string) {
	t.Helper()
	for i := 0; i < len(keysAndValues); i += 2 {
		testenv.Check(t, n.Put(t.Context(), keysAndValues[i], []byte(keysAndValues[i+1])))
	}
}

func TestStateWithoutACommand(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		p := w.do("state").expect(0)
		for _, says := range []string{"get", "list", "watch", "put", "delete", "tenure help state"} {
			p.matches(says)
		}
	})
}

func TestStateGet(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		put(t, w.node("a", follower), "load", "0.3", "empty", "", "binary", binary, "null", "\x00")
		put(t, w.node("b", follower), "load", "0.4")
		w.do("state get c a load").expect(0).says("0.3")
		w.do("state get c b load").expect(0).says("0.4")
		w.do("state get c a binary").expect(0).says(binary)
		w.do("state get c a load --json").expect(0).says(`{"cluster":"c","node":"a","key":"load","value":"0.3"}` + "\n")
		w.do("state get c a null --json").expect(0).says(`{"cluster":"c","node":"a","key":"null","value":"\u0000"}` + "\n")
		w.do("state get c a binary --json").expect(0).says(`{"cluster":"c","node":"a","key":"binary","base64":"AP8K/g=="}` + "\n")
		// An empty and an absent value print the same, but the exit codes differ.
		w.do("state get c a empty").expect(0).says("")
		w.do("state get c a empty --json").expect(0).says(`{"cluster":"c","node":"a","key":"empty","value":""}` + "\n")
		for _, form := range []string{"--json", "--json=false"} {
			equal(t, w.do("state get c a none", form).expect(cli.ExitNoKey).says("").stderr.String(), "")
		}
	})
}

func TestStateList(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for _, args := range [][]string{{"k"}, {}, {"--prefix", "k"}, {"--json"}} {
			w.do("state list c", args...).expect(cli.ExitNobody).says("")
		}
		put(t, w.node("b", follower), "shards/1", "one", "load", "0.4", "shards/2", binary)
		put(t, w.node("a", follower), "shards/1", "", "load", "0 .3")
		w.node("none", follower)
		for _, c := range []struct{ args, says string }{
			{"load", "a|load|0 .3;b|load|0.4;none"},
			{"shards/1", `a|shards/1|"";b|shards/1|one;none`},
			{"shards", "a;b;none"},
			{"--prefix shards", `a|shards/1|"";b|shards/1|one;b|shards/2|"\x00\xff\n\xfe";none`},
			{"--prefix shards/2", `a;b|shards/2|"\x00\xff\n\xfe";none`},
			{"", `a|load|0 .3;a|shards/1|"";b|load|0.4;b|shards/1|one;b|shards/2|"\x00\xff\n\xfe";none`},
			{"--node a", `a|load|0 .3;a|shards/1|""`},
			{"load --node b", "b|load|0.4"},
			{"--prefix l --node none", "none"},
		} {
			want := strings.NewReplacer(";", "\n", "|", "\t").Replace(c.says) + "\n"
			w.do("state list c " + c.args).expect(0).says(want)
		}
		text := func(s string) inspect.DataJSON { return inspect.DataJSON{Value: &s} }
		want := []inspect.ValueJSON{
			{Cluster: "c", Node: "a", Key: "shards/1", DataJSON: text("")},
			{Cluster: "c", Node: "b", Key: "shards/1", DataJSON: text("one")},
			{Cluster: "c", Node: "b", Key: "shards/2", Base64: []byte(binary)},
			{Cluster: "c", Node: "none"},
		}
		got := values[inspect.ValueJSON](w.do("state list c --prefix shards/ --json").expect(0))
		for i := range got {
			if (got[i].Revision == 0) != (got[i].Key == "") {
				t.Errorf("revision of %+v", got[i])
			}
			got[i].Revision = 0
		}
		equal(t, got, want)
	})
}

func TestStateWatch(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		a := w.node("a", follower)
		put(t, a, "load", "0.3", "other", "x")
		all := w.start("state watch c")
		one := w.start("state watch c load --json")
		some := w.start("state watch c --prefix lo")
		b := w.node("b", follower)
		put(t, b, "load", binary)
		put(t, b, "load", "", "log", "l")
		w.do("state put c a other", "y z").expect(0)
		w.do("state delete c a load").expect(0)
		testenv.Check(t, b.Stop(t.Context()))
		quoted := cli.Plain(binary)
		all.stop().says(tabbed("present|a|load|0.3", "present|a|other|x", "ready",
			"added|b|load|"+quoted, `modified|b|load|""|`+quoted, "added|b|log|l", "modified|a|other|y z|x", "deleted|a|load|0.3", `deleted|b|load|""`, "deleted|b|log|l"))
		some.stop().says(tabbed("present|a|load|0.3", "ready",
			"added|b|load|"+quoted, `modified|b|load|""|`+quoted, "added|b|log|l", "deleted|a|load|0.3", `deleted|b|load|""`, "deleted|b|log|l"))

		text := func(s string) inspect.DataJSON { return inspect.DataJSON{Value: &s} }
		raw := inspect.DataJSON{Base64: []byte(binary)}
		want := []inspect.StateEventJSON{
			{Event: "present", Cluster: "c", Node: "a", Key: "load", DataJSON: text("0.3")},
			{Event: "ready", Cluster: "c"},
			{Event: "added", Cluster: "c", Node: "b", Key: "load", DataJSON: raw},
			{Event: "modified", Cluster: "c", Node: "b", Key: "load", DataJSON: text(""), Old: &raw},
			{Event: "deleted", Cluster: "c", Node: "a", Key: "load", Old: new(text("0.3"))},
			{Event: "deleted", Cluster: "c", Node: "b", Key: "load", Old: new(text(""))},
		}
		got := values[inspect.StateEventJSON](one.stop())
		for i := range got {
			if got[i].Revision == 0 {
				t.Errorf("no revision of %+v", got[i])
			}
			got[i].Revision = 0
		}
		equal(t, got, want)
	})
}

func TestStatePut(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		a := w.node("a", follower)
		put(t, a, "mine", "x")
		expect := func(key, value string) {
			t.Helper()
			if got, ok, err := a.Get(t.Context(), key); string(got) != value || !ok || err != nil {
				t.Errorf("the node has %.20q, %v, %v; want %.20q", got, ok, err, value)
			}
		}
		w.do("state put c a mine yours").expect(0).says("a publishes mine\n")
		expect("mine", "yours")
		w.do("state put c a new v --json").expect(0).says(`{"event":"put","cluster":"c","node":"a","key":"new","changed":true}` + "\n")
		expect("new", "v")
		w.do("state put c a new", "").expect(0)
		expect("new", "")
		w.do("state put c a new", "\xff\n").expect(0)
		expect("new", "\xff\n")
		w.do("state put c a new -- -1").expect(0)
		expect("new", "-1")
		for _, input := range []string{binary, "-", ""} {
			w.stdin = strings.NewReader(input)
			w.do("state put -- c a new -").expect(0)
			expect("new", input)
		}

		w.do("state delete c a mine").expect(0).says("a does not publish mine\n")
		w.do("state get c a mine").expect(cli.ExitNoKey)
		w.do("state delete c a mine --json").expect(0).says(`{"event":"deleted","cluster":"c","node":"a","key":"mine","changed":false}` + "\n")
	})
}

// A value that a command has set belongs to the node: the node can change it, and it disappears
// with the node.
func TestStatePutIsTheNodes(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		a := w.node("a", follower)
		w.do("state put c a k v").expect(0)
		w.do("state get c a k").expect(0).says("v")
		put(t, a, "k", "w")
		w.do("state get c a k").expect(0).says("w")
		w.do("state put c a k x").expect(0)
		w.do("state get c a k").expect(0).says("x")
		testenv.Check(t, a.Stop(t.Context()))
		w.do("state get c a k").expect(cli.ExitFailed)
		equal(t, len(w.entries()), 0)
	})
}

func TestLargeValues(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		a := w.node("a", follower)
		most := make([]byte, cluster.MaxValue)
		_, _ = rand.NewChaCha8([32]byte{}).Read(most) // never fails
		w.stdin = bytes.NewReader(most)
		w.do("state put c a big -").expect(0)
		w.do("state get c a big").expect(0).says(string(most))
		if got := values[inspect.ValueJSON](w.do("state list c big --json --node a").expect(0)); len(got) != 1 || !bytes.Equal(got[0].Base64, most) {
			t.Errorf("listed %d values", len(got))
		}
		for _, more := range []int{1, 10 * cluster.MaxValue} {
			w.stdin = bytes.NewReader(make([]byte, len(most)+more))
			w.do("state put c a big -").fails(cli.ExitUsage, "value has more than 524288 bytes: want at most 524288, or store it elsewhere and put its location")
		}
		if got, _, err := a.Get(t.Context(), "big"); !bytes.Equal(got, most) || err != nil {
			t.Errorf("the node has %d bytes, %v", len(got), err)
		}
	})
}

func TestValueThatCannotBeRead(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.stdin = iotest.ErrReader(errors.New("is a directory"))
		w.do("state put c a k -").fails(cli.ExitFailed, "read the value from standard input", "is a directory")
		w.expectNoStore()
	})
}
