package main

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// enter runs this program again, in its own network namespace, and returns its exit code.
func enter() (int, error) {
	if os.Getuid() != 0 {
		return 0, errors.New("only root can make network namespaces")
	}
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env = append(os.Environ(), enteredEnv+"=1")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNET,
		Pdeathsig:  syscall.SIGKILL,
	}
	signal.Ignore(os.Interrupt, syscall.SIGTERM) // the new process gets these signals, too, from a terminal and from timeout(1)
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	var failed *exec.ExitError
	if err := cmd.Wait(); err != nil && !errors.As(err, &failed) {
		return 0, err
	}
	return cmd.ProcessState.ExitCode(), nil
}
