//go:build unix

package faults

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

// This file compares the workers' reports of elections with etcd's own history.

const etcdPrefix = "tenure/"

// change is a put or a deletion in etcd's history.
type change struct {
	read       time.Time
	rev        store.Revision
	key, value string // the value of a deletion is empty
	leaving    bool   // the node of a deleted record has announced its end
}

// workerOf returns the worker that a member belongs to.
func workerOf(member string) string { return path.Base(member) }

// readHistory reads all new changes without Tenure's driver. It marks their end with a write.
func (g *pairCampaign) readHistory() {
	g.request("reading the history", func(ctx context.Context) error {
		mark, err := g.client.Put(ctx, "mark", "")
		if err != nil {
			return err
		}
		if err := g.readOffset(ctx); err != nil {
			return err
		}
		for batch := range g.client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(max(int64(g.revision-g.offset), 0)+1)) {
			for _, e := range batch.Events {
				g.revision = g.offset + store.Revision(e.Kv.ModRevision)
				key := strings.TrimPrefix(string(e.Kv.Key), etcdPrefix)
				g.history = append(g.history, change{read: time.Now(), rev: g.revision, key: key, value: string(e.Kv.Value)})
			}
			if batch.Err() != nil || int64(g.revision-g.offset) >= mark.Header.Revision {
				return batch.Err()
			}
		}
		return errors.New("the watch has ended")
	})
}

// readOffset reads the number that Tenure adds to etcd's revisions. The first worker sets it.
func (g *pairCampaign) readOffset(ctx context.Context) error {
	if g.offset != 0 {
		return nil
	}
	res, err := g.client.Get(ctx, etcdPrefix+keyspace.BaseKey)
	if err != nil || len(res.Kvs) == 0 {
		return cmp.Or(err, errNoKey)
	}
	var record struct{ Base store.Revision }
	err = json.Unmarshal(res.Kvs[0].Value, &record)
	g.offset = record.Base
	return err
}

// storeEvents returns the changes of seats, and the guarded writes.
func (g *pairCampaign) storeEvents() (events []tenuretest.Event) {
	sessionEnded := map[store.Revision]bool{}
	for _, c := range g.history {
		if c.value == "" && strings.HasPrefix(c.key, keyspace.MembersPrefix) {
			sessionEnded[c.rev] = true
		}
	}
	holders := map[string]tenuretest.Event{}
	for _, c := range g.history {
		var e tenuretest.Event
		switch name, isSeat := strings.CutPrefix(c.key, keyspace.LeadersPrefix); {
		case c.key == keyspace.DataPrefix+writesKey:
			g.check(json.Unmarshal([]byte(c.value), &e))
		case !isSeat:
			continue
		case c.value == "":
			e = holders[name]
			e.Kind = tenuretest.SeatFreed
			if sessionEnded[c.rev] {
				e.Err = tenure.ErrSessionExpired
			}
		default:
			seat, err := keyspace.DecodeSeat([]byte(c.value))
			g.check(err)
			e = tenuretest.Event{Kind: tenuretest.SeatTaken, Member: workerOf(seat.Member), Election: name, Token: c.rev}
			holders[name] = e
		}
		e.At, e.Revision = c.read, c.rev
		events = append(events, e)
	}
	return events
}

// workerEvents returns the reports of the workers. It adds the ends of the terms of killed ones.
func workerEvents(notes []note) (events []tenuretest.Event) {
	type term struct {
		by    *member
		seat  string
		token tenure.Token
	}
	missing, inOrder := map[term][]tenuretest.Kind{}, map[*member]bool{}
	for _, n := range notes {
		e := tenuretest.Event{At: n.At, Kind: n.Event, Member: n.by.ID, Election: n.Seat, Token: n.Token, Revision: n.Revision, Text: n.Text}
		if n.is(tenure.ErrLost) {
			e.Err = tenure.ErrLost
		} else if n.Error != "" {
			e.Err = errors.New(n.Error)
		}
		switch t := (term{n.by, n.Seat, n.Token}); n.Event {
		case tenuretest.Note:
			inOrder[n.by] = inOrder[n.by] || n.Kind == exited
			continue
		case tenuretest.Elected, tenuretest.Ended, tenuretest.Held, tenuretest.NotHeld, tenuretest.WorkBegan:
			if _, known := missing[t]; !known {
				missing[t] = []tenuretest.Kind{tenuretest.Elected, tenuretest.Ended}
			}
			missing[t] = slices.DeleteFunc(missing[t], func(k tenuretest.Kind) bool { return k == n.Event })
		}
		events = append(events, e)
	}
	for t, kinds := range missing {
		for _, kind := range kinds {
			if !inOrder[t.by] {
				events = append(events, tenuretest.Event{Kind: kind, Member: t.by.ID, Election: t.seat, Token: t.token, Err: tenure.ErrLost})
			}
		}
	}
	return events
}

// checkElections needs all workers to have ended. Without the whole history, it judges their reports and the known writes.
func (g *pairCampaign) checkElections() error {
	strict, interfered := tenuretest.NewHistory(), tenuretest.NewHistory()
	for _, e := range append(g.storeEvents(), workerEvents(g.all())...) {
		if g.partial && (e.Kind == tenuretest.WorkBegan || e.Kind == tenuretest.WorkReturned) {
			continue // only the history shows whether a lease has ended during a drain
		}
		if e.Election == disturbed {
			interfered.Record(e)
		} else {
			strict.Record(e)
		}
	}
	return errors.Join(
		strict.Check(tenuretest.Expect{Finished: true, Reduced: g.partial}),
		interfered.Check(tenuretest.Expect{Finished: true, Reduced: g.partial, Interfered: true}),
	)
}

// checkReplies compares the results of the workers' calls with the history.
func (g *pairCampaign) checkReplies() error {
	bounds, err := tenure.Options{TTL: g.ttl}.Bounds()
	g.check(err)
	written := map[string]bool{}
	for _, c := range g.history {
		written[c.value] = true
	}
	for _, n := range g.all() {
		switch taken, ok := g.taken[n.Token]; {
		case n.Kind == violated:
			return fmt.Errorf("%s: %s: %s", n.by.ID, n.Text, n.Error)
		case n.Kind == wasRefused && written[n.Text]:
			return fmt.Errorf("a refused write has taken effect: %s", n.Text)
		case n.Kind == published && !written[n.Text] && !g.partial:
			return fmt.Errorf("an acknowledged Put of %s has not taken effect: %s", n.by.ID, n.Text)
		case n.Event == tenuretest.Held && n.Seat == disturbed && ok && n.At.Sub(taken) > bounds.Trust:
			return fmt.Errorf("%s holds token %d %v after the loss of its seat, want at most %v", n.by.ID, n.Token, n.At.Sub(taken), bounds.Trust)
		}
	}
	return nil
}
