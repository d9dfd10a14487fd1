package test

import (
	"syscall"
	"testing"
)

func TestAWaitingServiceWithoutATerminalIgnoresHUP(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", args("n", "--ttl", keptTTL, forever)...)
	b := w.shell(`exec "$TENURE" run n --restart always --ttl ` + keptTTL + ` -- sh -c 'echo works; exec sleep 1000'`)
	b.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	b.begin()
	b.stderr.await(b, "waits to lead")
	b.signal(syscall.SIGHUP)
	a.signal(syscall.SIGTERM)
	b.stdout.await(b, "works")
}
