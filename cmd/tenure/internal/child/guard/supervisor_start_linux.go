package guard

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// dieWithThread makes the kernel kill the child when the thread that forks it ends. The caller
// must keep that thread alive.
func dieWithThread(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }

// unblockSignals clears the signal mask of this thread, because a child inherits it. Go keeps the
// mask that the program was started with.
func unblockSignals() {
	var none unix.Sigset_t
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, &none, nil)
}
