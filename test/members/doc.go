// Package members has one table of situations for every kind of member. It runs in virtual time, and uses only exported names.
//
//	go test -v ./test/members                                   prints the table
//	go test ./test/members -run TestTable/drain,_emptied/shard  runs one cell
//
// To add a situation, add a row to rows_test.go. It runs for every kind of kinds_test.go. If a kind differs, mend it, or add an
// exception with its reason. Every cell also checks that no two members work at once, and that all members can stop.
package members
