// The arguments are the URL of a store with a kubeconfig, and the webhook's address, certificate and key.
package main

import (
	"context"
	"log"
	"net/netip"
	"net/url"
	"os"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

func main() {
	address, err := url.Parse(os.Args[1])
	check(err)
	conf, err := clientcmd.BuildConfigFromFlags("", address.Query().Get("kubeconfig"))
	check(err)
	hook := netip.MustParseAddrPort(os.Args[2])
	mgr, err := newManager(conf, ctrl.Options{
		LeaderElection: true, LeaderElectionID: "operator", LeaderElectionNamespace: "default",
		Metrics: server.Options{BindAddress: "0"},
		WebhookServer: webhook.NewServer(webhook.Options{
			Host: hook.Addr().String(), Port: int(hook.Port()), CertDir: "/", CertName: os.Args[3], KeyName: os.Args[4],
		}),
	})
	check(err)
	// This line does not compile with the newest controller-runtime.
	check(ctrl.NewWebhookManagedBy(mgr).For(&corev1.Namespace{}).WithDefaulter(operator{}).Complete())
	check(ctrl.NewControllerManagedBy(mgr).For(&corev1.Namespace{}).Complete(operator{}))
	check(mgr.Start(ctrl.SetupSignalHandler()))
}

type operator struct{}

func (operator) Default(context.Context, runtime.Object) error { return nil }

func (operator) Reconcile(context.Context, ctrl.Request) (ctrl.Result, error) {
	log.Print("the program leads")
	return ctrl.Result{}, nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
