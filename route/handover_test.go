package route_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/route"
)

// ledger records which leader has served which request.
type ledger struct {
	mu       sync.Mutex
	serving  int          // requests under way
	token    tenure.Token // of the term in which they are served
	served   map[string]int
	inTerm   map[tenure.Token]int
	forward  int // requests that came through another member
	problems []string
	changed  *sync.Cond
}

func newLedger() *ledger {
	l := &ledger{served: map[string]int{}, inTerm: map[tenure.Token]int{}}
	l.changed = sync.NewCond(&l.mu)
	return l
}

func (l *ledger) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	term, ok := route.TermOf(r.Context())
	if !ok {
		l.note("a request without a term")
		return
	}
	l.begin(term.Token())
	body, err := io.ReadAll(r.Body)
	id := r.Header.Get("Id")
	if want := id; r.Method != http.MethodGet && string(body) != want || err != nil {
		l.note("%s %s has the body %q, %v", r.Method, id, body, err)
	}
	l.end(id, term.Token(), r.Header.Get("X-Forwarded-For") != "")
	_, _ = fmt.Fprintf(w, "%s by %d", id, term.Token())
}

func (l *ledger) begin(token tenure.Token) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.serving > 0 && l.token != token {
		l.problems = append(l.problems, fmt.Sprintf("terms %d and %d serve at the same time", l.token, token))
	}
	l.serving++
	l.token = token
}

func (l *ledger) end(id string, token tenure.Token, forwarded bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.serving--
	l.served[id]++
	l.inTerm[token]++
	if forwarded {
		l.forward++
	}
	l.changed.Broadcast()
}

func (l *ledger) note(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.problems = append(l.problems, fmt.Sprintf(format, args...))
}

// waitFor waits until the term has served some requests.
func (l *ledger) waitFor(token tenure.Token, n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.inTerm[token] < n {
		l.changed.Wait()
	}
}

// The seat changes hands again and again while clients send requests to all members. Each request
// must be served once, and never two by two leaders at a time.
func TestNoRequestIsLost(t *testing.T) {
	round.Also(t, "faults")
	tm, l := newTeam(t), newLedger()
	for _, id := range []string{"a", "b", "c"} {
		m := tm.join(id, route.Options{Drain: patience}, l)
		m.Patiently()
		tm.lead(m)
	}

	const clients = 8
	var sent atomic.Int64
	stop := make(chan struct{})
	var load sync.WaitGroup
	for c := range clients {
		client := &http.Client{Transport: &http.Transport{}}
		defer client.CloseIdleConnections()
		load.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				id := fmt.Sprintf("%d-%d", c, i)
				method := []string{http.MethodPost, http.MethodGet, http.MethodPatch}[i%3]
				req := request(t, method, tm.members[(c+i)%3].URL, id)
				req.Header.Set("Id", id)
				sent.Add(1)
				res, err := client.Do(req)
				if err != nil {
					l.note("%s %s: %v", method, id, err)
					continue
				}
				body, _ := io.ReadAll(res.Body)
				_ = res.Body.Close()
				if res.StatusCode != http.StatusOK {
					l.note("%s %s: %s: %s", method, id, res.Status, body)
				}
			}
		})
	}
	handOvers := round.Size(100, 1000)
	for i := range handOvers {
		term := tm.nextTerm()
		l.waitFor(term.Token(), clients)
		end := term.Resign
		if i == handOvers/2 { // once: the deposed member stands back for a TTL
			end = func(ctx context.Context) error {
				return tenure.NewView(tm.store, election).Depose(ctx, term.Token(), tenure.Reason{})
			}
		}
		if err := end(t.Context()); err != nil {
			t.Error(err)
		}
	}
	close(stop)
	load.Wait()

	l.mu.Lock()
	defer l.mu.Unlock()
	for id, n := range l.served {
		if n != 1 {
			l.problems = append(l.problems, fmt.Sprintf("%s was served %d times", id, n))
		}
	}
	if len(l.served) != int(sent.Load()) {
		l.problems = append(l.problems, fmt.Sprintf("%d requests sent, %d served", sent.Load(), len(l.served)))
	}
	if l.forward == 0 {
		l.problems = append(l.problems, "no request was forwarded")
	}
	for i, p := range l.problems {
		if t.Error(p); i == 20 {
			t.Fatal("and more")
		}
	}
	t.Logf("%d hand-overs, %d requests, %d of them forwarded", handOvers, sent.Load(), l.forward)
}
