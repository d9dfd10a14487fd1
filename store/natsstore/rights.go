package natsstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/store"
)

// A server does not answer a request on a forbidden subject. It reports the subject apart from the request, as an error of the
// connection. refusals ends the requests that wait on that subject.
//
// A refusal does not say which request it means. So if several writes wait on one subject, their outcome is unknown.
type refusals struct {
	mu      sync.Mutex
	waiting map[*request]bool
	opened  bool // the inbox has worked; before that, no write is sent
}

type request struct {
	subject string // without the prefix of the API, which a server may rewrite before it checks the rights
	end     context.CancelCauseFunc
}

// ask calls f, which sends a request on a subject. The context of f ends after requestTime, or when the server refuses the subject.
func (r *refusals) ask(ctx context.Context, subject string, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	q := &request{subject, end}
	r.mu.Lock()
	if r.waiting == nil {
		r.waiting = map[*request]bool{}
	}
	r.waiting[q] = true
	r.mu.Unlock()
	err := f(ctx)
	r.mu.Lock()
	delete(r.waiting, q)
	r.mu.Unlock()
	if cause := context.Cause(ctx); errors.Is(err, context.Canceled) && errors.Is(cause, nats.ErrPermissionViolation) {
		return cause
	}
	return err
}

// note takes an error of the connection.
func (r *refusals) note(err error) {
	if !errors.Is(err, nats.ErrPermissionViolation) {
		return
	}
	inbox := strings.Contains(err.Error(), "for Subscription to")
	r.mu.Lock()
	defer r.mu.Unlock()
	var meant []*request
	for q := range r.waiting {
		if inbox && !r.opened || !inbox && strings.HasSuffix(err.Error(), q.subject+`"`) {
			meant = append(meant, q)
		}
	}
	for _, q := range meant {
		kind, remedy := store.ErrDenied, "allow the user to publish to this subject"
		if inbox {
			remedy = "allow the user to subscribe to _INBOX.>, or name an allowed prefix with inbox_prefix=PREFIX"
		} else if len(meant) > 1 && strings.HasPrefix(q.subject, keysPrefix) {
			kind = store.ErrUnavailable
		}
		q.end(fmt.Errorf("%w: %w; %s", kind, err, remedy))
	}
}

func (r *refusals) open() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.opened = true
}

// probe is a message that needs a right and changes nothing.
type probe struct {
	right string
	*nats.Msg
}

// checkRights finds the rights that a member would miss only later. It costs one round trip if none is missing.
func (c *connection) checkRights(ctx context.Context) error {
	const unused = "probe" // the name of no register and no consumer
	call := func(subject, body string) probe {
		return probe{c.api + subject, &nats.Msg{Subject: c.api + strings.Replace(subject, "*", unused, 1), Data: []byte(body)}}
	}
	never := nats.Header{"Nats-Expected-Stream": {"-"}} // the stream refuses this write
	needed := []probe{
		{c.writes + ">", &nats.Msg{Subject: c.writes + unused, Header: never}},
		call("STREAM.MSG.GET."+c.name, fmt.Sprintf(`{"last_by_subj":%q}`, c.subject+unused)),
		call("STREAM.PURGE."+c.name, fmt.Sprintf(`{"filter":%q}`, c.subject+unused)),
		call("CONSUMER.CREATE."+c.name+".*", "{}"), // invalid without the name of a stream
		call("CONSUMER.MSG.NEXT."+c.name+".*", ""),
	}
	removal := call("CONSUMER.DELETE."+c.name+".*", "")
	if refused, err := c.refuses(ctx, append(needed, removal)...); !refused {
		return err
	}
	var missing []string
	for _, p := range needed {
		refused, err := c.refuses(ctx, p)
		if err != nil {
			return err
		}
		if refused {
			missing = append(missing, p.right)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%w: nats: the user lacks permissions: allow it to publish to %s", store.ErrDenied, strings.Join(missing, " and "))
	}
	c.warnings = append(c.warnings, "nats: a member cannot remove its consumer when it ends: allow the user to publish to "+removal.right)
	return nil
}

// refuses reports whether the server forbids one of the probes. The client has noted a refusal when the next flush returns.
func (c *connection) refuses(ctx context.Context, probes ...probe) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	before := c.LastError()
	for _, p := range probes {
		if err := c.PublishMsg(p.Msg); err != nil {
			return false, fail(err)
		}
	}
	if err := c.FlushWithContext(ctx); err != nil {
		return false, fail(err)
	}
	last := c.LastError()
	return errors.Is(last, nats.ErrPermissionViolation) && !errors.Is(last, before), nil
}
