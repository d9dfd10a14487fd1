// Package pgtest runs real PostgreSQL servers for tests: on loopback ports, each in a folder of its own.
package pgtest
