package browser

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/tenure-go/tenure/internal/testenv"
)

// patience limits a wait, in case the event never happens. No test depends on its length.
const patience = 2 * time.Minute

// chromium is the browser of all tests. It starts with the first test that needs it.
type chromium struct {
	once    sync.Once
	ctx     context.Context
	cancels []context.CancelFunc
	err     error
}

var browser chromium

func (c *chromium) start(path string) {
	dir, err := os.MkdirTemp("", "tenure-chromium-")
	if err != nil {
		c.err = err
		return
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.UserDataDir(dir), chromedp.DisableGPU,
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"), // no other host is reached
		chromedp.StartTimeout(patience), chromedp.WSURLReadTimeout(patience),
	)
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	all, cancelAll := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, cancel := chromedp.NewContext(all)
	c.ctx, c.cancels = ctx, []context.CancelFunc{cancel, cancelAll, func() { _ = os.RemoveAll(dir) }}
	c.err = chromedp.Do(ctx)
}

// stop ends the browser, and waits for its end.
func (c *chromium) stop() {
	if c.ctx != nil {
		_ = chromedp.Cancel(c.ctx) // the process ends in any case
	}
	for _, cancel := range c.cancels {
		cancel()
	}
}

// tab is one page in the browser.
type tab struct {
	t   testing.TB
	ctx context.Context

	mu       sync.Mutex
	requests []string
	wrong    []string // errors of scripts, and what the browser refused
}

// open opens a URL in a tab of its own. At the end of the test it fails if a script has failed, or
// if a request has left the origin.
func open(t testing.TB, url string, first ...chromedp.Action[chromedp.Void]) *tab {
	t.Helper()
	needChromium(t)
	ctx, cancel := chromedp.NewContext(browser.ctx, chromedp.WithNewBrowserContext())
	tab := &tab{t: t, ctx: ctx}
	t.Cleanup(func() {
		cancel()
		tab.mu.Lock()
		defer tab.mu.Unlock()
		for _, wrong := range tab.wrong {
			t.Errorf("in the browser: %s", wrong)
		}
		if len(tab.requests) == 0 {
			t.Error("no request was seen")
		}
		for _, request := range tab.requests {
			if !strings.HasPrefix(request, url) {
				t.Errorf("a request has left the origin: %.200s", request)
			}
		}
	})
	if err := chromedp.Listen(ctx, tab.note); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.Call(ctx, network.Enable, network.EnableParams{}); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.Call(ctx, log.Enable, cdp.Empty{}); err != nil {
		t.Fatal(err)
	}
	tab.do(first...)
	tab.do(chromedp.Navigate(url))
	return tab
}

// needChromium skips the test if there is no browser.
func needChromium(t testing.TB) {
	t.Helper()
	path := testenv.Program(t, "chromium", "chromium")
	if browser.once.Do(func() { browser.start(path) }); browser.err != nil {
		t.Fatal(browser.err)
	}
}

func (b *tab) note(event any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		b.requests = append(b.requests, e.Request.URL)
	case *runtime.EventExceptionThrown:
		wrong := e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			wrong += " " + e.ExceptionDetails.Exception.Description
		}
		b.wrong = append(b.wrong, wrong)
	case *log.EventEntryAdded:
		if e.Entry.Level == log.EntryLevelError && e.Entry.Source != log.EntrySourceNetwork { // servers go away in some tests
			b.wrong = append(b.wrong, e.Entry.Text)
		}
	}
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	get(b, chromedp.Steps(steps...))
}

// get runs an action, and returns its value.
func get[T any](b *tab, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, action)
	if err != nil {
		b.t.Fatal(err)
	}
	return v
}

// value evaluates an expression in the page.
func value[T any](b *tab, expression string) T {
	b.t.Helper()
	return get(b, chromedp.Evaluate[T](expression))
}

// await waits until an expression is true in the page.
func (b *tab) await(what, expression string) {
	b.t.Helper()
	deadline := time.Now().Add(patience)
	for !value[bool](b, "Boolean("+expression+")") {
		if time.Now().After(deadline) {
			b.t.Fatalf("not in time: %s; the page says:\n%s", what, b.text("body"))
		}
		time.Sleep(20 * time.Millisecond) // between two looks
	}
}

// text returns what a person reads in an element.
func (b *tab) text(selector string) string {
	b.t.Helper()
	return value[string](b, fmt.Sprintf("document.querySelector(%q)?.innerText ?? ''", selector))
}

// awaitText waits until an element shows a text.
func (b *tab) awaitText(selector, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("%q in %s", text, selector), fmt.Sprintf("document.querySelector(%q)?.innerText.includes(%q)", selector, text))
}

// screen sets the size of the window and the colours.
func screen(width, height int64, colours string) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
			Width: width, Height: height, DeviceScaleFactor: 2, Mobile: width < 600,
		})
		if err == nil {
			_, err = cdp.Call(ctx, t, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
				Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: colours}},
			})
		}
		return err
	})
}

// slash presses "/" as a keyboard does: it types nothing if the page handles the key. Chromium would
// get the character of chromedp.KeyEvent in any case.
func slash() chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Key: "/", Text: "/"})
		if err == nil {
			_, err = cdp.Call(ctx, t, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyUp, Key: "/"})
		}
		return err
	})
}
