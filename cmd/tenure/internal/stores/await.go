package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/sqlitestore"
	"github.com/tenure-go/tenure/store/storeurl"
)

const (
	// openTimeout limits the first attempt to open a store.
	openTimeout = 10 * time.Second
	// longestOpen is the longest timeout for later attempts. For etcd, even the first attempt gets this timeout, because an abandoned login
	// costs etcd as much as a successful one, and etcdstore.Open never takes this long.
	longestOpen = time.Minute
)

// OpenWithRetry is like Open, but retries while the store is unreachable, until ctx ends. It passes each such error to the callback
// trouble; use OnNews to drop repeats. An error that waiting cannot fix, such as a wrong URL or password or a server that is too old, is
// returned immediately, unless the store may still be starting; see store.Await. After an attempt times out, the next one gets three times
// as long, up to longestOpen.
func OpenWithRetry(ctx context.Context, text string, how Access, trouble func(error), extra ...storeurl.Driver) (st store.Store, url string, err error) {
	limit := openTimeout
	if _, err := storeurl.Spell(text, etcdstore.Driver()); err == nil { // it is an etcd URL
		limit = longestOpen
	}
	err = Retry(ctx, func() (bool, error) {
		began, allowed := time.Now(), limit
		opening, cancel := context.WithTimeout(ctx, allowed)
		defer cancel()
		st, url, err = Open(opening, text, how, extra...)
		took := min(time.Since(began), allowed) // a driver may time out sooner than we do
		if took == allowed {
			limit = min(3*limit, longestOpen)
		}
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			cause := ""
			if lookup, ok := errors.AsType[*net.DNSError](err); ok {
				cause = ": the DNS lookup of " + lookup.Name + " did not finish"
			}
			return true, fmt.Errorf("store %q has not answered within %v%s%s", storeurl.Redacted(url), took.Round(time.Second), cause, policyHint(err, url))
		}
		return Away(err), err
	}, trouble)
	return st, url, err
}

// Retry calls try with backoff for as long as try reports that the store is unreachable (away), or until ctx ends. Like store.Await, it
// also retries the refusals of a store that may still be starting.
func Retry(ctx context.Context, try func() (away bool, err error), trouble func(error)) error {
	var last, verdict error
	err := store.Await(ctx, func(context.Context) error {
		away, err := try()
		last, verdict = err, nil
		if away {
			verdict = store.ErrUnavailable
		} else if err != nil {
			verdict = &warn.RefusedError{Cause: err} // hides an outage that try has declared final
		}
		return verdict
	}, func(error) { trouble(last) })
	if errors.Is(err, verdict) { // even if ctx has ended, a refusal says more
		return last
	}
	return err
}

// Away reports whether err means that the store is unreachable now, but may recover by itself. That excludes two kinds of
// store.ErrUnavailable that need operator action: a refusal by the store, and a failed SQLite file. A full disk counts as recoverable,
// because space may be freed.
func Away(err error) bool {
	failedFile := errors.Is(err, sqlitestore.ErrFile) && !errors.Is(err, syscall.ENOSPC)
	return errors.Is(err, store.ErrUnavailable) && !failedFile && !errclass.Of(err).NeedsPerson
}

const (
	// quietFor is the time after which a repeated error counts as new again.
	quietFor = time.Minute
	// maxVariants is how many errors that differ only in their numbers count as new. A few may name different servers or status codes.
	// More come from a counter, a duration or the like.
	maxVariants = 5
)

// OnNews returns a function that passes an error to the callback tell, unless the same error occurred within quietFor. It remembers more
// than the last error, because an outage alternates between several errors.
//
// One cause does not always give the same text: an error may quote the name of a new lease, or a request ID. So OnNews ignores identifiers,
// and passes on only maxVariants errors with the same words, until those words have not occurred for quietFor.
func OnNews(tell func(error)) func(error) {
	type variants struct {
		last time.Time
		told map[string]time.Time // when each text last occurred
	}
	byWords := map[string]*variants{}
	return func(err error) {
		now := time.Now()
		maps.DeleteFunc(byWords, func(_ string, v *variants) bool { return now.Sub(v.last) >= quietFor })
		text := identifier.ReplaceAllString(err.Error(), "")
		words := number.ReplaceAllString(text, "")
		v := cmp.Or(byWords[words], &variants{told: map[string]time.Time{}})
		byWords[words], v.last = v, now
		at, known := v.told[text]
		if !known && len(v.told) == maxVariants {
			return
		}
		v.told[text] = now
		if !known || now.Sub(at) >= quietFor {
			tell(err)
		}
	}
}

var (
	// identifier matches what differs in each attempt and means nothing to a reader: the local address of a connection in an error of
	// package net, and a long hexadecimal number.
	identifier = regexp.MustCompile(`\S+->|\b[[:xdigit:]]{16,}\b`)
	// number matches a word that contains a digit.
	number = regexp.MustCompile(`\w*\d\w*`)
)
