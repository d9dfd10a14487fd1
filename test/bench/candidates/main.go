// Command candidates runs many candidates for the table of slow days, each with connections of its own. It must also build in the
// tree of the release that the table compares.
//
// The input line "ID SYSTEM ELECTION URL" starts one, and "ID" ends it. A candidate has one term. The output has lines "ID EVENT", with
// the events waits, overlaps, leads and stops. An ID that ends in "new" resigns at once.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/consulstore"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/kubestore"
	"github.com/tenure-go/tenure/store/mysqlstore"
	"github.com/tenure-go/tenure/store/natsstore"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/redisstore"
	"github.com/tenure-go/tenure/store/s3store"
	"github.com/tenure-go/tenure/store/storeurl"
)

const ttl = 10 * time.Second

// systems has functions that campaign, and return after an error or a term.
var systems = map[string]func(*candidate, context.Context) error{
	"tenure":             (*candidate).tenure,
	"advisory-lock":      (*candidate).advisoryLock,
	"get-lock":           (*candidate).getLock,
	"redislock":          (*candidate).redisLock,
	"concurrency":        (*candidate).concurrency,
	"consul-lock":        (*candidate).consulLock,
	"client-go":          clientGo(ttl),
	"client-go-defaults": clientGo(15 * time.Second),
}

type candidate struct {
	id, system, election, url string

	log  *slog.Logger
	quit context.CancelFunc
}

func main() {
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	all := map[string]*candidate{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		if c := all[words[0]]; c != nil {
			c.log.Info("the trial is over")
			c.quit()
			continue
		}
		ctx, quit := context.WithCancel(context.Background())
		c := &candidate{words[0], words[1], words[2], words[3], log.With("id", words[0]), quit}
		all[c.id] = c
		go c.run(ctx)
	}
}

// run campaigns again after each error, at most once a second.
func (c *candidate) run(ctx context.Context) {
	c.log.Info("starts")
	for ctx.Err() == nil {
		next := time.After(time.Second)
		c.trouble(systems[c.system](c, ctx))
		<-next
	}
}

func (c *candidate) trouble(err error) {
	if err != nil {
		c.log.Warn("trouble", "error", err)
	}
}

func (c *candidate) tell(event string) {
	fmt.Println(c.id, event)
	c.log.Info(event)
}

// leaders has a function for each election, which reports whether its last leader still believes that it leads.
var leaders sync.Map

// lead lasts until the term ends. It asks the last leader, because a busy machine would distort a comparison of times.
func (c *candidate) lead(ended <-chan struct{}, held func() bool) {
	defer c.quit()
	if last, ok := leaders.Swap(c.election, held); ok && last.(func() bool)() {
		c.tell("overlaps")
	}
	c.tell("leads")
	if !strings.HasSuffix(c.id, "new") {
		<-ended
		c.tell("stops")
	}
}

func (c *candidate) tenure(ctx context.Context) error {
	st, err := storeurl.Open(ctx, c.url, pgstore.Driver(), redisstore.Driver(), etcdstore.Driver(), kubestore.Driver(),
		consulstore.Driver(), natsstore.Driver(), mysqlstore.Driver(), s3store.Driver())
	if err != nil {
		return err
	}
	defer c.close(st)
	c.log.Info("has opened the store")
	trace := &tenure.Trace{Trouble: func(_, request string, err error) { c.trouble(fmt.Errorf("%s: %w", request, err)) }}
	return store.Await(ctx, func(ctx context.Context) error {
		m, err := tenure.Join(ctx, st, tenure.Options{ID: path.Base(c.id), TTL: ttl, Logger: c.log, Trace: trace})
		if err != nil {
			return err
		}
		defer c.close(m)
		c.tell("waits")
		return m.Lead(ctx, c.election, func(ctx context.Context, term tenure.Term) error {
			c.lead(ctx.Done(), term.Held)
			return nil
		}, tenure.LeadOptions{})
	}, c.trouble)
}

func (c *candidate) close(handle io.Closer) { c.trouble(handle.Close()) }
