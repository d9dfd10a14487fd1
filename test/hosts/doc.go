// Package hosts tests the .deb, the images and the manual's recipes under a real systemd, Docker and Podman. Run "make hosts".
//
// Each test has a network of its own, with the host "guest". That is Debian 12 or 13 under systemd-nspawn: see the script ./host.
// The store and the member "other" run beside it. The tests mostly wait, so many run at a time. Only the test of a job without memory
// needs a kernel of its own, and runs in an emulated machine.
//
// Tests with several hosts use namespaces instead, and a script that stands in for systemd. "make test-all" follows
// docs/guide/three-hosts.md in this way, and "make round ONLY=failovers" runs the tasks of docs/stores/serve.md.
package hosts
