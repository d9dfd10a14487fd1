// Package storeurl opens a store by its URL, as the command tenure does. So a program and "tenure status" use the same store if
// they have the same URL and the same environment variables. A program names the drivers that it links:
//
//	st, err := storeurl.FromEnv(ctx, pgstore.Driver(), redisstore.Driver())
//
// A program with one driver can call OpenURL of that driver, which returns the driver's own type. The pages in docs/stores
// have the URLs and variables of each store.
package storeurl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/autoclose"
	"github.com/tenure-go/tenure/store/internal/urlparams"
)

// Env is the environment variable that names a store.
const Env = "TENURE_STORE"

// Driver opens the URLs of one kind of store. Each driver's package has a function Driver that returns one.
type Driver struct {
	// Schemes are the schemes of its URLs, in lower case and without the colon. Those of JDBC have two parts, as in "jdbc:mysql".
	Schemes []string
	// Form shows a URL in error messages, such as "redis://HOST/?name=NAME". A driver without a form is left out there.
	Form string
	// Spell, if not nil, returns the one form of a URL that people write in several ways. File names in the result are
	// absolute. Its argument is clean (see [Clean]), and has one of Schemes. Spell sends no request.
	Spell func(url string) (string, error)
	// Open opens a URL that Spell has returned.
	Open func(ctx context.Context, url string, opts Options) (store.Store, error)

	// Former, if not nil, returns the URL of the store that earlier releases read from a text, or "" if they refused the text
	// or read it as spelled. If InUse finds elections there, that store stays in use. InUse must create nothing.
	Former func(text, spelled string) string
	InUse  func(ctx context.Context, url string) (bool, error)
}

// Options say how to open a store. The zero value opens it for members.
type Options struct {
	// ReadOnly says that the caller only lists and watches. The driver then creates nothing, and needs no right to write.
	ReadOnly bool
	// Notify, if not nil, gets what a person should know although the call succeeds: that the URL is read as in an earlier
	// release, or that an answer may be old. It may be called until the store is closed.
	Notify func(message string)
	// Frugal saves connections, for programs that run many times at once. The store holds none while it has no lease, watch or
	// request, and logs in again for the next request. Over PostgreSQL it otherwise holds one. The store does not have the
	// driver's own type.
	Frugal bool
	// OneIdle keeps at most one idle connection for requests to PostgreSQL or Redis, besides that of the watches.
	// Requests that overlap then wait for each other, or log in. In a URL of Redis, max_idle_conns wins.
	OneIdle bool
}

// Open opens the store that a URL names, with the driver for its scheme. White space, quotes and a byte-order mark around the
// URL do not matter.
//
// After [store.ErrUnavailable] or a timeout, a later call may succeed: see [store.Await]. [store.ErrInvalid],
// [store.ErrDenied] and [store.ErrUnsupported] need a person. Each error names the store, and none shows a password.
func Open(ctx context.Context, url string, drivers ...Driver) (store.Store, error) {
	st, _, err := Options{}.Open(ctx, url, drivers...)
	return st, err
}

// FromEnv is [Open] for the URL in the variable TENURE_STORE. Unlike the command, it fails if the variable is not set: with a
// file of its own, each host would elect a leader.
func FromEnv(ctx context.Context, drivers ...Driver) (store.Store, error) {
	url := os.Getenv(Env)
	if Clean(url) == "" {
		return nil, invalid(fmt.Errorf("%s is not set: want %s", Env, forms(drivers)))
	}
	return Open(ctx, url, drivers...)
}

// Open is the function [Open] with options. It also returns the URL as [Spell] writes it, for other processes.
func (o Options) Open(ctx context.Context, url string, drivers ...Driver) (st store.Store, spelled string, err error) {
	d, spelled, err := spell(url, drivers)
	if d.Former != nil {
		spelled, err = o.resolveFormer(ctx, d, url, spelled, err)
	}
	if err == nil {
		st, err = d.Open(ctx, spelled, o)
	}
	if err != nil {
		spelled = cmp.Or(spelled, url)
		return nil, spelled, fmt.Errorf("store %q: %w", Redacted(spelled), withoutPasswords(invalid(err), url))
	}
	if o.Frugal && !slices.Contains(serverless, st.Capabilities().Name) {
		st = autoclose.New(st, func(ctx context.Context) (store.Store, error) {
			st, err := d.Open(ctx, spelled, o)
			return st, withoutPasswords(invalid(err), url)
		})
	}
	return st, spelled, nil
}

// serverless are the stores that have no connections to save.
var serverless = []string{"sqlite", "memory"}

// Spell returns the one form of a URL that means the same store in any working directory. Members that read two spellings as two
// stores would elect two leaders. Spell sends no request, so it may accept a URL that Open refuses.
func Spell(url string, drivers ...Driver) (string, error) {
	_, spelled, err := spell(url, drivers)
	return spelled, withoutPasswords(invalid(err), url)
}

// fullStores are the first schemes of the drivers that have no small form. SQLite would take a format for a part of the file's name, and so
// open another store. PostgreSQL would take it for a setting of the server.
var fullStores = []string{"sqlite", "etcd", "postgres"}

// hasFormat reports whether a URL has the parameter. One before an "@" is a piece of a password.
func hasFormat(url string) bool {
	_, query, _ := strings.Cut(url[strings.LastIndexByte(url, '@')+1:], "?")
	return strings.Contains("&"+query, "&"+urlparams.Format+"=")
}

var errUnknownScheme = errors.New("unknown scheme")

func spell(text string, drivers []Driver) (d Driver, spelled string, err error) {
	scheme, rest, _ := strings.Cut(Clean(text), ":")
	scheme = strings.ToLower(scheme)
	if inner, after, _ := strings.Cut(rest, ":"); scheme == "jdbc" {
		scheme, rest = "jdbc:"+strings.ToLower(inner), after
	}
	i := slices.IndexFunc(drivers, func(d Driver) bool { return slices.Contains(d.Schemes, scheme) })
	if i < 0 {
		return Driver{}, "", fmt.Errorf("%w: want %s", errUnknownScheme, forms(drivers))
	}
	d, spelled = drivers[i], scheme+":"+rest
	if slices.Contains(fullStores, d.Schemes[0]) && hasFormat(rest) {
		return d, "", urlparams.ErrNoFormats
	}
	if d.Spell != nil {
		if spelled, err = d.Spell(spelled); err != nil {
			spelled = ""
		}
	}
	return d, spelled, err
}

// resolveFormer returns the URL that text means. Earlier releases read some texts as stores that nobody meant. The intended reading must
// not move existing elections, and must not give the members of old and new releases a leader each.
func (o Options) resolveFormer(ctx context.Context, d Driver, text, spelled string, misspelled error) (string, error) {
	former := d.Former(text, spelled)
	if former == "" {
		return spelled, misspelled
	}
	there, err := d.InUse(ctx, former)
	if err != nil || !there {
		return spelled, cmp.Or(misspelled, err)
	}
	if misspelled == nil {
		switch there, err := d.InUse(ctx, spelled); {
		case err != nil:
			return "", err
		case there:
			return "", fmt.Errorf("can mean %q or, in earlier releases, %q, and both hold elections: name the one that you mean", Redacted(spelled), Redacted(former))
		}
	}
	if o.Notify != nil {
		o.Notify(fmt.Sprintf("using store %q for %q, because earlier releases keep its elections there; please write it that way", Redacted(former), Redacted(text)))
	}
	return former, nil
}

// forms lists the URLs of drivers.
func forms(drivers []Driver) string {
	var all []string
	for _, d := range drivers {
		if d.Form != "" {
			all = append(all, d.Form)
		}
	}
	if len(all) < 2 {
		return cmp.Or(strings.Join(all, ""), "a driver, such as pgstore.Driver()")
	}
	return strings.Join(all[:len(all)-1], ", ") + " or " + all[len(all)-1]
}

// rewordedError is an error with another text, or with one more cause.
type rewordedError struct {
	text   string
	causes []error
}

func (e *rewordedError) Error() string   { return e.text }
func (e *rewordedError) Unwrap() []error { return e.causes }

// invalid makes err a store.ErrInvalid, unless it has a kind already.
func invalid(err error) error {
	kinds := []error{
		store.ErrUnavailable, store.ErrInvalid, store.ErrDenied, store.ErrUnsupported, store.ErrTooLarge, store.ErrConflict,
		context.Canceled, context.DeadlineExceeded,
	}
	if err == nil || slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) }) {
		return err
	}
	return &rewordedError{err.Error(), []error{store.ErrInvalid, err}}
}
