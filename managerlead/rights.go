package managerlead

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	authorization "k8s.io/api/authorization/v1"
	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// A replica that can never lead must not become ready, or a rollout would replace the last working leader with it. So Start first checks
// the replica's permissions:
//
//	it has all permissions                        it campaigns
//	it may hold the Lease, but not use the store  it warns, and uses only the Lease; see canDoWithoutStore
//	any other permission is missing               Start fails
//	the API server or the store does not answer   the manager starts but is not ready, and the check is retried
//	only the access reviews get no answer         dry runs on the Lease replace them; see tryLease

const (
	// checkWait is how long Start waits for the first check before it starts the manager anyway, so that an outage does not fail the
	// liveness probe.
	checkWait = 5 * time.Second
	// warnEvery is the number of failed attempts between two warnings.
	warnEvery = 30
	// reviewWait is how long the check waits for the access reviews of the Lease. An overloaded API server may queue them for minutes,
	// while it still serves get, create and update on Leases, which have their own priority level.
	reviewWait = 2 * time.Second
)

// rightsCheck is the state of the permission check that Start runs.
type rightsCheck struct {
	tried  chan struct{} // closed after the first attempt, unless it failed permanently
	passed chan struct{} // closed when the replica may campaign

	unreviewed   bool      // the last access review got no answer, so the API server may not have loaded the roles yet
	refusedSince time.Time // when the API server first denied an access review
}

// ready is a readiness check that passes once the permission check has passed.
func (c *rightsCheck) ready(*http.Request) error {
	select {
	case <-c.passed:
		return nil
	default:
		return errors.New("this replica has not yet joined the election")
	}
}

// checkRights retries the permission check until it passes or fails permanently. It sends a permanent failure to s.refused.
func (s *seat) checkRights(ctx context.Context) {
	tried := sync.OnceFunc(func() { close(s.rights.tried) })
	for attempt := 0; ; attempt++ {
		lasting, err := s.tryRights(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			if attempt > 0 {
				s.member.Logger.Warn("this replica has joined the election")
			}
			close(s.rights.passed)
			tried()
			return
		case lasting:
			s.refused <- fmt.Errorf("this replica could never lead: %w", err) // buffered, so this never blocks
			return
		case attempt%warnEvery == 0:
			s.member.Logger.Warn("this replica has not joined the election, so it is not ready; still trying", "error", err)
		}
		tried()
		if !retry.Sleep(ctx, min(s.retry, time.Second)) {
			return
		}
	}
}

// tryRights checks the permissions once, and joins the store. lasting is true if the error is permanent.
func (s *seat) tryRights(ctx context.Context) (lasting bool, err error) {
	if needsNone := s.shared != nil && s.withoutLease && s.label == nil; !needsNone {
		if err := s.checkRole(ctx); err != nil {
			return errors.Is(err, store.ErrDenied) || errors.Is(err, store.ErrInvalid), err
		}
	}
	err = s.join(ctx)
	if _, refused := errors.AsType[coldstart.RefusalError](err); refused && s.rights.unreviewed {
		return false, err // the server may be starting
	}
	if s.shared != nil {
		return err != nil && isMisconfiguration(err), err
	}
	full := apierrors.IsForbidden(err) && strings.Contains(err.Error(), "exceeded quota")
	denied := errors.Is(err, store.ErrDenied) && !apierrors.IsUnauthorized(err)
	switch {
	case (denied || full) && s.canDoWithoutStore():
		s.member.Logger.Warn("only controller-runtime's Lease elects the leader, so a takeover is as slow as without Tenure, and there is no token; "+
			"fix the error, and restart the replicas", "error", err)
		s.leaveStore()
		return false, nil
	case full && !denied: // not fatal: the quota may free up when an old member leaves
		return false, nil
	}
	return denied || errors.Is(err, store.ErrInvalid), err
}

// canDoWithoutStore reports whether the program needs nothing beyond controller-runtime's behavior, so that the Lease alone is enough.
func (s *seat) canDoWithoutStore() bool {
	return !s.withoutLease && len(s.deferred.member) == 0 && !s.deferred.peers
}

// leaveStore falls back to an election by the Lease alone. That is safe, because replicas that use the store also hold the Lease while they
// work.
func (s *seat) leaveStore() {
	if s.st != nil {
		_ = s.st.Close() // no member has joined, so there is nothing to clean up
	}
	s.st, s.slow, s.onlyLease = nil, nil, true
	s.old.Election = "" // without a term, nothing proves that the Lease's holder has stopped
}

// checkRole checks that the RBAC role grants access to the Lease and the pod. The store checks its own permissions.
func (s *seat) checkRole(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, max(2*s.old.RenewDeadline, checkWait))
	defer cancel()
	conf := rest.AddUserAgent(rest.CopyConfig(s.conf), "leader-election")
	conf.RateLimiter, conf.QPS = nil, -1
	client, err := kubernetes.NewForConfig(conf)
	if err != nil {
		return fmt.Errorf("%w: %w", store.ErrInvalid, err)
	}
	if err := s.checkLease(ctx, client); err != nil || s.label == nil {
		return err
	}
	return s.checkPod(ctx, client)
}

func (s *seat) checkLease(ctx context.Context, client kubernetes.Interface) error {
	lease := authorization.ResourceAttributes{Group: "coordination.k8s.io", Resource: "leases", Namespace: s.old.Namespace, Name: s.old.Name}
	if s.withoutLease { // only wait for RBAC to load, so that a later denial by the store is final
		busy, err := briefly(ctx, func(ctx context.Context) error {
			_, err := s.rights.missing(ctx, client, lease, "get")
			return err
		})
		s.rights.unreviewed = busy
		return err
	}
	verbs := []string{"get", "update"}
	leases := client.CoordinationV1().Leases(lease.Namespace)
	_, got := leases.Get(ctx, lease.Name, meta.GetOptions{})
	if !answered(got) {
		return got
	}
	if got != nil { // require create only if needed: some roles rely on an existing Lease
		verbs = append(verbs, "create")
	}
	busy, err := briefly(ctx, func(ctx context.Context) error {
		return s.rights.require(ctx, client, lease, "get, list, watch, create, update, delete", verbs...)
	})
	if !busy {
		return err
	}
	return tryLease(ctx, leases, lease.Name, got)
}

// briefly calls ask, which requests access reviews. If the API server is too busy to answer them within reviewWait, it returns true and no
// error.
func briefly(ctx context.Context, ask func(context.Context) error) (busy bool, _ error) {
	brief, cancel := context.WithTimeout(ctx, reviewWait)
	defer cancel()
	err := ask(brief)
	status, ok := errors.AsType[*apierrors.StatusError](err)
	rejected := ok && (status.ErrStatus.Code == http.StatusTooManyRequests || status.ErrStatus.Code >= http.StatusInternalServerError)
	late := err != nil && !ok && brief.Err() != nil && !errors.Is(err, store.ErrDenied)
	if rejected || late {
		return true, nil
	}
	return false, err
}

// tryLease tests the permissions on the Lease with dry runs. got is the result of reading the Lease. An error is not final, because only an
// access review can tell a missing permission from a server that is starting.
func tryLease(ctx context.Context, leases coordinationclient.LeaseInterface, name string, got error) error {
	if apierrors.IsForbidden(got) {
		return got
	}
	dryRun := []string{meta.DryRunAll}
	failed := func(err error) bool { // a bad request means that an admission webhook does not support dry runs
		return err != nil && !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err) && !apierrors.IsBadRequest(err)
	}
	lease := &coordination.Lease{Name: name}
	if got != nil {
		if _, err := leases.Create(ctx, lease, meta.CreateOptions{DryRun: dryRun}); failed(err) {
			return err
		}
	}
	lease.UID, lease.ResourceVersion = "none", "1" // a conflict proves the permission, because the API server checks that first
	if _, err := leases.Update(ctx, lease, meta.UpdateOptions{DryRun: dryRun}); failed(err) {
		return err
	}
	return nil
}

func (s *seat) checkPod(ctx context.Context, client kubernetes.Interface) error {
	host, _ := os.Hostname() // already succeeded in newSeat
	pod := authorization.ResourceAttributes{Resource: "pods", Namespace: s.label.Namespace, Name: cmp.Or(s.label.Pod, host)}
	if err := s.rights.require(ctx, client, pod, "list, patch", "list", "patch"); err != nil {
		return fmt.Errorf("WithPodLabel: %w", err)
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"labels": map[string]string{s.label.Key: s.label.Value}}})
	if err != nil {
		return err
	}
	_, err = client.CoreV1().Pods(pod.Namespace).Patch(ctx, pod.Name, types.MergePatchType, patch, meta.PatchOptions{DryRun: []string{meta.DryRunAll}})
	switch {
	case apierrors.IsUnexpectedServerError(err): // the reply came from a proxy, not from the API server
		return err
	case apierrors.IsNotFound(err):
		return fmt.Errorf("%w: WithPodLabel: %w in the namespace %q; set PodLabel.Pod to the name of this pod", store.ErrInvalid, err, pod.Namespace)
	case apierrors.IsInvalid(err), apierrors.IsForbidden(err):
		return fmt.Errorf("%w: WithPodLabel: the API server rejected the label: %w", store.ErrInvalid, err)
	case apierrors.IsBadRequest(err): // an admission webhook does not support dry runs
		return nil
	}
	return err
}

// require returns store.ErrDenied unless the RBAC role allows all the given verbs. The error suggests a rule that grants the verbs listed
// in advice.
func (c *rightsCheck) require(ctx context.Context, client kubernetes.Interface, object authorization.ResourceAttributes, advice string, verbs ...string) error {
	missing, err := c.missing(ctx, client, object, verbs...)
	if err != nil || len(missing) == 0 {
		return err
	}
	return fmt.Errorf("%w: the role does not allow this replica to %s %s; in the namespace %q it needs the rule: - {apiGroups: [%q], resources: [%s], verbs: [%s]}",
		store.ErrDenied, strings.Join(missing, " or "), object.Resource, object.Namespace, object.Group, object.Resource, advice)
}

// missing uses access reviews to find the verbs that the RBAC role does not allow on object. By default, every user may request such a
// review. If the cluster keeps denying the review for longer than coldstart.Time, all verbs are assumed to be allowed.
func (c *rightsCheck) missing(ctx context.Context, client kubernetes.Interface, object authorization.ResourceAttributes, verbs ...string) (missing []string, _ error) {
	for _, verb := range verbs {
		question := object
		question.Verb = verb
		if verb == "create" || verb == "list" { // RBAC does not check these verbs against an object name
			question.Name = ""
		}
		review := &authorization.SelfSubjectAccessReview{Spec: authorization.SelfSubjectAccessReviewSpec{ResourceAttributes: &question}}
		review, err := client.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, meta.CreateOptions{})
		if apierrors.IsForbidden(err) {
			c.refusedSince = cmp.Or(c.refusedSince, time.Now())
			if time.Since(c.refusedSince) > coldstart.Time {
				return nil, nil
			}
		}
		switch {
		case err != nil:
			return nil, err
		case review.Status.Allowed:
		// An evaluation error with "not found" only means that an RBAC binding refers to a missing role, so it counts as a denial.
		case review.Status.EvaluationError != "" && !strings.Contains(review.Status.EvaluationError, "not found"):
			return nil, fmt.Errorf("the API server cannot evaluate the permissions: %s", review.Status.EvaluationError)
		default:
			missing = append(missing, verb)
		}
	}
	return missing, nil
}
