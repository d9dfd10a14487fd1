package run

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/kube/podlabel"
	"github.com/tenure-go/tenure/store/storeurl"
)

// checkPod rejects flags that cannot work in this environment, which depends on whether the process runs in a Kubernetes pod. With
// --pod-label, it also sets f.pod.
func (f *runFlags) checkPod(cmd *cobra.Command, election string) error {
	if !cmd.Flags().Changed("pod-label") {
		return nil
	}
	key, value, found := strings.Cut(f.podLabel, "=")
	switch {
	case !found:
		return fmt.Errorf("invalid --pod-label %q: want KEY=VALUE, such as leader=true", f.podLabel)
	case f.group.given():
		return errors.New("--pod-label does not work with slots or shards, because it marks the only leader: leave it out, and give each member an --endpoint")
	case !stores.InPod():
		return errors.New("--pod-label needs a pod of Kubernetes, and KUBERNETES_SERVICE_HOST is not set: leave it out, and let a load balancer check /leader/NAME of --listen")
	}
	url, err := f.WhichStore()
	if err != nil {
		return err
	}
	f.pod, err = podlabel.Open(podlabel.Label{Key: key, Value: value, Election: election, Store: storeurl.Redacted(stores.WithoutTuning(stores.Absolute(url)))})
	if err != nil {
		return fmt.Errorf("--pod-label: %w", err)
	}
	return nil
}
