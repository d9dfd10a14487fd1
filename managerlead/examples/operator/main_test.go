//go:build linux

package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/route"
)

const (
	roleEnv  = "OPERATOR_ROLE"
	operator = "operator"
	plain    = "plain" // the release before, with controller-runtime's election

	ttl      = 75 * time.Second
	takeover = 5 * time.Second

	// Lines of the log.
	stamped   = "stamped"
	hasDeputy = "deputy changed"
	alone     = "no other replica watches this one"
	unreached = "no peer answers"
)

func TestMain(m *testing.M) {
	role := os.Getenv(roleEnv)
	if role == "" {
		ctrl.SetLogger(logr.Discard())
		os.Exit(testenv.Main(m, 8))
	}
	flag.Parse()
	start := run
	if role == plain {
		start = runPlain
	}
	if err := start(manager.RunnableFunc(report)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runPlain(work ...manager.Runnable) error {
	mgr, err := ctrl.NewManager(ctrl.GetConfigOrDie(), managerOptions())
	if err != nil {
		return err
	}
	if err := mgr.Add(work[0]); err != nil {
		return err
	}
	return mgr.Start(ctrl.SetupSignalHandler())
}

// report prints that it works. After a loss it ignores its context, so only the exit of the process stops it.
func report(ctx context.Context) error {
	var token tenure.Token
	term, elected := route.TermOf(ctx)
	if elected {
		token = term.Token()
	}
	for ctx.Err() == nil || elected && !term.Held() {
		fmt.Printf("%d %d works\n", token, time.Now().UnixNano())
		time.Sleep(25 * time.Millisecond) // the resolution of the check for overlaps
	}
	return nil
}

func parallelCluster(t *testing.T) *cluster {
	t.Parallel()
	return newCluster(t)
}

// leader starts the first replica.
func (c *cluster) leader() *container {
	a := c.start(c.newPod(), operator)
	testenv.Check(c, a.await(c.Context(), stamped))
	return a
}

// standby starts a replica, and waits until it is the deputy of the leader.
func (c *cluster) standby(leader *container) *container {
	b := c.start(c.newPod(), operator)
	testenv.Check(c, leader.await(c.Context(), "deputy="+b.Name))
	testenv.Check(c, b.await(c.Context(), hasDeputy))
	return b
}

func (c *cluster) failNode(p *container) time.Time {
	failed := time.Now()
	testenv.Check(c, p.Cut(nettest.Both))
	p.Kill()
	return failed
}

// succeeds waits until a replica has reconciled an object, and checks the time since a fault.
func (c *cluster) succeeds(p *container, what string, fault time.Time, limit time.Duration) {
	testenv.Check(c, p.await(c.Context(), stamped))
	took := time.Since(fault).Round(10 * time.Millisecond)
	c.Logf("%s: the successor has reconciled after %v", what, took)
	if took > limit {
		c.Errorf("%s: the limit is %v", what, limit)
	}
}

// The times are far from the TTL, so that the load of the machine does not matter. The long tests have the exact ones.
func TestTheManifestRunsTheOperator(t *testing.T) {
	t.Parallel()
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		c := newCluster(t)
		defer c.end()
		ctx, cancel := context.WithTimeout(t.Context(), ttl-15*time.Second)
		defer cancel()
		a := c.start(c.newPod(), operator)
		if err := a.await(ctx, stamped); err != nil {
			return err
		}
		a.Kill()
		a = c.start(a.pod, operator) // it has no peer, but the lock file
		if err := a.await(ctx, stamped); err != nil {
			return err
		}
		b := c.start(c.newPod(), operator)
		if err := a.await(ctx, "deputy="+b.Name); err != nil {
			return err
		}
		c.failNode(a)
		if err := b.await(ctx, stamped); err != nil {
			return err
		}
		c.probe(b)
		var demo corev1.ConfigMap
		testenv.Check(t, c.admin.Get(ctx, client.ObjectKey{Name: "demo"}, &demo))
		testenv.Eventually(t, "the runnable works", b.hasWorked)
		if token := b.work().token; token == 0 || demo.Annotations["token"] != fmt.Sprint(token) {
			t.Errorf("the runnable has the token %d, and the reconciler %q", token, demo.Annotations["token"])
		}
		page, err := b.get(ctx, 8080, "/metrics")
		testenv.Check(t, err)
		if want := `tenure_is_leader{election="operator",member="` + b.Name + `"} 1`; !strings.Contains(page, want) {
			return testenv.Latef("the metrics lack %s:\n%s", want, page)
		}
		return nil
	}))
}

func TestALeaderOutlastsAMinuteWithoutTheAPIServer(t *testing.T) {
	round.Only(t, "faults/leaders")
	refuse := func(c *cluster) func() { return c.proxy.Refuse() }
	drop := func(c *cluster) func() {
		testenv.Check(c, c.api.Cut(nettest.Both))
		return func() { testenv.Check(c, c.api.Heal()) }
	}
	for name, begin := range map[string]func(*cluster) (end func()){"refused": refuse, "silent": drop} {
		t.Run(name, func(t *testing.T) {
			c := parallelCluster(t)
			a := c.leader()
			b := c.standby(a)
			began, end := time.Now(), begin(c)
			time.Sleep(time.Minute) // the outage
			c.probe(a)
			c.probe(b)
			end()
			time.Sleep(time.Until(began.Add(ttl + 5*time.Second))) // each lease from before the outage has ended
			if a.HasEnded() || b.HasEnded() || b.hasWorked() {
				t.Fatal("the term has not lasted")
			}
			t.Logf("one term of %v", a.work().last.Sub(a.work().first).Round(time.Second))
			c.succeeds(b, "a failed node after the outage", c.failNode(a), takeover)
		})
	}
}

func TestAFailedNodeIsReplacedWithinFiveSeconds(t *testing.T) {
	round.Only(t, "faults/leaders")
	c := parallelCluster(t)
	leader := c.leader()
	for i := range round.Size(3, 8) {
		next := c.standby(leader)
		time.Sleep(time.Duration(i%8) * 270 * time.Millisecond) // another point of the heartbeat
		if i%3 == 2 {
			cut := time.Now()
			testenv.Check(t, leader.Cut(nettest.Both))
			c.succeeds(next, "a node that is cut off and runs on", cut, takeover)
			testenv.Eventually(t, "the old leader exits", leader.HasEnded)
			t.Logf("the old leader had stopped %v before", next.work().first.Sub(leader.work().last).Round(10*time.Millisecond))
		} else {
			c.succeeds(next, "a failed node", c.failNode(leader), takeover)
		}
		leader = next
	}
	next, stopped := c.standby(leader), time.Now()
	testenv.Check(t, leader.Signal(syscall.SIGTERM))
	c.succeeds(next, "a stop", stopped, takeover)
}

func TestWithoutAPathTheSuccessorWaitsForTheTTL(t *testing.T) {
	round.Only(t, "faults/leaders")
	c := parallelCluster(t)
	a, other := c.leader(), c.newPod()
	testenv.Check(t, a.Cut(nettest.Both, other.Host))
	b := c.start(other, operator)
	for _, p := range []*container{a, b} {
		testenv.Check(t, p.await(t.Context(), unreached))
		testenv.Check(t, p.await(t.Context(), alone))
	}
	cut := time.Now()
	testenv.Check(t, a.Cut(nettest.Both)) // it works on, so an early successor would overlap
	c.succeeds(b, "a node that is cut off, without a path", cut, ttl+takeover)
}

func TestAnOnlyReplica(t *testing.T) {
	round.Only(t, "faults/leaders")
	c := parallelCluster(t)
	a := c.leader()
	testenv.Check(t, a.await(t.Context(), alone))
	killed := time.Now()
	a.Kill()
	a = c.start(a.pod, operator)
	c.succeeds(a, "a killed container", killed, takeover)
	failed := c.failNode(a)
	c.succeeds(c.start(c.newPod(), operator), "a failed node, with a new pod at once", failed, ttl+takeover)
}

func TestARollingUpdateFromControllerRuntime(t *testing.T) {
	round.Only(t, "faults/leaders")
	c := parallelCluster(t)
	old := c.start(c.newPod(), plain)
	testenv.Eventually(t, "the old release works", old.hasWorked)
	a := c.start(c.newPod(), operator)
	testenv.Check(t, a.await(t.Context(), "session started"))
	b := c.standby(a)
	// controller-runtime needs up to 15 s, and two retry periods with their jitter.
	c.succeeds(a, "a failed node of the old release", c.failNode(old), 24*time.Second)

	old = c.start(c.newPod(), plain)
	testenv.Check(t, a.Cut(nettest.Both, c.api)) // the old release must not take the Lease while a still works
	testenv.Eventually(t, "another replica works", func() bool { return b.hasWorked() || old.hasWorked() })
	if old.hasWorked() {
		t.Fatal("the old release has taken a Lease that had not expired")
	}
	c.succeeds(c.standby(b), "a failed node beside the old release", c.failNode(b), takeover)
}
