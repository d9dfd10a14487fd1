// Package etcdlines builds Tenure into a program that embeds an etcd server, as users
// do, and holds elections there: once with each line of etcd's modules. It is tests only.
//
// The server decides which of these modules the whole program gets. There is a module
// file for each line: go.mod for the newest, which "make test-all" runs, and 3.5.mod and 3.6.mod
// for go's flag -modfile, which "make round ONLY=versions" runs.
package etcdlines
