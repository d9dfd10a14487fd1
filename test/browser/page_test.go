//go:build unix

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/testenv"
)

// item is the selector of the n-th election on the page, from 1.
func item(n int) string { return fmt.Sprintf("#elections > li:nth-child(%d)", n) }

// forever is the end of a command line whose program runs until a signal stops it.
var forever = []string{"--", "sleep", "1000"}

// The page of a member shows the next leader without being loaded again.
func TestTheNextLeaderAppearsByItself(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	var members []*process
	for _, id := range []string{"host-a", "host-b", "host-c"} {
		members = append(members, w.start(append([]string{"run", "nightly", "--id", id, "--endpoint", id + ":80", "--listen", "127.0.0.1:0", "--ttl", "1h"}, forever...)...))
		inLine(t, st, "nightly", id)
	}
	f := newFleet(t, st)
	f.join("other", "")
	f.stand("other", "billing", 0)
	f.stand("other", "reports", 0)
	page := open(t, members[2].url)
	page.await("three elections", "document.querySelectorAll('#elections > li').length === 3")
	page.awaitText(item(2), "host-a host-a:80")
	page.awaitText(item(2), "host-b + 1")
	page.awaitText("footer", "member host-c")
	value[bool](page, "window.stays = true")
	members[0].stop()
	page.awaitText(item(2), "host-b host-b:80")
	page.awaitText(item(2), "host-a: told to stop by a signal")
	page.awaitText(item(2)+" .terms", "host-b leads since")
	page.awaitText("#news", "nightly: host-b leads.")
	members[1].stop()
	page.awaitText(item(2), "nobody")
	if !value[bool](page, "window.stays === true") {
		t.Error("the page was loaded again")
	}
}

// Names, endpoints, tags and reasons are any text. They are shown as they are, and never run.
func TestUsersTextStaysText(t *testing.T) {
	t.Parallel()
	const script = `<img src=x onerror="document.body.textContent='broken'">`
	w := newWorld(t)
	f := newFleet(t, w.open())
	f.join("</bdi></script><script>document.body.textContent='broken'</script>", `javascript:alert("1")`)
	names := []string{
		script, strings.Repeat("n", tenure.MaxName), strings.Repeat("W ", tenure.MaxName/2), "__proto__", "constructor", "..", "a/b?c#d&amp;%2F", "größe 日本",
		"two\nlines", "\u202Eright to left", " spaces ", "${1+1}", `"quoted"`,
	}
	for _, name := range names {
		for id := range f.members {
			f.stand(id, name, 0)
		}
	}
	paused := tenure.NewView(f.st, "paused")
	if err := paused.Pause(t.Context(), tenure.Reason{By: script, Why: strings.Repeat("why", tenure.MaxReason/3)}); err != nil {
		t.Fatal(err)
	}
	f.node("cluster", script[:50], cluster.Options{Endpoint: script, Version: script, Tags: map[string]string{script: script, "__proto__": "x"}})
	page := open(t, w.ui("127.0.0.1:0").url, screen(360, 740, "dark"))
	page.await("all elections", fmt.Sprintf("document.querySelectorAll('#elections > li').length === %d", len(names)+2))
	value[bool](page, "document.querySelectorAll('#elections button').forEach(b => b.click()) === undefined")
	page.awaitText("#elections", "version "+script)
	for _, text := range []string{
		script, strings.Repeat("n", tenure.MaxName), "__proto__", "constructor", "a/b?c#d&amp;%2F", "größe 日本", `"two\nlines"`,
		`"\u202eright to left"`, `" spaces "`, "${1+1}", `"\"quoted\""`, "paused by " + script + ": whywhy", "</script><script>", `javascript:alert("1")`,
	} {
		page.awaitText("#elections", text)
	}
	if n := value[int](page, "document.querySelectorAll('img, a:not([href^=\"#\"]), iframe, #elections script').length"); n != 0 {
		t.Errorf("%d elements come from text", n)
	}
	page.expectFits(360)
}

// expectFits fails if the page is wider than the screen.
func (b *tab) expectFits(width int) {
	b.t.Helper()
	if got := value[int](b, "document.documentElement.scrollWidth"); got > width {
		b.t.Errorf("the page is %d pixels wide on a screen of %d", got, width)
	}
}

// When the process that serves the page is away, the page keeps the last state. It recovers by
// itself.
func TestTheServerOfThePageIsAway(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	f := newFleet(t, w.open())
	f.join("host-a", "")
	f.stand("host-a", "nightly", 0)
	ui := w.ui("127.0.0.1:0")
	page := open(t, ui.url)
	page.awaitText("#elections", "nightly")
	ui.Kill()
	page.awaitText("#trouble", "This server does not answer.\n\nThis is the state of")
	page.awaitText("#elections", "nightly")
	f.stand("host-a", "billing", 0)
	w.ui(strings.TrimSuffix(strings.TrimPrefix(ui.url, "http://"), "/"))
	page.awaitText("#elections", "billing")
	page.await("no trouble", "document.querySelector('#trouble').innerText.trim() === ''")
}

// A server that stops answering is the store of the page.
func TestTheStoreIsAway(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ports, err := testenv.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	client := fmt.Sprintf("127.0.0.1:%d", ports[0])
	w.store = "etcd://" + client
	server := w.start("serve", "--name", "a", "--data", filepath.Join(t.TempDir(), "data"), "--client", client, "--listen", "127.0.0.1:0")
	w.start(append([]string{"run", "nightly", "--id", "host-a", "--ttl", "1h"}, forever...)...)
	of := open(t, server.url)
	of.awaitText("#elections", "host-a")
	of.awaitText("footer", "server a")
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitText("#elections", "host-a")
	if err := server.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	page.awaitText("#why", "The store cannot be read: ")
	page.awaitText("#elections", "host-a")
	if err := server.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	page.await("no trouble", "document.querySelector('#trouble').innerText.trim() === ''")
}

// A server that has lost the majority still shows what it knows, and says that this may be old.
func TestAServerWithoutAMajority(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ports, err := testenv.FreePorts(4)
	if err != nil {
		t.Fatal(err)
	}
	at := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", ports[i]) }
	peers := "a=" + at(0) + ",b=" + at(1)
	w.store = "etcd://" + at(2)
	serve := func(name, client string, more ...string) *process {
		return w.start(append([]string{"serve", "--name", name, "--data", filepath.Join(t.TempDir(), name), "--peers", peers, "--client", client}, more...)...)
	}
	b := serve("b", at(3))
	a := serve("a", at(2), "--listen", "127.0.0.1:0")
	w.start(append([]string{"run", "nightly", "--id", "host-a", "--ttl", "1h"}, forever...)...)
	page := open(t, a.url)
	page.awaitText("#elections", "host-a")
	b.Kill()
	page.awaitText("#why", "no majority of the servers answers, so this may be an old state")
	page.awaitText("#elections", "host-a")
}

// A keyboard reaches everything, and shows where it is.
func TestKeyboardOnly(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	f := newFleet(t, w.open())
	f.join("host-a", "")
	for _, name := range []string{"billing", "nightly", "reports", "shard-1", "shard-2"} {
		f.stand("host-a", name, 0)
	}
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitText("#elections", "shard-2")
	press := func(keys string) { page.do(chromedp.KeyEvent(keys)) }
	focus := func(want string) {
		t.Helper()
		got := value[string](page, "document.activeElement.id || document.activeElement.innerText")
		if got != want {
			t.Errorf("the focus is on %q, want %q", got, want)
		}
		if !value[bool](page, "getComputedStyle(document.activeElement).outlineStyle !== 'none'") {
			t.Errorf("nobody sees that the focus is on %q", got)
		}
	}
	page.do(slash())
	focus("search")
	press("shard")
	page.await("two elections", "document.querySelectorAll('#elections > li:not([hidden])').length === 2")
	press(kb.ArrowDown)
	focus("shard-1")
	press(kb.ArrowDown)
	focus("shard-2")
	press(kb.Enter)
	page.awaitText("#elections > li:last-child .more", "host-a leads since")
	if !value[bool](page, "document.activeElement.ariaExpanded === 'true'") {
		t.Error("the button does not say that the election is open")
	}
	press(kb.Enter)
	page.await("a closed election", "document.activeElement.ariaExpanded === 'false'")
	page.do(slash())
	press(kb.Escape)
	page.await("all elections", "document.querySelectorAll('#elections > li:not([hidden])').length === 5")
	press(kb.Tab)
	focus("free")
	press(" ")
	page.awaitText("#empty", "Nothing matches.")
	press(" ")
	press(kb.Tab)
	focus("billing")
}

// The page asks for nothing while nobody looks at it.
func TestAHiddenPageAsksNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitText("#empty", "The store has no election and no job yet.")
	value[bool](page, "Object.defineProperty(document, 'hidden', {value: true, configurable: true}) && true")
	page.await("the end of the last request", "!asking")
	// The browser's own list of requests would not do: it can add an earlier request at any time.
	value[int](page, "{ const real = fetch; window.fetch = (...args) => (requests++, real(...args)); window.requests = 0 }")
	page.do(chromedp.Evaluate[chromedp.Void]("ask()", chromedp.EvalAwaitPromise))
	if n := value[int](page, "requests"); n != 0 {
		t.Errorf("%d requests while the page is hidden", n)
	}
	value[bool](page, "delete document.hidden && document.dispatchEvent(new Event('visibilitychange'))")
	page.await("a request", "requests > 0")
}

// With hundreds of elections, those without a leader come first, and a search finds the others.
func TestThreeHundredElections(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	many(t, w)
	page := open(t, w.ui("127.0.0.1:0").url, screen(360, 740, "light"))
	page.await("300 elections", "document.querySelectorAll('#elections > li').length === 300")
	page.awaitText("#summary", "300 elections, 5 without a leader")
	page.awaitText(item(5), "paused by ops@host-a: moves to other disks")
	// A busy server reads fewer histories in each round, so only a standstill is a failure.
	const read = "[...document.querySelectorAll('.led time')].filter(e => !e.textContent.startsWith('over')).length"
	for n := 0; n != 295; n = value[int](page, read) {
		page.await(fmt.Sprintf("more than %d histories", n), fmt.Sprintf("%s > %d", read, n))
	}
	page.do(slash(), chromedp.KeyEvent("Shard-29 HOST-D"))
	page.await("the elections of one host", "[...document.querySelectorAll('#elections > li:not([hidden]) h2')].map(e => e.innerText).join() === 'shard-290,shard-291,shard-296,shard-297'")
	page.expectFits(360)
}

// A picture in the documentation exists, and is small enough for a page that people read.
func TestThePictureIsSmall(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"elections.png", "jobs.png", "shards.png"} {
		info, err := os.Stat("../../docs/pictures/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if info.Size() > 150<<10 {
			t.Errorf("%s has %d bytes", name, info.Size())
		}
	}
}
