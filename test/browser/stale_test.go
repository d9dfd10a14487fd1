//go:build unix

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
)

// anyGreen is an expression that reports whether any element is drawn in green.
const anyGreen = `[...document.querySelectorAll('body *')].some(e => e.checkVisibility() && [null, '::before'].some(part => {
	const style = getComputedStyle(e, part)
	return [style.color, style.backgroundColor, style.borderLeftColor].some(color => {
		const [r, g, b] = color.match(/\d+/g).map(Number)
		return g > r + 30 && g > b + 30
	})
}))`

// awaitOnScreen waits until an element contains a text, is completely inside the window, and is not covered.
func (b *tab) awaitOnScreen(selector, text string) {
	b.t.Helper()
	b.awaitText(selector, text)
	b.await(selector+" on the screen", fmt.Sprintf(`(e => {
		const r = e.getBoundingClientRect()
		return r.top >= 0 && r.bottom <= innerHeight && e.contains(document.elementFromPoint(r.left + r.width / 2, r.top + r.height / 2))
	})(document.querySelector(%q))`, selector))
}

// awaitStale waits for a warning on the screen, and checks that nothing looks healthy.
func (b *tab) awaitStale(warning string) {
	b.t.Helper()
	b.awaitOnScreen("#trouble", warning)
	if value[bool](b, anyGreen) {
		b.t.Errorf("something is green despite the warning %q", warning)
	}
	if summary := b.text("#summary"); strings.Contains(summary, "with a leader") {
		b.t.Errorf("the header says %q despite the warning %q", summary, warning)
	}
	if title := value[string](b, "document.title"); !strings.HasPrefix(title, "(stale) ") {
		b.t.Errorf("the title is %q despite the warning %q", title, warning)
	}
}

// awaitFresh waits until the page shows a leader in green, and no warning.
func (b *tab) awaitFresh() {
	b.t.Helper()
	b.await("a green page without a warning", anyGreen+" && !document.querySelector('#trouble').innerText.trim()")
}

// longPage adds enough elections to fill any screen, followed by "web", whose only member is the returned process.
func longPage(w *world) *process {
	w.t.Helper()
	f := newFleet(w.t, w.open())
	f.join("host-a", "")
	for i := range 30 {
		f.stand("host-a", fmt.Sprint("app-", i), 0)
	}
	member := w.start(append([]string{"run", "web", "--id", "host-w", "--ttl", "1h"}, forever...)...)
	f.leader("web")
	return member
}

// scrollToWeb opens the last election of a longPage, and scrolls to it.
func (b *tab) scrollToWeb() {
	b.t.Helper()
	b.awaitText(item(31), "host-w")
	value[bool](b, fmt.Sprintf("document.querySelector('%s button').click() === undefined", item(31)))
	b.await("a scrolled page", "scrollTo(0, document.body.scrollHeight) || true")
	b.await("the top out of sight", "scrollY > 400")
}

func TestStoppedServerShowsOnScrolledPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	longPage(w)
	ui := w.ui("127.0.0.1:0")
	pages := map[int64]*tab{}
	for _, width := range []int64{1280, 390} {
		pages[width] = open(t, ui.url, screen(width, 740, "light"))
		pages[width].scrollToWeb()
		pages[width].awaitFresh()
	}
	ui.stop()
	for width, page := range pages {
		page.awaitStale("This server does not answer.")
		page.expectFits(int(width))
		if *picturesFlag != "" {
			file := filepath.Join(*picturesFlag, fmt.Sprintf("stale-%d.png", width))
			testenv.Check(t, os.WriteFile(file, get(page, chromedp.CaptureScreenshot()), 0o600))
		}
	}
}

// An election in an outage moves to the top of the page, so the header must say what has happened, and lead there.
func TestOutageShowsOnScrolledPhone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	member := longPage(w)
	page := open(t, w.ui("127.0.0.1:0").url, screen(390, 740, "light"))
	page.scrollToWeb()
	page.awaitText(item(31), "host-w leads since") // the term is in the history
	member.Kill()
	page.awaitOnScreen("#summary", "1 outage")
	page.do(chromedp.Click("#summary a"))
	page.awaitOnScreen("#outages > li:not([hidden]) h2", "web")
}

// A tab in the background, or on a sleeping laptop, sends no requests. Its state is old when the user returns, although none has failed.
func TestOldStateIsStaleWithoutFailedRequest(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	f := newFleet(t, w.open())
	f.join("host-a", "")
	f.stand("host-a", "web", 0)
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitFresh()
	linkRun(page, "Object.defineProperty(document, 'hidden', {value: true, configurable: true})")
	page.await("the end of the last request", "!asking")
	linkRun(page, "{ const now = Date.now; Date.now = () => now() + 3600e3 }")
	page.awaitStale("This is the state of 1 h")
	linkRun(page, "delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))")
	page.awaitFresh()
}

func TestUnreachableStoreShowsOnPage(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*testenv.Proxy) (undo func()){
		"refuses": (*testenv.Proxy).Refuse,
		"hangs":   func(p *testenv.Proxy) func() { p.Cut(); return p.Heal },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			server := redistest.New(t)
			proxy := testenv.ProxyTo(t, server.Addr())
			const params = "/?name=page&accept=data-loss"
			w.store = "redis://" + server.Addr() + params
			w.start(append([]string{"run", "web", "--id", "host-a", "--ttl", "1h"}, forever...)...)
			w.store = "redis://" + proxy.Addr + params
			page := open(t, w.ui("127.0.0.1:0").url, screen(390, 300, "dark"))
			page.awaitText("#elections", "host-a leads")
			page.awaitFresh()
			linkRun(page, "scrollTo(0, document.body.scrollHeight)")
			undo := fault(proxy)
			page.awaitStale("The store cannot be read: ")
			page.awaitText("#elections", "host-a")
			page.expectFits(390)
			undo()
			page.awaitFresh()
		})
	}
}

// A reader treats a missing SQLite file as an empty store. The page must not.
func TestMissingSQLiteFileShowsOnPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitStale("tenure.db does not exist yet")
	member := w.start(append([]string{"run", "web", "--id", "host-a", "--ttl", "1h"}, forever...)...)
	page.awaitText("#elections", "host-a leads")
	page.awaitFresh()
	member.stop() // it would create the file again
	testenv.Check(t, os.Rename(w.db, w.db+".moved"))
	page.awaitStale("tenure.db was moved or removed")
	page.awaitText("#elections", "web")
	testenv.Check(t, os.Rename(w.db+".moved", w.db))
	page.await("no warning", "!document.querySelector('#trouble').innerText.trim()")
}

func TestStoppedElectionSurvivesRestartOfUI(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	linkJobs(t, st, "backup")
	f := newFleet(t, st)
	f.join("host-a", "")
	f.stand("host-a", "billing", 0)
	member := w.start(append([]string{"run", "web", "--id", "host-w", "--ttl", "1h"}, forever...)...)
	ui := w.ui("127.0.0.1:0")
	open(t, ui.url).awaitText(item(2), "host-w leads since")
	member.stop()
	ui.stop()
	page := open(t, w.ui("127.0.0.1:0").url)
	linkRun(page, "location.hash = 'election=web'")
	page.awaitText("#selected", "Only the election web is shown.")
	page.awaitText(item(2)+" .terms", "host-w led for")
	page.awaitText("#summary", "2 elections, 1 without members. 1 job")
}
