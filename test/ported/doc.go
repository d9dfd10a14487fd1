// Package ported has one program for each of the systems that Tenure replaces. Each does what
// the users of that system did, and its test kills the leader. It is tests only: the pages in
// docs/coming-from explain how to port a program.
//
//	raftstage   raft-test: a raft leader is deposed at each stage of a command
//	relays      gigo-lib: relays that publish their state, with one leader
//	timestamps  PD: timestamps from windows that only the leader can reserve
//
// Two programs are elsewhere. That for HoraeMeta, a metadata server with an embedded etcd, is in
// test/etcdlines, because it also runs with etcd 3.5. The old scripts of Doozer's command are in
// cmd/tenure/test/testdata/doozer, because the command's tests run them.
//
// Package newest is no program: it only chooses versions for the workspace.
package ported
