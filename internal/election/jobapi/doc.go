// Package jobapi exposes the private parts of package once to the tenure command, to package service and to the status pages.
//
// The documentation of package memberapi lists its context keys and function variables, together with all other private channels.
package jobapi
