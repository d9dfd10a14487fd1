// Package registertest tests your implementation of [regstore.Registers], with one named case for each rule.
// When all cases pass, run package storetest over [regstore.New].
package registertest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// Case checks one rule.
type Case struct {
	Name string
	Rule string
	// Run opens two handles on the same registers. It uses names of its own, and removes them.
	Run func(ctx context.Context, open func(context.Context) (regstore.Registers, error)) error
}

// patience is how long a change may take to be seen.
const patience = 10 * time.Second

// Cases returns all cases. They may run at the same time.
func Cases() []Case {
	var all []Case
	for _, c := range []struct {
		name, rule string
		run        func(e *env)
	}{
		{"absent", "A register that does not exist has no value and no version, and can only be swapped from there.", absent},
		{"swap", "A swap from the present version is seen by every later Load, through any handle.", swap},
		{"refused", "A swap from another version is refused, and writes nothing.", refused},
		{"one-wins", "Of several swaps from one version, one succeeds.", oneWins},
		{"versions", "Each swap makes a version that the register has never had, also with the same value, and after a removal.", versions},
		{"bytes", "Values are bytes, and come back unchanged.", values},
		{"changed", "Changed returns soon after the register is no longer at the version.", changed},
		{"changed-ends", "Changed ends with its context.", changedEnds},
		{"refresh", "Refresh, if there is one, is Load, but may leave the value out if the register is at the known version.", refresh},
		{"limit", "A value as long as the limit fits. A longer one is refused with store.ErrTooLarge.", limit},
	} {
		all = append(all, Case{c.name, c.rule, func(ctx context.Context, open func(context.Context) (regstore.Registers, error)) error {
			if err := run(ctx, open, c.run); err != nil {
				return fmt.Errorf("%s: %w\n\trule: %s", c.name, err, c.rule)
			}
			return nil
		}})
	}
	return all
}

type env struct {
	ctx          context.Context
	name         string
	first, other regstore.Registers
}

// failure is what a case panics with.
type failure struct{ err error }

func run(ctx context.Context, open func(context.Context) (regstore.Registers, error), f func(*env)) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p.err
		default:
			panic(p)
		}
	}()
	first, err := open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, first.Close()) }()
	other, err := open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, other.Close()) }()
	e := &env{ctx, "registertest-" + rand.Text()[:12], first, other}
	defer func() {
		if _, version, err := first.Load(ctx, e.name); err == nil && version != "" {
			_, _ = first.Swap(ctx, e.name, version, nil) // what is left over is named after this package
		}
	}()
	f(e)
	return nil
}

func (e *env) check(ok bool, format string, args ...any) {
	if !ok {
		panic(failure{fmt.Errorf(format, args...)})
	}
}

func (e *env) swap(r regstore.Registers, old regstore.Version, value string) regstore.Version {
	version, err := r.Swap(e.ctx, e.name, old, []byte(value))
	e.check(err == nil && version != "", "a swap from the present version: version %q, %v", version, err)
	return version
}

// holds checks what both handles read.
func (e *env) holds(value string, version regstore.Version) {
	for _, r := range []regstore.Registers{e.first, e.other} {
		got, at, err := r.Load(e.ctx, e.name)
		e.check(err == nil && string(got) == value && at == version, "read %.40q at %q, %v; want %.40q at %q", got, at, err, value, version)
	}
}

func absent(e *env) {
	e.holds("", "")
	_, err := e.first.Swap(e.ctx, e.name, "1", []byte("a"))
	e.check(errors.Is(err, regstore.ErrRefused), "a swap of an absent register from a version: %v", err)
	e.holds("", "")
}

func swap(e *env) {
	a := e.swap(e.first, "", "a")
	e.holds("a", a)
	e.holds("b", e.swap(e.other, a, "b"))
}

func refused(e *env) {
	a := e.swap(e.first, "", "a")
	b := e.swap(e.first, a, "b")
	for _, old := range []regstore.Version{"", a} {
		_, err := e.other.Swap(e.ctx, e.name, old, []byte("c"))
		e.check(errors.Is(err, regstore.ErrRefused), "a swap from version %q, and it is at %q: %v", old, b, err)
	}
	_, err := e.other.Swap(e.ctx, e.name, a, nil)
	e.check(errors.Is(err, regstore.ErrRefused), "a removal from an old version: %v", err)
	e.holds("b", b)
}

func oneWins(e *env) {
	version := e.swap(e.first, "", "a")
	for range 10 {
		var mu sync.Mutex
		var wg sync.WaitGroup
		var won []regstore.Version
		for i := range 6 {
			wg.Go(func() {
				next, err := []regstore.Registers{e.first, e.other}[i%2].Swap(e.ctx, e.name, version, fmt.Append(nil, i))
				if err == nil {
					mu.Lock()
					defer mu.Unlock()
					won = append(won, next)
				}
			})
		}
		wg.Wait()
		e.check(len(won) == 1, "%d of 6 swaps from one version succeeded", len(won))
		version = won[0]
	}
}

func versions(e *env) {
	seen := map[regstore.Version]bool{}
	for range 3 {
		at := regstore.Version("")
		for range 3 {
			at = e.swap(e.first, at, "same")
			e.check(!seen[at], "version %q came twice", at)
			seen[at] = true
		}
		_, err := e.first.Swap(e.ctx, e.name, at, nil)
		e.check(err == nil, "remove: %v", err)
		e.holds("", "")
	}
}

func values(e *env) {
	all := make([]byte, 256)
	for i := range all {
		all[i] = byte(i)
	}
	e.holds(string(all), e.swap(e.first, "", string(all)))
}

func changed(e *env) {
	at := e.swap(e.first, "", "a")
	for _, change := range []func(){
		func() { at = e.swap(e.first, at, "b") },
		func() { _, _ = e.first.Swap(e.ctx, e.name, at, nil) },
	} {
		from, began := at, make(chan struct{})
		seen := make(chan error, 1)
		go func() {
			close(began)
			for {
				err := e.other.Changed(e.ctx, e.name, from) // which may return early
				if err == nil {
					var now regstore.Version
					if _, now, err = e.other.Load(e.ctx, e.name); err == nil && now == from {
						continue
					}
				}
				seen <- err
				return
			}
		}()
		<-began
		change()
		select {
		case err := <-seen:
			e.check(err == nil, "wait for a change: %v", err)
		case <-time.After(patience):
			e.check(false, "a change was not seen within %v", patience)
		}
	}
	err := e.other.Changed(e.ctx, e.name, "1") // it is another one already
	e.check(err == nil, "wait for a change that was there before: %v", err)
}

func changedEnds(e *env) {
	at := e.swap(e.first, "", "a")
	ctx, cancel := context.WithTimeout(e.ctx, 50*time.Millisecond)
	defer cancel()
	for ctx.Err() == nil {
		err := e.first.Changed(ctx, e.name, at)
		e.check(err == nil || ctx.Err() != nil, "wait without a change: %v", err)
	}
}

func refresh(e *env) {
	r, ok := e.other.(regstore.Refresher)
	if !ok {
		return
	}
	shows := func(known regstore.Version, value string, version regstore.Version) {
		got, at, err := r.Refresh(e.ctx, e.name, known)
		e.check(err == nil && at == version && (string(got) == value || at == known && got == nil),
			"from version %q, read %q at %q, %v; want %q at %q", known, got, at, err, value, version)
	}
	shows("", "", "")
	a := e.swap(e.first, "", "a")
	shows("", "a", a)
	shows(a, "a", a)
	b := e.swap(e.first, a, "b")
	shows(a, "b", b)
	_, err := e.first.Swap(e.ctx, e.name, b, nil)
	e.check(err == nil, "remove: %v", err)
	shows(b, "", "")
}

func limit(e *env) {
	most := e.first.Limit()
	if most == 0 {
		return
	}
	_, err := e.first.Swap(e.ctx, e.name, "", bytes.Repeat([]byte("x"), most+1))
	e.check(errors.Is(err, store.ErrTooLarge), "a value of %d bytes: %v", most+1, err)
	e.swap(e.first, "", string(bytes.Repeat([]byte("x"), most)))
}
