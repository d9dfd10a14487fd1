package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// If etcd has lost commits, the members go on without help. They report the loss, their tokens
// rise, and a fence from before the loss no longer holds.
func TestElectionsGoOnAfterEtcdHasLostCommits(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*testing.T, *etcdtest.Cluster) func(context.Context) error{
		"emptied": func(_ *testing.T, c *etcdtest.Cluster) func(context.Context) error { return c.StartOver },
		"restored from a backup": func(t *testing.T, c *etcdtest.Cluster) func(context.Context) error {
			restore, err := c.Backup(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return restore
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := etcdtest.New(t, etcdtest.Options{Members: 3})
			conf := configOf(t, cluster, etcdtest.Options{})
			p := newParty(t)
			first := p.join(conf)
			old := p.next()
			lose := lose(t, cluster)
			for range 2 {
				p.join(conf)
			}
			for range 50 { // these commits will be lost
				put(t, first, "data/a", "", store.NoLease)
			}
			if err := lose(t.Context()); err != nil {
				t.Fatal(err)
			}
			for {
				next := p.next()
				if next.Token() <= old.Token() {
					t.Errorf("token %d after %d", next.Token(), old.Token())
				}
				if old.Held() && next.Held() {
					t.Errorf("tokens %d and %d are held at once", old.Token(), next.Token())
				}
				if p.noticed() {
					fence(t, first, conf, old, next)
					return
				}
				old = next // elected before the loss was noticed
			}
		})
	}
}

// fence writes under both terms with a client of the user's own.
func fence(t *testing.T, st *Store, conf Config, old, next *tenure.Leadership) {
	t.Helper()
	if _, err := st.List(t.Context(), store.Query{}); err != nil { // so that it notices the loss
		t.Error(err)
	}
	client := newClient(t, conf)
	for l, want := range map[*tenure.Leadership]bool{old: false, next: true} {
		res, err := client.Txn(t.Context()).If(st.Compare(l.Guard().Cond())).Then(clientv3.OpPut("users", "")).Commit()
		if err != nil || res.Succeeded != want {
			t.Errorf("a write under token %d: %v, %v; want %v", l.Token(), res, err, want)
		}
	}
}

// party is a number of members that compete for one seat.
type party struct {
	t     *testing.T
	terms chan *tenure.Leadership
	ctx   context.Context

	mu   sync.Mutex
	lost bool
	size int
}

func newParty(t *testing.T) *party {
	return &party{t: t, terms: make(chan *tenure.Leadership, 100), ctx: t.Context()}
}

// join adds a member with its own store.
func (p *party) join(conf Config) *Store {
	p.t.Helper()
	p.size++
	st := opened(p.t, conf)
	m := joinPatiently(p.t, func() (*tenure.Member, error) {
		return tenure.Join(p.t.Context(), st, tenure.Options{ID: fmt.Sprint("m", p.size), TTL: 3 * time.Second, Trace: &tenure.Trace{
			Trouble: func(_, _ string, err error) {
				if errors.Is(err, tenure.ErrWentBack) {
					p.mu.Lock()
					defer p.mu.Unlock()
					p.lost = true
				}
			},
		}})
	})
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			if l, err := m.Campaign(ctx, "x", tenure.CampaignOptions{}); err == nil {
				p.terms <- l
				<-l.Context().Done()
			}
		}
	}()
	p.t.Cleanup(func() {
		stop()
		if err := m.Close(); err != nil {
			p.t.Error(err)
		}
		<-done
	})
	return st
}

// next returns the next term.
func (p *party) next() *tenure.Leadership {
	p.t.Helper()
	select {
	case l := <-p.terms:
		return l
	case <-time.After(patience):
		p.t.Fatal("no member is elected")
		return nil
	}
}

// noticed reports whether a member has reported that the store went back.
func (p *party) noticed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lost
}
