package interop

import (
	"context"
	"net"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/compat"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/kubestore"
)

// This is the code of docs/coming-from.md, and of its pages on Kubernetes, Consul and Doozer.

func beforeFromClientGo(ctx context.Context, lock resourcelock.Interface, work func(context.Context)) {
	leaderelection.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
		Lock:            lock,
		LeaseDuration:   15 * time.Second,
		RenewDeadline:   10 * time.Second,
		RetryPeriod:     2 * time.Second,
		ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: work,
			OnStoppedLeading: func() { os.Exit(1) },
		},
	})
}

func fromClientGo(ctx context.Context, st store.Store, work func(context.Context)) error {
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: 15 * time.Second, Heartbeat: 2 * time.Second, Margin: time.Second})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
		go work(ctx)
		select {} // only the exit stops all goroutines of the work
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 100 * time.Millisecond})
}

func fromClientGoWithAHandOver(ctx context.Context, m *tenure.Member, work func(context.Context)) error {
	return m.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
		work(ctx)
		return nil
	}, tenure.LeadOptions{ExitIfLate: true})
}

func holdingAnOldLease(ctx context.Context, m *tenure.Member, conf *rest.Config, work func(context.Context)) error {
	return m.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
		lock, err := kubestore.LockLease(ctx, conf, kubestore.OldLease{Namespace: "jobs", Name: "operator", Election: "jobs"})
		if err != nil {
			return err
		}
		go work(lock.Context())
		<-lock.Context().Done()
		if ctx.Err() == nil {
			os.Exit(1) // the old Lease is lost
		}
		select {}
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 100 * time.Millisecond, Retry: true})
}

func fromControllerRuntime(ctx context.Context, st store.Store, kube *rest.Config, addControllers func(manager.Manager) error) error {
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: 15 * time.Second, Heartbeat: 2 * time.Second, Margin: time.Second})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "operator", func(ctx context.Context, _ tenure.Term) error {
		mgr, err := manager.New(kube, manager.Options{
			Metrics:                 server.Options{BindAddress: "0"}, // served by a manager beside Lead
			GracefulShutdownTimeout: new(time.Duration(-1)),           // wait for all work
			Controller:              config.Controller{SkipNameValidation: new(true)},
		})
		if err != nil {
			return err
		}
		if err := addControllers(mgr); err != nil {
			return err
		}
		return mgr.Start(ctx)
	}, tenure.LeadOptions{ExitIfLate: true})
}

func beforeFromConsul(ctx context.Context, client *api.Client, key string, work func(<-chan struct{}) error) error {
	lock, err := client.LockKey(key)
	if err != nil {
		return err
	}
	lost, err := lock.Lock(ctx.Done())
	if err != nil || lost == nil {
		return err
	}
	defer lock.Unlock()
	return work(lost)
}

func fromConsul(ctx context.Context, st store.Store, work func(<-chan struct{}) error) error {
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: 30 * time.Second, Heartbeat: 3 * time.Second, Margin: time.Second})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "jobs", func(ctx context.Context, _ tenure.Term) error {
		return work(ctx.Done())
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}

func fromDoozer(ctx context.Context, st store.Store, addr net.Addr, receiver compat.MasterElectionEventReceiver) error {
	m, err := tenure.Join(ctx, st, tenure.Options{Endpoint: addr.String()})
	if err != nil {
		return err
	}
	defer m.Close()
	callbacks := compat.Doozer(m, receiver)
	callbacks.Lost = func(tenure.Term, error) { select {} } // only the exit stops the master's work
	return callbacks.Run(ctx, m, "jobs", tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 100 * time.Millisecond})
}
