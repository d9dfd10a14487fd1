package kubestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// Grant implements store.Store. It returns [store.ErrDenied] if the client's RBAC role would not let it renew or remove the lease. If the
// API server refuses the lease, Grant leaves no object behind.
func (s Store) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	if err := s.objects.checkRights(ctx); err != nil {
		return store.Lease{}, err
	}
	var made created
	lease, err := s.Store.Grant(context.WithValue(ctx, createdKey{}, &made), ttl)
	if made.register != "" && (overQuota(err) || errors.Is(err, store.ErrDenied) || errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrTooLarge)) {
		// The Lease object was created but not recorded in the store's state, so no other member would ever clean it up.
		if _, left := s.objects.Swap(context.WithoutCancel(ctx), made.register, made.version, nil); left != nil {
			err = fmt.Errorf("%w; the Lease %s may have been left behind: delete it", err, s.objects.object(made.register))
		}
	}
	return lease, err
}

// createdKey is the context key for a *created, which Swap fills in during Grant.
type createdKey struct{}

// created identifies the Lease object that Grant created, so that Grant can delete it if a later step fails.
type created struct {
	register string
	version  regstore.Version
}

// sideCheckTimeout is how long a member waits for the checks of delete, list and watch. It is short, because a member can lead without these
// requests, and an overloaded API server may queue them for minutes: its priority level "leader-election" covers only get, create and
// update.
const sideCheckTimeout = 2 * time.Second

// checkRights verifies up front that the RBAC role allows get, update and delete, so that a member doesn't fail only when it first needs
// one of them. After one success it does nothing. Its requests run concurrently, and name a Lease that does not exist. So they change
// nothing, and also detect a role that is limited by resourceNames. If delete gets no answer, the check passes, and continues in the
// background.
//
// A check that is rejected with 429 passes too. Waiting for all of them would delay the start by several times the server's Retry-After,
// and a real request reports a missing right in any case.
func (o *objects) checkRights(ctx context.Context) error {
	if o.allowed.Load() {
		return nil
	}
	name := o.object("lease-check")
	absent := &coordination.Lease{Namespace: o.namespace, Name: name, ResourceVersion: "1", UID: "none"}
	verbs := []string{"get", "update", "delete"}
	requests := []func() *rest.Request{
		func() *rest.Request { return o.client.Get().Name(name) },
		func() *rest.Request { return o.client.Put().Name(name).Param("dryRun", meta.DryRunAll).Body(absent) },
	}
	answers := make([]error, len(verbs))
	var all sync.WaitGroup
	for i, request := range requests {
		all.Go(func() { answers[i] = o.do(ctx, checking+verbs[i], nil, request) })
	}
	limit := sideCheckTimeout
	if deadline, ok := ctx.Deadline(); ok { // leave time for the caller's own requests
		limit = min(limit, time.Until(deadline)/2)
	}
	brief, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	all.Go(func() { o.checkWatch(brief, name) })
	deleteAnswered, deleteRefusal := o.checkDelete(brief, name)
	answers[len(requests)] = deleteRefusal
	all.Wait()

	var missing []string
	var refusal, outage error
	for i, err := range answers {
		switch {
		case roleRefuses(err):
			missing, refusal = append(missing, verbs[i]), cmp.Or(refusal, err)
		case err == nil, objectMissing(err), apierrors.IsConflict(err): // allowed: the API server checks permissions first
		case retry.Throttled(err):
		case errors.Is(o.fail(err), store.ErrUnavailable):
			outage = o.fail(err)
		} // ignore other permanent errors, because a real request will report them
	}
	if refusal != nil {
		return fmt.Errorf("%w: kubernetes: each member has its own Lease, but the role does not allow the member to %s it: %w; "+
			"the role in the namespace %q needs this rule, without resourceNames: %s",
			store.ErrDenied, strings.Join(missing, " or "), coldstart.RefusalError{Err: refusal}, o.namespace, rule)
	}
	if err := cmp.Or(outage, ctx.Err()); err != nil { // if ctx has ended, delete did not get its time
		return err
	}
	if first := !o.allowed.Swap(true); first && !deleteAnswered {
		o.lateCheck.start(func(ctx context.Context) (bool, error) { return o.checkDelete(ctx, name) })
	}
	return nil
}

// checkDelete reports whether the API server has answered a delete, and returns the error if the RBAC role does not allow it.
func (o *objects) checkDelete(ctx context.Context, name string) (answered bool, refusal error) {
	err := o.do(ctx, checking+"delete", nil, func() *rest.Request { return o.client.Delete().Name(name).Param("dryRun", meta.DryRunAll) })
	if roleRefuses(err) {
		return true, err
	}
	return err == nil || objectMissing(err) || apierrors.IsConflict(err) || !errors.Is(o.fail(err), store.ErrUnavailable), nil
}

// lateCheck repeats the check of delete in the background until it passes. A refusal is only a warning by then: the member may be leading,
// and the harm is that its Lease stays behind. The zero value is ready for use.
type lateCheck struct {
	refused atomic.Bool

	mu      sync.Mutex
	stopped bool
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// start may be called once. It does nothing after stop.
func (c *lateCheck) start(check func(context.Context) (answered bool, refusal error)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	c.running.Go(func() {
		pauses := retry.Backoff{Min: sideCheckTimeout, Max: time.Minute, Jitter: retry.Below}
		for retry.Sleep(ctx, pauses.Next()) {
			patient, cancel := context.WithTimeout(ctx, longestRequest)
			answered, refusal := check(patient)
			cancel()
			if answered {
				c.refused.Store(refusal != nil)
			}
			if answered && refusal == nil {
				return
			}
		}
	})
}

// stop ends the check, and waits for it.
func (c *lateCheck) stop() {
	c.mu.Lock()
	c.stopped = true
	cancel := c.cancel
	c.mu.Unlock()
	if cancel != nil {
		cancel()
	}
	c.running.Wait()
}

// warning returns a warning if the check was refused, and "" otherwise.
func (c *lateCheck) warning() string {
	if !c.refused.Load() {
		return ""
	}
	return "kubernetes: the role does not allow deleting leases, so each member leaves its Lease behind, and new members may not join; " +
		"add the rule: " + rule
}

// checkWatch sets o.denied, which enables a warning, if the RBAC role does not allow list or watch.
func (o *objects) checkWatch(ctx context.Context, name string) {
	none := func() *rest.Request {
		return o.client.Get().Param("fieldSelector", "metadata.name="+name).Param("resourceVersion", "0") // "0" is served from the API server's cache
	}
	var answers [2]error
	var list sync.WaitGroup
	list.Go(func() { answers[0] = o.do(ctx, checking+"list", nil, none) })
	w, err := o.watch(ctx, none())
	answers[1] = err
	if err == nil {
		w.Stop()
	}
	list.Wait()
	if slices.ContainsFunc(answers[:], apierrors.IsForbidden) {
		o.denied.Store(true)
	}
}
