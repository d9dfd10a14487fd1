package bench

import (
	"context"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// slowDay is a row of the tables of slow days: what happens on the way between one candidate and its store.
type slowDay struct {
	name, title string
	loss        int           // percent of the packets, in each direction
	delay       time.Duration // of each packet
	silent      int           // name servers, from the first one on
	// disturb harms connections, at most until ctx ends.
	disturb func(ctx context.Context, p *testenv.Proxy, dice *rand.Rand)
	status  int           // the answer to half of the requests of HTTP
	write   time.Duration // the delay of each write of HTTP
	extra   time.Duration // more time for the new candidate
}

func (d slowDay) needsHTTP() bool { return d.status != 0 || d.write != 0 }

// admitsNew reports whether a new candidate can find the store.
func (d slowDay) admitsNew() bool { return d.silent < len(nameServers) }

var slowDays = []slowDay{
	{name: "loss10", title: "10 % of the packets are lost", loss: 10},
	{name: "loss30", title: "30 % of the packets are lost", loss: 30},
	{name: "far", title: "a round trip of 2 s", delay: time.Second, extra: 80 * time.Second},
	{name: "stalls", title: "stalls of 4 to 8 s", disturb: stalls(4*time.Second, 8*time.Second)},
	{name: "hole", title: "open connections go silent", disturb: blackHoles(0)},
	{name: "address", title: "open connections go silent, and so do those of the next 3 s", disturb: blackHoles(3 * time.Second)},
	{name: "first-name", title: "the first name server is silent", silent: 1},
	{name: "all-names", title: "all name servers are silent; stalls of 3 to 4 s", silent: 2, disturb: stalls(3*time.Second, 4*time.Second)},
	{name: "500", title: "half of the answers have the status 500", status: http.StatusInternalServerError},
	{name: "429", title: "half of the answers have the status 429", status: http.StatusTooManyRequests},
	{name: "writes", title: "writes take 2.5 s", write: 2500 * time.Millisecond, extra: 80 * time.Second},
}

// stalls hold all data back, with 10 to 20 s between them.
func stalls(shortest, longest time.Duration) func(context.Context, *testenv.Proxy, *rand.Rand) {
	return func(ctx context.Context, p *testenv.Proxy, dice *rand.Rand) {
		wait := func(least, most time.Duration) { drain(ctx, least+time.Duration(dice.Int64N(int64(most-least)))) }
		for ctx.Err() == nil {
			p.Cut()
			wait(shortest, longest)
			p.Heal()
			wait(10*time.Second, 20*time.Second)
		}
	}
}

// blackHoles silences the open connections for good, and also those that are made within a time.
func blackHoles(within time.Duration) func(context.Context, *testenv.Proxy, *rand.Rand) {
	return func(ctx context.Context, p *testenv.Proxy, _ *rand.Rand) {
		defer p.Swallow()()
		drain(ctx, within)
	}
}
