// Package consulstore runs leader elections over the key-value store of HashiCorp Consul.
//
//	st, err := consulstore.Open(ctx, "127.0.0.1:8500", consulstore.Options{Name: "jobs"})
//
// [OpenURL] takes the URL of the command tenure instead, such as consuls://consul-1/jobs?cacert=ca.pem for HTTPS.
//
// # Rights
//
// If Consul restricts access, the policy of the token needs this rule, with the name of the store:
//
//	key_prefix "jobs/" { policy = "write" }
//
// # What it keeps
//
// Consul acknowledges a write when a majority of its servers has it on disk. So nothing that was acknowledged is lost in a crash, in a
// power failure, or when the servers elect another leader. Servers that are cut off from the majority confirm no renewals and answer
// no reads, so a term never outlasts its TTL. But while the servers elect a leader, no member can renew its lease. With Consul's default
// settings that takes some 20 s, and leaders with a shorter TTL lose their seats. Set raft_multiplier = 1 on the servers, as Consul
// advises for production, or use a longer TTL. A server that was started with -dev forgets everything when it ends. [store.Warning]
// reports both if the agent is a server.
//
// Tenure does not use Consul's own sessions. They last at least 10 s, end up to twice as late as they should, and then keep a lock
// closed for another 15 s by default. A session also ends when Consul takes its host for dead, though the leader may still work there.
//
// # Limits
//
// Each datacenter has its own keys. Members in several datacenters must name the same one, in Options.Config.Datacenter.
//
// All elections of a store together have 380 kB, and every change is sent to all members, so one store suits some dozens of them. See
// package regstore. A member keeps two or three connections, and by default an agent accepts 200 from one address (http_max_conns_per_client).
package consulstore
