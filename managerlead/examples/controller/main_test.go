//go:build unix

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

const (
	roleEnv = "CONTROLLER_ROLE"
	// objects is the number of ConfigMaps of each kind. The test changes the quick ones. The slow ones never
	// change, so only a requeue reconciles them again, and each such reconcile lasts until it is cancelled.
	objects = 40
)

func TestMain(m *testing.M) {
	role := os.Getenv(roleEnv)
	if role == "main" {
		main()
		return
	}
	ctrl.SetLogger(logr.Discard())
	switch role {
	case "observed":
		mgr, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
			Cache:      cache.Options{DefaultNamespaces: map[string]cache.Config{"default": {}}},
			Controller: config.Controller{MaxConcurrentReconciles: 2 * objects},
			Metrics:    server.Options{BindAddress: "0"},
		})
		if err == nil {
			err = run(ctrl.SetupSignalHandler(), mgr, observed{checksummer{mgr.GetClient()}})
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	default:
		os.Exit(testenv.Main(m, 1))
	}
}

// span is one reconcile. A replica prints it at its beginning, and again at its end.
type span struct {
	Object     string
	Begin, End time.Time
	Lost       bool // the machine has stalled for a TTL, so the next holder has not waited
}

// observed prints the spans of a reconciler.
type observed struct{ checksummer }

func (o observed) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	s, out := span{Object: req.Name, Begin: time.Now()}, json.NewEncoder(os.Stdout)
	_ = out.Encode(s)
	res, err := o.checksummer.Reconcile(ctx, req)
	if err == nil && strings.HasPrefix(req.Name, "slow") {
		<-ctx.Done()
		time.Sleep(time.Second) // enough time for a next holder that would start too early
	}
	s.End, s.Lost = time.Now(), errors.Is(context.Cause(ctx), tenure.ErrLost)
	_ = out.Encode(s)
	return res, err
}

type replica struct {
	*testenv.Process
	out, log testenv.Output
	killed   time.Time
}

// spans returns the reconciles so far. Those that still run have no End.
func (r *replica) spans() (all []span) {
	for line := range strings.Lines(r.out.String()) {
		var s span
		if json.Unmarshal([]byte(line), &s) != nil {
			break // the last line is incomplete
		}
		if s.End.IsZero() {
			s.End = r.killed
		}
		all = append(slices.DeleteFunc(all, func(b span) bool { return b.Object == s.Object && b.Begin.Equal(s.Begin) }), s)
	}
	return all
}

type deployment struct {
	*testing.T
	client     client.Client
	kubeconfig string
	version    int
}

func (d *deployment) start(role string) *replica {
	r, cmd := &replica{}, testenv.Self(d, roleEnv+"="+role)
	cmd.Env = append(cmd.Env, "KUBECONFIG="+d.kubeconfig, "POD_NAMESPACE=default")
	cmd.Stdout, cmd.Stderr = &r.out, &r.log
	r.Process = testenv.Run(d, cmd)
	d.Cleanup(func() {
		if d.Failed() {
			d.Logf("the log of a replica:\n%s", &r.log)
		}
	})
	return r
}

func (d *deployment) stop(r *replica) {
	testenv.Check(d, r.Signal(syscall.SIGTERM))
	d.change()
	testenv.Eventually(d, "the replica ends", r.HasEnded)
	testenv.Check(d, r.Wait())
}

func configMap(kind string, i, version int) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		Namespace: "default", Name: fmt.Sprint(kind, i), Labels: map[string]string{"checksum": "true"},
		Data: map[string]string{"version": fmt.Sprint(version)},
	}
}

// change gives all quick objects new data, and removes their checksums.
func (d *deployment) change() {
	d.version++
	for i := range objects {
		testenv.Check(d, d.client.Update(d.Context(), configMap("quick", i, d.version)))
	}
}

func (d *deployment) eventually(what string, ok func() bool) {
	d.Helper()
	testenv.Eventually(d, what, func() bool {
		time.Sleep(100 * time.Millisecond) // each check reads all objects
		return ok()
	})
}

// reconciled waits until all objects have the right checksum.
func (d *deployment) reconciled() {
	d.Helper()
	d.eventually("all checksums are right", func() bool {
		var all corev1.ConfigMapList
		return d.client.List(d.Context(), &all, client.HasLabels{"checksum"}) == nil && len(all.Items) == 2*objects &&
			!slices.ContainsFunc(all.Items, func(cm corev1.ConfigMap) bool { return cm.Annotations["checksum"] != checksum(cm.Data) })
	})
}

// shared waits until these replicas reconcile all slow objects, and each has some.
func (d *deployment) shared(replicas ...*replica) {
	d.Helper()
	d.eventually(fmt.Sprint(len(replicas), " replicas share the objects"), func() bool {
		running, busy := map[string]bool{}, map[*replica]bool{}
		for _, r := range replicas {
			for _, s := range r.spans() {
				if s.End.IsZero() && strings.HasPrefix(s.Object, "slow") {
					running[s.Object], busy[r] = true, true
				}
			}
		}
		return len(running) == objects && len(busy) == len(replicas)
	})
	d.reconciled()
}

func TestEachObjectIsReconciledByOneReplicaAtATime(t *testing.T) {
	api := testenv.Own(t, kubetest.Start)
	admin, err := client.New(&rest.Config{Host: api.URL, BearerToken: kubetest.Admin, QPS: -1, CAFile: api.CA}, client.Options{})
	testenv.Check(t, err)
	d := &deployment{T: t, client: admin, kubeconfig: filepath.Join(t.TempDir(), "kubeconfig")}
	testenv.Check(t, api.Config(d.kubeconfig, kubetest.Admin))
	for i := range objects {
		testenv.Check(t, errors.Join(admin.Create(t.Context(), configMap("quick", i, 0)), admin.Create(t.Context(), configMap("slow", i, 0))))
	}

	a := d.start("observed")
	d.shared(a)

	b, c := d.start("observed"), d.start("observed")
	d.change()
	d.shared(a, b, c)

	d.stop(a)
	d.shared(b, c)

	b.Kill()
	b.killed = time.Now()
	d.change()
	d.shared(c)

	program := d.start("main") // as users run it
	d.stop(c)
	d.change()
	d.reconciled()
	d.stop(program)

	var all []span
	for _, r := range []*replica{a, b, c} {
		all = append(all, slices.DeleteFunc(r.spans(), func(s span) bool { return s.Lost })...)
	}
	slices.SortFunc(all, func(a, b span) int { return a.Begin.Compare(b.Begin) })
	last := map[string]span{}
	for _, s := range all {
		if before, ok := last[s.Object]; ok && (before.End.IsZero() || s.Begin.Before(before.End)) {
			t.Errorf("two reconciles at once: %+v and %+v", before, s)
		}
		last[s.Object] = s
	}
	t.Logf("%d reconciles of %d objects", len(all), len(last))
}
