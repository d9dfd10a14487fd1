// Package s3store runs leader elections over a bucket of Amazon S3, or of a compatible server with conditional writes.
//
//	st, err := s3store.Open(ctx, "my-bucket", s3store.Options{Name: "jobs"})
//
// [OpenURL] takes the URL of the command tenure instead, such as s3://my-bucket/jobs?endpoint=https://objects.example.
// docs/stores/s3.md has the policy and the price. The tests use versitygw. Amazon S3 itself was not tested.
//
// The server must obey If-Match and If-None-Match on writes, and a read must return the last write. The store checks this before its
// first write. The file registers.go lists all assumptions. S3 has no notifications, so each member reads twice a second.
//
// # Limits
//
// All elections of a store together have 512 KiB, and their changes take turns. So one store suits some dozens of members.
package s3store
