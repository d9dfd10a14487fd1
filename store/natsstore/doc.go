// Package natsstore runs leader elections over NATS JetStream.
//
//	st, err := natsstore.Open(ctx, "nats://nats-1,nats-2,nats-3", natsstore.Options{})
//
// # What it keeps
//
// In a cluster, a write is acknowledged when a majority of the stream's servers has it. So it survives the loss of a minority, and a
// failover. But by default a server tells the disk only every two minutes to keep what it has written. If the power fails for a
// majority at once, or for a server that is alone, the writes since then can be lost. Members notice that: tokens go on rising as long as
// one member remembers them, and nobody takes a seat before the longest TTL has passed. With "sync_interval: always" in the
// configuration of the servers, nothing is lost.
//
// When the stream gets another leader, the previous one may answer reads with old values for some seconds. It can confirm no renewals,
// so a term never outlasts its TTL.
//
// The store replaces a connection that has fallen silent, and tries the other servers beside a silent one.
//
// # Rights
//
// Open checks that the user may publish to all subjects that a member needs, and names the missing ones. The page
// docs/stores/nats.md lists them. Each open store has one consumer, which Close removes.
//
// # Limits
//
// NATS 2.9 or later, with JetStream. The stream is KV_NAME, so "nats kv ls NAME" lists its keys. Up to 64 of them, "removed.N", notify
// older members, which follow all subjects, of ended leases. The stream must keep one value of each key and answer reads by its
// leader, so let Open make it. All elections of a store together have 512 kB, or less with a small max_payload, and
// every change is sent to all members, so one store suits some dozens of them. See package regstore. Before NATS 2.10, each
// member also receives the renewals of all others, and each heartbeat reads the whole store.
package natsstore
