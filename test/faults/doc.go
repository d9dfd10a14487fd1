// Package faults tests the table "What fails" of docs/guarantees.md on each store, with real servers
// and with members that are processes. It has only tests: test/README.md says how to run them.
//
//   - A new row of "What fails" needs an entry in rows_test.go, with its faults or the name of a test in test/core.
//   - A fault is a function that takes a cell. Its entry lists the features that it needs from a store.
//   - A store needs its kind in storeenv, with its protocol for Gateway and its Account. It also needs a line in setups, and a case in open.
//   - A kind of member needs a role in program_test.go.
//   - A fault that can overlap with others on three etcd servers needs an entry in pairs_faults_test.go.
package faults
