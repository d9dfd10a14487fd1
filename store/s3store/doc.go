// Package s3store is a store in a bucket of Amazon S3, or of another server with its conditional writes:
//
//	st, err := s3store.Open(ctx, "my-bucket", s3store.Options{Name: "jobs"})
//
// [OpenURL] takes the URL of the command tenure instead, such as s3://my-bucket/jobs?endpoint=https://objects.example.
// docs/stores/s3.md has the policy and the price. The tests use versitygw. Amazon S3 itself was not tested.
//
// # How it works
//
// The store is a folder with one object for the state, and one for each lease; see package regstore. Every write has a condition.
// S3 has no notifications, so a member reads twice a second, and more often just after a change.
//
// The SDK of AWS finds the credentials and signs the requests. This package sends them itself, because it must know of each
// repetition: the second copy of a write that has succeeded is refused. It then looks for its own nonce in the object. If another
// write is there, the outcome is unknown.
//
// # Assumptions
//
// The titles are those of pages of the Amazon S3 User Guide and API Reference. A probe checks the first three before a handle writes.
//
//   - A write with If-None-Match: * fails with 412 if the object exists ("How to prevent object overwrites with conditional writes").
//   - A write with If-Match fails with 412 at another ETag, and with 404 without the object (the same page).
//   - A read returns the last acknowledged write ("What is Amazon S3?", on the data consistency model).
//   - Of concurrent conditional writes, one succeeds. The others get 412, or 409 and may be repeated (PutObject). No probe can prove that.
//   - A write with If-None-Match: * replaces a delete marker (the page on conditional writes). If not, an error says so.
//   - An acknowledged write is durable ("Data protection in Amazon S3"). Replication to another bucket is asynchronous, so a
//     replica is another store.
//   - Different contents have different ETags. An ETag need not be an MD5 sum (Object, in the API Reference).
//   - A read of a missing object gets 404 with the right s3:ListBucket, and otherwise 403 (GetObject).
//   - The answer to a write names its version in a versioned bucket, and a lifecycle rule that will delete it (PutObject).
//
// Some servers ignore If-Match on a deletion. They are fit: the store deletes only the objects of leases that have ended, and
// never uses their names again.
//
// # Limits
//
// All elections of a store together have 512 KiB, and their changes take turns. So one store suits some dozens of members.
package s3store
