// Package sqlitestore runs leader elections among the processes on one host, without a server. The processes share a SQLite file. The
// package is pure Go and needs no C compiler.
//
//	st, err := sqlitestore.Open(ctx, "/var/lib/app/tenure.db", sqlitestore.Options{})
//
// # Guarantees
//
// The store implements the full contract of package store. Every commit is synced to disk, so killing a process or losing power never loses
// an acknowledged commit, and no revision or lease ID is reused. This assumes that the disk does not acknowledge a sync before it is done.
//
// The exception is Revoke, which skips the sync so that the next leader can start sooner. After a power failure, a revoked lease may
// reappear, and then expires after its TTL. The next commit may reuse the revision of the lost Revoke. That is safe, because every process
// that saw that revision died with the host.
//
// Leases use a clock that all processes on the host share. It keeps running while the machine is suspended, and is not affected by setting
// the date. While any process has a watch, an expired lease is removed within a few milliseconds. Otherwise it is removed by the next write
// or List. On a local disk, a handle without a watch does nothing in the background.
//
// Watches in other processes are notified by the kernel, and usually see a commit within a millisecond. If the writer dies before notifying
// them, they see it within a second. If file notifications are unavailable, for example because a kernel limit was reached, watches poll
// every 20 milliseconds.
//
// A process that is stopped (SIGSTOP) while it holds SQLite's write lock blocks all writers until it resumes or is killed. The blocked
// calls return when their contexts are done. A call that is blocked on the disk itself cannot be canceled.
//
// # One host
//
// A file belongs to one host at a time. After a reboot, or on another host, the stored lease times come from a clock that is no longer
// available. The first writer then takes over the file by resetting every lease to its full TTL, so that none expires early. After a
// reboot, this costs at most one TTL. Handles that were already open keep working. This is a safety net for a disk that was moved, not a
// way to share a file: while two hosts keep taking it from each other, the leases of dead processes never expire.
//
// Containers on one host can share the file, even if each has its own boot ID or time namespace. On Linux 5.13 and later, they can verify
// that they run on the same kernel. On older kernels, containers with different boot IDs behave like different hosts.
//
// SQLite coordinates processes through shared memory and file locks, which don't work across hosts. So on a network file system, one mount
// at a time claims the file, and Open fails with [store.ErrUnsupported] on any other. The claim ends when the mount's last handle is
// closed. If that never happens, as in a crash, the next mount's Open takes 7 seconds. A handle whose claim was taken over fails with the
// same error until the process is restarted. Read-only handles need no claim.
//
// Containers must share the file's whole directory. Mounting only the file separates it from its auxiliary files, which corrupts it.
//
// # Reading
//
// Options.ReadOnly opens the file for List and Watch only. Such a handle needs only read permission, and changes nothing. If the file does
// not exist, the store appears empty. An expired lease's keys are hidden immediately, although only the next writer actually deletes them.
// If the file was last written with a different clock, the handle cannot tell which leases have expired, and shows them all.
//
// # Files
//
// The store keeps other files next to the database. Two belong to SQLite, -wal and -shm, and are part of the database while it is in use.
// Commits write to -bell to notify watches. On Linux, writers queue for the lock at a named pipe, .NAME-queue. Those two can safely be
// removed. Options.EndWithProcess adds a lock file, -holders, and a network file system adds -host and -users. A new database has mode 0600,
// and the other files get the database's mode. The directory must exist, and must be writable by all users of the database.
//
// If the database is removed or replaced, a handle opens the new file, or creates one, and continues. It notices the change on its next
// call, or within a second if it has a watch. Then:
//
//   - Watches end with ErrCompacted, so that store.Follow lists again.
//   - A Commit with conditions fails once with ErrConflict.
//   - Leases from the old file are not found. Lease IDs are random, so they don't collide with those of another file.
//   - Revisions and tokens keep increasing, as long as some handle remembers the old ones. An election's requests fail with
//     [store.ErrWentBack] for one TTL after the loss, so that any earlier leader has stopped. Then the election resumes.
//
// If only -wal or -shm is removed, nothing is lost: a handle that still has them open replaces the database with a complete copy.
//
// To make a backup, use SQLite's ".backup". To restore it, remove the database along with its -wal and -shm files, and move the backup into
// its place. Opening the backup next to the old -wal file can corrupt it. A program that uses this package must not open and close the
// database file by other means, because that releases SQLite's locks on it.
//
// # Limits
//
// The package works on Linux and macOS. On other systems, Open returns ErrUnsupported. The minimum TTL is 10 milliseconds, the maximum
// value size is 1 MiB, and a transaction can have at most 512 operations. The history for watches covers the last Options.History
// revisions, but at most 64 MiB of keys and values. Concurrent writes on one handle share a disk sync. Writes from different handles take
// turns, so their throughput is limited by the disk's sync latency.
package sqlitestore
