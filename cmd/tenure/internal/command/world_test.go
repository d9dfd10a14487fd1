package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"text/tabwriter"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

// The tests of commands that read or give orders run in this process, in virtual time. Their members come from the library.
// cmd/tenure/test has the tests that need processes, signals, a terminal or a server.

func TestMain(m *testing.M) {
	// The runtime makes its channels for signals at the first use, and they must not belong to a bubble.
	_, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	stop()
	slog.SetDefault(slog.New(slog.DiscardHandler))
	m.Run()
}

// world has the stores "mem:", which commands use by default, and "mem:new".
type world struct {
	t            *testing.T
	st, newStore *memstore.Store
	awayUntil    time.Time // before that, an attempt to open a store gets no answer
	opened       bool      // a command has opened a store
	stdin        io.Reader
	wrap         func(store.Store) store.Store // if set, commands reach "mem:" through it
	running      sync.WaitGroup
}

func inWorld(t *testing.T, test func(*testing.T, *world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, st: memstore.New(), newStore: memstore.New(), stdin: strings.NewReader("")}
		t.Cleanup(w.running.Wait)
		test(t, w)
	})
}

func pass(d time.Duration) { time.Sleep(d) } // of virtual time

func (w *world) open(ctx context.Context, url string, _ storeurl.Options) (store.Store, error) {
	if time.Now().Before(w.awayUntil) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	w.opened = true
	if url == "mem:new" {
		for range 100 { // a move cannot raise the revision of a store in memory
			if _, err := w.newStore.Commit(ctx, store.Tx{Then: []store.Op{store.Put("data/x", nil, store.NoLease)}}); err != nil {
				return nil, err
			}
		}
		return w.newStore.Open(), nil
	}
	if w.wrap != nil {
		return w.wrap(w.st.Open()), nil
	}
	return w.st.Open(), nil
}

// expectNoStore fails if a command has opened a store, which may create it.
func (w *world) expectNoStore() {
	w.t.Helper()
	if w.opened {
		w.t.Error("a command has opened the store")
	}
}

// entries returns all that the store holds.
func (w *world) entries() []store.Entry {
	l, err := w.st.List(w.t.Context(), store.Prefix(""))
	testenv.Check(w.t, err)
	return l.Entries
}

// candidate is a member of one election.
type candidate struct {
	*tenure.Member
	leave    func()
	crash    func()        // leaves its lease to expire
	stopTime time.Duration // how long its work goes on after a term
}

func (w *world) member(election, id string) *candidate {
	return w.join(election, tenure.Options{ID: id})
}

// join returns when the new member leads or waits.
func (w *world) join(election string, opts tenure.Options) *candidate {
	st := w.st.Open()
	opts.History = true
	c := &candidate{Member: w.joinStore(st, opts), crash: func() { testenv.Check(w.t, st.Close()) }}
	c.leave = func() { testenv.Check(w.t, c.Close()) }
	w.running.Go(func() {
		_ = c.Lead(w.t.Context(), election, func(ctx context.Context, _ tenure.Term) error { // the test looks at the store
			<-ctx.Done()
			pass(c.stopTime)
			return nil
		}, tenure.LeadOptions{})
	})
	synctest.Wait()
	return c
}

func (w *world) joinStore(st store.Store, opts tenure.Options) *tenure.Member {
	m, err := tenure.Join(w.t.Context(), st, opts)
	testenv.Check(w.t, err)
	w.t.Cleanup(func() { _ = m.Close() }) // fails after a crash
	return m
}

// token returns the token of an election's leader.
func (w *world) token(election string) tenure.Token {
	w.t.Helper()
	l, ok, err := tenure.NewView(w.st, election).Read(w.t.Context())
	if !ok {
		w.t.Fatalf("nobody leads %s: %v", election, err)
	}
	return l.Token
}

// awaitLeader waits until a member leads the election n.
func (w *world) awaitLeader(id string) {
	w.t.Helper()
	w.do("wait n --for", id).expect(0)
}

// call is one run of a command line.
type call struct {
	t              *testing.T
	args           []string
	stdout, stderr testenv.Output
	interrupt      func()
	ended          chan struct{}
	code           int
}

// start runs the words of line, followed by more arguments. All goroutines come to rest before and after that.
func (w *world) start(line string, more ...string) *call {
	ctx, cancel := context.WithCancel(w.t.Context())
	p := &call{t: w.t, args: append(strings.Fields(line), more...), interrupt: cancel, ended: make(chan struct{})}
	flags := &cli.Flags{Drivers: []storeurl.Driver{{Schemes: []string{"mem"}, Open: w.open}}}
	root := newRoot(flags)
	testenv.Check(w.t, flags.Store.Set("mem:"))
	root.SetIn(w.stdin)
	root.SetOut(&p.stdout)
	root.SetErr(&p.stderr)
	synctest.Wait()
	w.running.Go(func() {
		defer close(p.ended)
		p.code = Perform(ctx, root, p.args)
	})
	synctest.Wait()
	return p
}

// do is start, and waits for the end.
func (w *world) do(line string, more ...string) *call {
	w.t.Helper()
	return w.start(line, more...).wait()
}

func (p *call) wait() *call {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(testenv.Patience):
		p.check(false, "its end")
	}
	return p
}

// stop interrupts a watch that has printed all changes, and expects exit code 0.
func (p *call) stop() *call {
	p.t.Helper()
	synctest.Wait()
	p.interrupt()
	return p.expect(0)
}

func (p *call) out() string { return p.stdout.String() }

func (p *call) check(ok bool, want string, args ...any) *call {
	p.t.Helper()
	if !ok {
		p.t.Fatalf("%.100q: want %s\nstdout:\n%.4000s\nstderr:\n%s", p.args, fmt.Sprintf(want, args...), p.out(), p.stderr.String())
	}
	return p
}

func (p *call) expect(code int) *call {
	p.t.Helper()
	got := p.wait().code
	return p.check(got == code, "exit code %d, got %d", code, got)
}

// says fails unless standard output is exactly text.
func (p *call) says(text string) *call {
	p.t.Helper()
	return p.check(p.out() == text, "the output\n%.4000s", text)
}

// matches fails unless standard output matches a regular expression.
func (p *call) matches(pattern string) {
	p.t.Helper()
	p.check(regexp.MustCompile(pattern).MatchString(p.out()), "a match of %s", pattern)
}

// expectSays fails unless standard error has all parts.
func (p *call) expectSays(parts ...string) {
	p.t.Helper()
	for _, part := range parts {
		p.check(strings.Contains(p.stderr.String(), part), "%q on standard error", part)
	}
}

// expectOneError is expectSays for a single line.
func (p *call) expectOneError(parts ...string) {
	p.t.Helper()
	text := p.stderr.String()
	ok := strings.Count(text, "\n") == 1 && strings.HasPrefix(text, "tenure: ") && !strings.Contains(text, ": tenure: ")
	p.check(ok, "one error, with one prefix").expectSays(parts...)
}

// fails expects an exit code, no output, and one error.
func (p *call) fails(code int, parts ...string) {
	p.t.Helper()
	p.expect(code).says("").expectOneError(parts...)
}

// values decodes the output, which has one JSON value a line. An unknown field is an error.
func values[T any](p *call) (all []T) {
	p.t.Helper()
	for line := range strings.Lines(p.out()) {
		var v T
		d := json.NewDecoder(strings.NewReader(line))
		d.DisallowUnknownFields()
		err := d.Decode(&v)
		p.check(err == nil && !d.More(), "one %T a line: %v", v, err)
		all = append(all, v)
	}
	return all
}

func value[T any](p *call) T {
	p.t.Helper()
	return values[T](p.check(strings.Count(p.out(), "\n") == 1, "one line"))[0]
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

// table aligns rows of cells as the command does.
func table(rows ...string) string {
	var b strings.Builder
	aligned := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	_, _ = io.WriteString(aligned, tabbed(rows...)) // a Builder never fails
	_ = aligned.Flush()
	return b.String()
}

// tabbed joins lines, in which a bar stands for a tab.
func tabbed(lines ...string) string {
	return strings.ReplaceAll(strings.Join(lines, "\n"), "|", "\t") + "\n"
}

// completes checks the suggestions at the end of a line, without their descriptions.
func (w *world) completes(line string, want ...string) {
	w.t.Helper()
	p := w.do("__complete", strings.Split(line, " ")...).expect(0)
	got := strings.Fields(regexp.MustCompile(`\t.*|:\d+\n$`).ReplaceAllString(p.out(), ""))
	p.check(slices.Equal(got, want), "%q", want).matches(`(^|\n):\d+\n$`)
}
