package managerlead_test

import (
	"context"

	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/tenure-go/tenure/managerlead"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// This is the code of docs/coming-from/controller-runtime.md. It is here so that it is compiled.
var (
	_ = beforeFromControllerRuntime
	_ = fromControllerRuntime
	_ = withoutLease
	_ = withStore
)

func beforeFromControllerRuntime(kube *rest.Config) (ctrl.Manager, error) {
	mgr, err := ctrl.NewManager(kube, ctrl.Options{LeaderElection: true, LeaderElectionID: "operator"})
	return mgr, err
}

func fromControllerRuntime(kube *rest.Config) (ctrl.Manager, error) {
	mgr, err := managerlead.New(kube, ctrl.Options{LeaderElection: true, LeaderElectionID: "operator"})
	return mgr, err
}

func withStore(kube *rest.Config, options ctrl.Options, driver storeurl.Driver) (ctrl.Manager, error) {
	mgr, err := managerlead.New(kube, options, managerlead.WithStore(func(ctx context.Context) (store.Store, error) {
		return storeurl.FromEnv(ctx, driver) // such as pgstore.Driver()
	}))
	return mgr, err
}

func withoutLease(kube *rest.Config, options ctrl.Options) (ctrl.Manager, error) {
	mgr, err := managerlead.New(kube, options, managerlead.WithoutLease())
	return mgr, err
}
