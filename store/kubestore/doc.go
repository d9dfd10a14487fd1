// Package kubestore runs leader elections over the Kubernetes API server. It needs no other server, and only permissions on Lease objects:
//
//	conf, err := rest.InClusterConfig() // from k8s.io/client-go
//	st, err := kubestore.Open(ctx, conf, kubestore.Options{Namespace: "jobs", Name: "billing"})
//
// [FromClient] takes an existing client instead of a configuration.
//
// # Rights
//
// The role that kubebuilder generates for leader election is enough. Otherwise the service account needs this rule in the store's
// namespace:
//
//   - apiGroups: [coordination.k8s.io]
//     resources: [leases]
//     verbs: [get, list, watch, create, update, delete]
//
// The rule must not have resourceNames. If get, create, update or delete is missing, tenure.Join fails. Without list and watch the store
// still works, but it polls every half second and reports a warning. A read-only client needs get, list and watch.
//
// # What it keeps
//
// The whole state of the store is kept in one Lease, which is named after the store. Its holder field lists the elections and their
// leaders, so "kubectl get leases" shows who leads. A long list is truncated.
//
// Each member also renews a Lease of its own, NAME-lease-..., which shows the member as its holder from the first renewal on. Deleting that
// Lease ends the member's leadership after one TTL.
//
// Labels, annotations, owner references and finalizers that others add to these objects are preserved. [Options.Metadata] adds your own
// labels and annotations.
//
// Package regstore describes how the store works. The API server stores its data in etcd, so no acknowledged write is lost as long as a
// majority of the etcd members keep their disks.
//
// # Limits
//
// All elections in a store share 190 kB. A change to any election rewrites all of them, so one store suits a few dozen members. For more,
// give each election its own store by using a different Name. An idle member makes about 60 small requests a minute with the default TTL,
// regardless of the number of members. A longer TTL means fewer requests. The member also keeps up to nine watches open: one for the store's
// state, and one for each member whose heartbeats it checks. The latter share a second connection.
package kubestore
