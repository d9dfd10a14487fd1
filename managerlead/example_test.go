package managerlead_test

import (
	"log"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/tenure-go/tenure/managerlead"
)

// This is the main function of an operator. It needs a cluster, so go test only compiles it.
func Example() {
	mgr, err := managerlead.New(ctrl.GetConfigOrDie(), ctrl.Options{LeaderElection: true, LeaderElectionID: "operator"})
	if err != nil {
		log.Fatal(err)
	}
	// Add your controllers to mgr here.
	if err := mgr.Start(ctrl.SetupSignalHandler()); err != nil {
		log.Fatal(err) // the process must exit when it has lost the leadership
	}
}
