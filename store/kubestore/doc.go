// Package kubestore runs leader elections over the API server of Kubernetes. It needs no other server, and only
// rights on objects of kind Lease:
//
//	conf, err := rest.InClusterConfig() // of k8s.io/client-go
//	st, err := kubestore.Open(ctx, conf, kubestore.Options{Namespace: "jobs", Name: "billing"})
//
// [FromClient] takes a client instead of its configuration.
//
// # Rights
//
// The role that kubebuilder makes for leader election is enough. Otherwise the service account needs this rule
// in the namespace of the store:
//
//   - apiGroups: [coordination.k8s.io]
//     resources: [leases]
//     verbs: [get, list, watch, create, update, delete]
//
// The rule must not have resourceNames. If it lacks get, create, update or delete, tenure.Join fails. Without list and watch the
// store works, reads the state every half second instead, and has a warning. A client that only reads needs get, list and watch.
//
// # What it keeps
//
// The state of the store is one Lease with the name of the store. Its holder is the list of elections with their
// leaders, so "kubectl get leases" shows who leads; a long list is cut short. Each member renews a Lease of its own, NAME-lease-..., and
// is its holder from the first renewal on. Its deletion ends the member's leadership after a TTL. Labels, annotations, owner references and finalizers of
// others stay on these objects, and [Options.Metadata] adds your own.
//
// Package regstore describes how the store works. An API server answers from etcd, so nothing that was
// acknowledged is lost while a majority of etcd's members keep their disks.
//
// # Limits
//
// All elections of a store together have 190 kB. Every change of any election writes them all, so one store suits
// some dozens of members. For more, use a store for each election: that is another Name. While nothing happens, a
// member makes 60 to 85 small requests a minute with the default TTL, however many members there are; a longer TTL means fewer.
package kubestore
