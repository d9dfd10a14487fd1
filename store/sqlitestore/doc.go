// Package sqlitestore runs leader elections among the processes of one host, without a server. The
// processes share one SQLite file. The package is pure Go, and needs no C compiler.
//
//	st, err := sqlitestore.Open(ctx, "/var/lib/app/tenure.db", sqlitestore.Options{})
//
// # Guarantees
//
// The store keeps the whole contract of package store. Each commit is synced to the disk. So no
// acknowledged commit is lost when a process is killed or the host loses power, and no revision
// or lease ID is used twice. This ends if the disk reports a sync that it has not done.
//
// Only Revoke does not wait for the disk, so that the next leader starts sooner. After a power
// failure the lease can be back, and ends after its TTL. The next commit may then have the revision
// that the end of the lease had. No process has seen it, because all have ended with the host.
//
// Leases use a clock that all processes of the host share. It counts the time for which the
// machine sleeps, and setting the date does not change it. A lease ends a few milliseconds
// after its time while any process has a watch, and otherwise in the next write or List. A
// handle without a watch does nothing in the background.
//
// Watches of other processes see a commit when the kernel notifies them, usually within a
// millisecond. If the writer dies before it can notify them, they see it within a second. If
// the kernel has no notifications left, watches read the file every 20 milliseconds.
//
// A process that is stopped (SIGSTOP) while it holds SQLite's write lock blocks all writers
// until it continues or is killed. Their calls end with their contexts. A call that waits for
// the disk itself does not.
//
// # One host
//
// One file belongs to one host at a time. The first write after a restart, or on another host,
// finds the times of a clock that it cannot read. It then takes over the file: every lease gets
// its full TTL again, so that none ends early. After a restart this costs at most one TTL.
// Handles that were open before go on. This is a safety net for a disk that is moved, not a way
// to share a file: while two hosts take it from each other, the leases of dead processes do not
// end.
//
// Containers on one host can share the file, even if each has its own boot ID or time
// namespace. From Linux 5.13 on the kernel proves that they read the same clock. With an older
// kernel, containers with different boot IDs are like two hosts.
//
// The file system must be local. SQLite coordinates processes through shared memory and file
// locks, which network file systems do not carry between hosts. Containers must share the
// folder of the file. If only the file is mounted into each of them, it is separated from the
// files beside it, which destroys it.
//
// # Reading
//
// Options.ReadOnly opens the file for List and Watch only. Such a handle needs the right to
// read the file, and changes nothing. If there is no file, it shows an empty store. It shows a
// lease as ended as soon as its time has passed, although the keys on it are deleted only by
// the next writer. If the file was last written with another clock, it cannot know that, and
// shows all leases as they are.
//
// # Files
//
// There are four other files beside the file. Two belong to SQLite, -wal and -shm, and are part
// of the database while it is in use. A commit writes to -bell to notify watches. On Linux,
// processes that want to write wait in line at a pipe, .NAME-queue. The last two may be
// removed. A new file has mode 0600, and the others have the mode of the file. The folder must
// exist, and all users of the file must be able to write to it.
//
// If the file is removed or replaced, a handle opens the file that is there now, or makes a new
// one, and goes on. It notices in its next call, and within a second while it has a watch.
// Then:
//
//   - Watches end with ErrCompacted, so that store.Follow lists again.
//   - A Commit with conditions is refused once with ErrConflict.
//   - Leases of the former file are not found. Lease IDs are random, so no other file has the
//     same ones.
//   - Revisions and tokens go on rising, as long as a handle remembers a higher one. For an
//     election's TTL after the loss its requests fail with [store.ErrWentBack], so that every
//     earlier leader has stopped. Then elections go on.
//
// If only -wal or -shm was removed, nothing is lost: a handle replaces the file by a copy of
// all that it sees. Handles of releases that cannot do this fail until they are opened again.
//
// To make a copy, use SQLite's ".backup". To restore one, remove the file with its -wal and
// -shm, and move the copy into its place. A process that opens the copy beside the log of the
// former file may damage the copy. A program that uses this package must not open and close the
// file by other means, because that releases SQLite's locks on it.
//
// # Limits
//
// The package works on Linux and macOS; on other systems Open returns ErrUnsupported. The TTL
// of a lease is at least 10 milliseconds, a value is at most 1 MiB, and a transaction has at
// most 512 operations. The history for watches has the last Options.History revisions, but at
// most 64 MiB of keys and values. Writes that wait in one handle share a sync of the disk. Those
// of different handles take turns, so their rate depends on how long the disk takes to sync.
package sqlitestore
