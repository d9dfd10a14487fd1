//go:build unix

package browser

import (
	"bytes"
	"flag"
	"fmt"
	"image/png"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/tenure-go/tenure/internal/testenv"
)

var siteFlag = flag.String("site", "", `test the site in this directory, from "make site SITE_BASE=`+siteBase+`"`)

const (
	siteBase  = "/tenure/"
	sourceURL = "https://github.com/tenure-go/tenure/"
)

// TestSite tests the manual's site below a path prefix, as GitHub Pages serves it. Each subtest also fails if a script fails, or if a
// request leaves the site.
func TestSite(t *testing.T) {
	if *siteFlag == "" {
		t.Skip(`"make round ONLY=downloads" runs this test`)
	}
	files := os.DirFS(*siteFlag)
	if index, err := fs.ReadFile(files, "index.html"); err != nil || !strings.Contains(string(index), siteBase+"assets/") {
		t.Fatalf(`%s has no site for %s: run "make site SITE_BASE=%[2]s"`, *siteFlag, siteBase)
	}
	handler := http.StripPrefix(siteBase, http.FileServerFS(files))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := fs.Stat(files, path.Clean(strings.TrimPrefix(r.URL.Path, siteBase))); err != nil {
			t.Errorf("%s has requested a missing file: %v", r.Referer(), err)
		}
		handler.ServeHTTP(w, r)
	}))
	defer server.Close()
	home := server.URL + siteBase

	t.Run("search", func(t *testing.T) {
		for query, page := range map[string]string{"TTL": "docs/guide/ttl.html", "crontab": "docs/guide/cron.html"} {
			site := openSite(t, home, screen(1280, 800, "light"))
			site.do(chromedp.Click("#local-search button"), chromedp.SendKeys("#localsearch-input", query))
			result := fmt.Sprintf(".results > li:nth-child(-n+3) > a[href^=%q]", siteBase+page)
			site.await(page+" among the first three results for "+query, fmt.Sprintf("document.querySelector(%q)", result))
			value[bool](site, fmt.Sprintf("document.querySelector(%q).click() === undefined", result))
			site.awaitText("main h1", query)
		}
	})

	t.Run("search for a flag", func(t *testing.T) {
		for query, section := range map[string]string{"--catch-up": "tenure-cron", "--retry": "tenure-once", "--ttl": "tenure-run"} {
			site := openSite(t, home, screen(1280, 800, "light"))
			site.do(chromedp.Click("#local-search button"))
			// Enter the query in one step, so that there are no results for a part of it.
			site.await("the search field", "document.querySelector('#localsearch-input')")
			linkRun(site, fmt.Sprintf("{ const e = document.querySelector('#localsearch-input'); e.value = %q; e.dispatchEvent(new Event('input')) }", query))
			site.await("results for "+query, "document.querySelector('.results a')")
			if got, want := value[string](site, "document.querySelector('.results a').href"), home+"docs/cli.html#"+section; got != want {
				t.Errorf("the first result for %s is %s, want %s", query, got, want)
			}
		}
	})

	t.Run("flag descriptions fit", func(t *testing.T) {
		for _, width := range []int64{1280, phoneWidth} {
			site := openSite(t, home, screen(width, 800, "light"))
			site.visit(home + "docs/cli.html")
			site.awaitText("main", "a shutdown waits only this long")
			const cutOff = `[...document.querySelectorAll('main :is(pre, dl)')]
				.filter(e => /^\s*(-\w, )?--/.test(e.textContent) && e.scrollWidth > e.clientWidth).length`
			if n := value[int](site, cutOff); n > 0 {
				t.Errorf("%d lists of flags are cut off on a screen of %d pixels", n, width)
			}
		}
	})

	t.Run("wide table has a shadow", func(t *testing.T) {
		for _, colours := range []string{"light", "dark"} {
			site := openSite(t, home, screen(phoneWidth, 740, colours))
			site.visit(home + "docs/guide/monitoring.html")
			linkRun(site, "window.table = [...document.querySelectorAll('main table')].find(e => e.scrollWidth > e.clientWidth + 50)")
			linkRun(site, "table.rows[1].scrollIntoView({block: 'center', inline: 'start'})")
			if !hasShadow(site) {
				t.Errorf("%s: nothing shows that the table continues on the right", colours)
			}
			linkRun(site, "table.scrollLeft = table.scrollWidth")
			if hasShadow(site) {
				t.Errorf("%s: the table has a shadow at its end", colours)
			}
		}
	})

	t.Run("dark mode", func(t *testing.T) {
		const isDark = "getComputedStyle(document.documentElement).colorScheme === 'dark'"
		site := openSite(t, home, screen(1280, 800, "dark"))
		site.await("the system's dark mode", isDark)
		site.do(chromedp.Click(".VPNavBarAppearance button"))
		site.await("light mode after a click", "!("+isDark+")")
	})

	t.Run("copy", func(t *testing.T) {
		site := openSite(t, home, screen(1280, 800, "light"))
		value[bool](site, "Boolean(navigator.clipboard.writeText = async text => { window.copied = text })")
		site.do(chromedp.Click(".language-sh button.copy"))
		site.await("the copy", "window.copied")
		readme, err := os.ReadFile("../../README.md")
		testenv.Check(t, err)
		if got := value[string](site, "window.copied"); !strings.Contains(string(readme), "```sh\n"+got+"\n```") {
			t.Errorf("the button has copied %q, which is not a block of the README", got)
		}
	})

	t.Run("pages", func(t *testing.T) {
		site := openSite(t, home, screen(phoneWidth, 740, "light"))
		pages := map[string]sitePage{}
		for _, name := range pageNames(t, files) {
			site.visit(home + name)
			page := value[sitePage](site, readSitePage)
			pages[home+name] = page
			if !page.InSidebar {
				t.Errorf("%s is not marked in the sidebar", name)
			}
			if page.Width > phoneWidth {
				t.Errorf("%s is %d pixels wide on a screen of %d", name, page.Width, phoneWidth)
			}
			for _, markup := range []string{"<!--", "<br>", "&ZeroWidthSpace;"} {
				if strings.Contains(page.Prose, markup) {
					t.Errorf("%s shows %s as text", name, markup)
				}
			}
			if len(page.BrokenPictures) > 0 {
				t.Errorf("%s has broken pictures: %q", name, page.BrokenPictures)
			}
		}
		for url, page := range pages {
			for _, link := range page.Links {
				if err := checkLink(link, server.URL, pages); err != nil {
					t.Errorf("%s links to %s: %v", strings.TrimPrefix(url, home), link, err)
				}
			}
		}
	})
}

const phoneWidth = 360

// hasShadow reports whether the right edge of window.table is shaded. It compares two pixels in the padding of the first row below the head.
func hasShadow(site *tab) bool {
	site.t.Helper()
	at := value[[]float64](site, `[table.getBoundingClientRect().right - 3, table.getBoundingClientRect().right - 60,
		table.rows[1].getBoundingClientRect().top + 3].map(n => n * devicePixelRatio)`)
	picture, err := png.Decode(bytes.NewReader(get(site, chromedp.CaptureScreenshot())))
	testenv.Check(site.t, err)
	edge, _, _, _ := picture.At(int(at[0]), int(at[2])).RGBA()
	inside, _, _, _ := picture.At(int(at[1]), int(at[2])).RGBA()
	return max(edge, inside)-min(edge, inside) > 0x2800 // more than a cell's border differs from the background
}

// sitePage is what readSitePage finds on a page.
type sitePage struct {
	Links, IDs, BrokenPictures []string
	Prose                      string // the text outside of code
	InSidebar                  bool
	Width                      int
}

const readSitePage = `({
	Links: [...document.links].map(a => decodeURI(a.href)),
	IDs: [...document.querySelectorAll('[id]')].map(e => e.id),
	BrokenPictures: [...document.images].filter(img => img.naturalWidth === 0).map(img => img.src),
	Prose: (main => {
		main.querySelectorAll('code').forEach(code => code.remove())
		return main.textContent
	})(document.querySelector('main').cloneNode(true)),
	InSidebar: document.querySelector('.VPSidebarItem.is-active') !== null,
	Width: document.documentElement.scrollWidth,
})`

// pageNames returns the path of each page below the site's home.
func pageNames(t *testing.T, files fs.FS) (names []string) {
	t.Helper()
	testenv.Check(t, fs.WalkDir(files, ".", func(file string, _ fs.DirEntry, err error) error {
		if path.Ext(file) == ".html" && file != "404.html" {
			names = append(names, strings.TrimSuffix(file, "index.html"))
		}
		return err
	}))
	if len(names) == 0 {
		t.Fatal("the site has no pages")
	}
	return names
}

// checkLink checks a link to the site's origin against its pages, and a link to a source file against this clone. It accepts other links.
func checkLink(link, origin string, pages map[string]sitePage) error {
	url, anchor, _ := strings.Cut(link, "#")
	for _, kind := range []string{"blob", "tree"} {
		if file, ok := strings.CutPrefix(url, sourceURL+kind+"/main/"); ok {
			_, err := os.Stat(path.Join("../..", file))
			return err
		}
	}
	switch page, ok := pages[url]; {
	case !strings.HasPrefix(url, origin+"/"):
		return nil
	case !ok:
		return fs.ErrNotExist
	case anchor != "" && !slices.Contains(page.IDs, anchor):
		return fmt.Errorf("the page has no anchor %q", anchor)
	}
	return nil
}

// openSite is like open, but waits for the site's scripts, and allows the icons that its style sheet contains as data URLs.
func openSite(t *testing.T, home string, first ...chromedp.Action[chromedp.Void]) *tab {
	t.Helper()
	site := open(t, home, first...)
	t.Cleanup(func() { // runs before open's check of the requests
		testenv.Check(t, chromedp.Cancel(site.ctx))
		site.mu.Lock()
		defer site.mu.Unlock()
		site.requests = slices.DeleteFunc(site.requests, func(url string) bool { return strings.HasPrefix(url, "data:") })
	})
	site.awaitScripts()
	return site
}

// visit loads a page of the site.
func (b *tab) visit(url string) {
	b.t.Helper()
	b.do(chromedp.Navigate(url))
	b.awaitScripts()
}

// awaitScripts waits until Vue has taken over the page. Before that, its buttons do nothing.
func (b *tab) awaitScripts() {
	b.t.Helper()
	b.await("the site's scripts", "document.querySelector('#app')?.__vue_app__")
}
