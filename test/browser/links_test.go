//go:build unix

package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// linkCards is an expression for the visible cards, such as "jobs:backup,elections:billing".
const linkCards = "[...document.querySelectorAll('.cards > li:not([hidden]) h2')].map(e => e.closest('ul').id + ':' + e.textContent).join()"

// linkAwait waits until the URL has the given fragment, and exactly the given cards are visible.
func linkAwait(b *tab, fragment string, cards ...string) {
	b.t.Helper()
	b.await(fmt.Sprintf("%q at %q", cards, fragment),
		fmt.Sprintf("location.hash === %q && document.querySelector('#from')?.innerText && %s === %q", fragment, linkCards, strings.Join(cards, ",")))
}

// linkRun runs a statement in the page.
func linkRun(b *tab, statement string) {
	b.t.Helper()
	value[bool](b, statement+"; true")
}

// linkExpect fails unless an expression is true in the page.
func linkExpect(b *tab, what, expression string) {
	b.t.Helper()
	if !value[bool](b, "Boolean("+expression+")") {
		b.t.Errorf("want %s, but this is false: %s", what, expression)
	}
}

// linkJobs records one run of each job.
func linkJobs(t *testing.T, st store.Store, names ...string) {
	t.Helper()
	daily := fmt.Sprintf("0 %d * * *", (time.Now().UTC().Hour()+12)%24) // not while the test runs
	var jobs []job
	for _, name := range names {
		jobs = append(jobs, job{name: name, schedule: daily, since: 24 * time.Hour})
	}
	ran(t, st, jobs...)
}

// Each card has a link that survives a reload, Back and Forward, whatever its name and wherever the page is mounted.
func TestLinksToCards(t *testing.T) {
	t.Parallel()
	const odd = `a/b c+%2F%#&x="'<script>größe 日本`
	w := newWorld(t)
	st := w.open()
	linkJobs(t, st, "job "+odd, "job "+odd+" 2")
	crashed(t, st, "gone", "host-x", time.Hour)
	f := newFleet(t, st)
	f.join("host-a", "")
	f.stand("host-a", odd, 0)
	f.hold("host-a", "group "+odd, shard.Options{Count: 2})
	mux := http.NewServeMux()
	mux.Handle("/ops/tenure/", http.StripPrefix("/ops/tenure", service.New(st, "unused", service.Options{}).Handler()))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)

	cards := []struct{ list, noun, name string }{
		{"outages", "election", "gone"}, {"groups", "group", "group " + odd}, {"jobs", "job", "job " + odd}, {"elections", "election", odd},
	}
	all := []string{"outages:gone", "groups:group " + odd, "jobs:job " + odd, "jobs:job " + odd + " 2", "elections:" + odd}
	for _, base := range []string{w.ui("127.0.0.1:0").url, server.URL + "/ops/tenure/"} {
		page := open(t, base)
		for _, c := range cards {
			fragment, card := "#"+c.noun+"="+url.QueryEscape(c.name), c.list+":"+c.name
			linkAwait(page, "", all...)
			linkExpect(page, "a link to copy", fmt.Sprintf("document.querySelector('#%s a').href === %q", c.list, base+fragment))
			page.do(chromedp.Click("#" + c.list + " > li:first-child a"))
			linkAwait(page, fragment, card)
			page.do(chromedp.Reload())
			linkAwait(page, fragment, card)
			linkExpect(page, "an open card", fmt.Sprintf("document.querySelector('#%s .more').innerText", c.list))
			linkExpect(page, "the name in the title", fmt.Sprintf("document.title.includes(%q)", c.name))
			linkRun(page, "history.back()")
			linkAwait(page, "", all...)
			linkRun(page, "history.forward()")
			linkAwait(page, fragment, card)
			page.do(chromedp.Click("#selected a"))
		}
	}

	// The server redirects to the path with a slash. A query, which a proxy may need, stays in the URL.
	page := open(t, server.URL)
	page.do(chromedp.Navigate(server.URL + "/ops/tenure?tenant=1#election=gone"))
	linkAwait(page, "#election=gone", "outages:gone")
	page.do(slash(), chromedp.KeyEvent("gone"))
	linkAwait(page, "#search=gone", "outages:gone")
	linkExpect(page, "the same path and query", "location.pathname + location.search === '/ops/tenure/?tenant=1'")
}

// A search is one step for Back, however many keys it took.
func TestLinksToSearches(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	linkJobs(t, st, "a&b #1", "backup")
	crashed(t, st, "billing", "host-x", time.Hour)
	all := []string{"outages:billing", "jobs:a&b #1", "jobs:backup"}
	page := open(t, w.ui("127.0.0.1:0").url)
	linkAwait(page, "", all...)
	page.do(slash(), chromedp.KeyEvent("a&b #"+kb.Enter))
	linkAwait(page, "#search=a%26b+%23", "jobs:a&b #1")
	page.do(chromedp.KeyEvent(strings.Repeat(kb.Backspace, 5) + "bi"))
	linkAwait(page, "#search=bi", "outages:billing")
	page.do(chromedp.KeyEvent(kb.Escape))
	linkAwait(page, "", all...)
	page.do(chromedp.Click("#free"))
	linkAwait(page, "#problems=1", "outages:billing")
	page.do(chromedp.Reload())
	linkAwait(page, "#problems=1", "outages:billing")

	linkRun(page, "history.back()")
	linkAwait(page, "", all...)
	linkRun(page, "history.back()")
	linkAwait(page, "#search=bi", "outages:billing")
	linkRun(page, "history.back()")
	linkAwait(page, "#search=a%26b+%23", "jobs:a&b #1")
	page.do(chromedp.Reload())
	linkAwait(page, "#search=a%26b+%23", "jobs:a&b #1")
	linkExpect(page, "the words in the search field", "document.querySelector('#search').value === 'a&b #'")
	linkRun(page, "history.back()")
	linkAwait(page, "", all...)
}

// A link to something that doesn't exist says so until it does. A malformed URL is harmless.
func TestLinksToNothing(t *testing.T) {
	t.Parallel()
	const script = `<img src=x onerror="document.body.remove()">`
	w := newWorld(t)
	f := newFleet(t, w.open())
	f.join("host-a", "")
	f.stand("host-a", "billing", 0)
	page := open(t, w.ui("127.0.0.1:0").url, screen(360, 740, "dark"))
	visit := func(fragment string, cards ...string) {
		t.Helper()
		linkRun(page, fmt.Sprintf("location.hash = %q", fragment))
		page.do(chromedp.Reload())
		linkAwait(page, fragment, cards...)
	}
	for _, fragment := range []string{"#%", "#job=", "#=&&=", "#__proto__=x&constructor"} {
		visit(fragment, "elections:billing")
	}
	for fragment, want := range map[string]string{
		"#job=billing":                      "No job named billing was found.",
		"#group=%E6%zz":                     "No group named \uFFFD%zz was found.",
		"#job=" + url.QueryEscape(script):   "No job named " + script + " was found.",
		"#job=" + strings.Repeat("n", 2000): "No job named nnn",
	} {
		visit(fragment)
		page.awaitText("#selected", want)
		page.expectFits(360)
	}
	visit("#election=eu/reports")
	page.awaitText("#selected", "No election named eu/reports was found.")
	f.stand("host-a", "eu/reports", 0)
	page.awaitText("#selected", "Only the election eu/reports is shown.")
	page.awaitText("#elections > li:not([hidden]) .more", "host-a leads")
}

// The list leaves out retired jobs and all but the first few. A link finds them.
func TestLinksToJobsThatAreNotListed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	daily := fmt.Sprintf("0 %d * * * true\n", (time.Now().UTC().Hour()+12)%24) // not while the test runs
	var crontab strings.Builder
	for i := range 30 {
		fmt.Fprintf(&crontab, "# tenure: job-%d\n%s", i, daily)
	}
	w.file("app.cron", crontab.String()+"# tenure: old\n"+daily)
	replica := w.cron("app.cron", "shop", "host-a")
	page := open(t, w.ui("127.0.0.1:0").url)
	page.awaitText("#summary", "31 jobs")
	w.file("app.cron", crontab.String())
	testenv.Check(t, replica.Signal(syscall.SIGHUP))
	page.awaitText("#retired:not([hidden])", "(1 edited")
	for _, name := range []string{"shop/job-29", "shop/old"} {
		linkRun(page, "location.hash = ''")
		page.await("a list without "+name, fmt.Sprintf("!%s.includes(%q)", linkCards, name))
		linkRun(page, fmt.Sprintf("location.hash = 'job=%s'", name))
		linkAwait(page, "#job="+name, "jobs:"+name)
	}
}

// A refresh leaves the selection, the focus and the scroll position alone, and Back returns to the same place in the list.
func TestLinksKeepThePlace(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	st := w.open()
	var names []string
	for i := range 15 {
		names = append(names, fmt.Sprint("job-", i))
	}
	linkJobs(t, st, names...)
	f := newFleet(t, st)
	f.join("host-a", "")
	page := open(t, w.ui("127.0.0.1:0").url, screen(1400, 200, "light"))
	page.awaitText("#summary", "15 jobs")
	linkRun(page, "document.querySelector('#jobs button').click(); document.querySelector('#jobs > li:nth-child(10) a').focus()")
	place := value[float64](page, "scrollY")
	if place == 0 {
		t.Fatal("the list fits on the screen")
	}
	page.do(chromedp.KeyEvent(kb.Enter))
	linkAwait(page, "#job=job-9", "jobs:job-9")
	linkExpect(page, "the top of the page", "scrollY === 0")
	linkRun(page, "history.back()")
	page.await("the same place in the list", fmt.Sprintf("location.hash === '' && scrollY === %v", place))
	linkExpect(page, "the first job still open", "document.querySelector('#jobs button').ariaExpanded === 'true'")

	linkRun(page, "history.forward()")
	linkAwait(page, "#job=job-9", "jobs:job-9")
	linkRun(page, "document.querySelector('#selected a').focus(); scrollTo(0, 40)")
	f.stand("host-a", "billing", 0)
	page.awaitText("#summary", "1 election")
	linkAwait(page, "#job=job-9", "jobs:job-9")
	linkExpect(page, "the same place and focus", "scrollY === 40 && document.activeElement.matches('#selected a')")
	page.do(chromedp.KeyEvent(kb.Tab + kb.Enter)) // closes the card
	f.stand("host-a", "reports", 0)
	page.awaitText("#summary", "2 elections")
	linkExpect(page, "the card still closed", "document.activeElement.ariaExpanded === 'false'")
}
