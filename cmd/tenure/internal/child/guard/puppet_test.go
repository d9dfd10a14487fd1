//go:build linux

package guard

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// The test binary plays every part: the guard, the commands, and a parent that can be killed.
// Commands and parents are puppets: they connect to the test, report their role and process id,
// and follow its orders. The connection closes when the process ends, so the tests have an event
// to wait for.

const (
	guardArg  = "test-guard"
	cmdArg    = "test-cmd"
	parentArg = "test-parent"
	silentArg = "test-silent"
	deafArg   = "test-deaf"
	socketEnv = "TENURE_GUARD_TEST_SOCKET" // also marks every process of a test
)

func TestMain(m *testing.M) {
	if len(os.Args) < 2 {
		os.Exit(m.Run())
	}
	switch os.Args[1] {
	case guardArg:
		os.Exit(Main(connectPuppet))
	case cmdArg:
		playCommand(connect("cmd"))
	case silentArg:
		os.Exit(0)
	case deafArg: // a guard that hangs after its greeting
		_, _ = unix.Write(reportFD, encode(report{Op: opHello, Version: protocolVersion}))
		connect("guard").orders(func(string, string) {})
	case parentArg:
		playParent(connect("parent"))
	}
	os.Exit(m.Run())
}

// strand is a puppet's connection to the test.
type strand struct {
	in *bufio.Scanner
	mu sync.Mutex
	c  net.Conn
}

func connect(role string) *strand {
	c, err := net.Dial("unix", os.Getenv(socketEnv))
	if err != nil {
		os.Exit(99)
	}
	s := &strand{in: bufio.NewScanner(c), c: c}
	s.say("%s %d %d", role, os.Getpid(), unix.Getpgrp())
	return s
}

func (s *strand) say(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _ = fmt.Fprintf(s.c, format+"\n", args...)
}

// orders calls do for each line that the test sends. It ends the process when the test ends.
func (s *strand) orders(do func(verb, arg string)) {
	for s.in.Scan() {
		verb, arg, _ := strings.Cut(s.in.Text(), " ")
		do(verb, arg)
	}
	os.Exit(98)
}

func playCommand(s *strand) {
	s.orders(func(verb, arg string) {
		switch verb {
		case "exit":
			code, _ := strconv.Atoi(arg)
			os.Exit(code)
		case "spawn", "spawn-session", "spawn-group":
			c := exec.Command("/proc/self/exe", cmdArg)
			c.SysProcAttr = &syscall.SysProcAttr{Setsid: verb == "spawn-session", Setpgid: verb == "spawn-group"}
			_ = c.Start()
			return // the child connects and reports itself
		case "ignore":
			n, _ := strconv.Atoi(arg)
			signal.Ignore(syscall.Signal(n))
		case "catch":
			n, _ := strconv.Atoi(arg)
			caught := make(chan os.Signal, 8)
			signal.Notify(caught, syscall.Signal(n))
			go func() {
				for sig := range caught {
					s.say("caught %d", sig)
				}
			}()
		case "stamp":
			go stamp(arg)
		case "name":
			_ = os.WriteFile("/proc/self/comm", []byte(arg), 0)
		case "leave":
			_, _ = syscall.Setsid()
		case "noecho":
			t, _ := unix.IoctlGetTermios(0, unix.TCGETS)
			t.Lflag &^= unix.ECHO
			_ = unix.IoctlSetTermios(0, unix.TCSETS, t)
		}
		s.say("ok")
	})
}

// stamp keeps writing the boot clock to a file until the process ends.
func stamp(path string) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		os.Exit(97)
	}
	for {
		_, _ = f.WriteAt(fmt.Appendf(nil, "%20d", bootNow()), 0)
		time.Sleep(time.Millisecond) // the resolution of the stamp
	}
}

// puppetStore is a store that asks the test how to answer each request.
type puppetStore struct{ *strand }

func connectPuppet(_ context.Context, url string) (Revoker, error) {
	s := puppetStore{connect("store")}
	return s, s.ask("open %s", url)
}

func (s puppetStore) Revoke(_ context.Context, lease store.LeaseID) error {
	return s.ask("revoke %d", lease)
}

// ask sends a request to the test and returns the error that the test answers, if any.
func (s puppetStore) ask(format string, args ...any) error {
	s.say(format, args...)
	if !s.in.Scan() {
		os.Exit(98)
	}
	if text := s.in.Text(); text != "ok" {
		return errors.New(text)
	}
	return nil
}

func playParent(s *strand) {
	var g *Guard
	var pool *Pool
	var session Session
	s.orders(func(verb, arg string) {
		switch verb {
		case "session": // a lease number
			lease, _ := strconv.Atoi(arg)
			session.Started("url", store.LeaseID(lease))
			s.say("ok")
		case "lazy":
			session.Lazy(time.Hour)
			s.say("ok")
		case "pool":
			pool, _ = StartPool(ctxForever, os.Args[0], guardArg)
			session.WatchPool(pool)
			s.say("ok")
		case "add": // a puppet, to the pool
			_, err := pool.Run(ctxForever, Command{Args: []string{os.Args[0], cmdArg}}, Streams{}, in(time.Hour))
			s.say("%v", err)
		case "share": // the socket, with a puppet that outlives this process
			c := exec.Command("/proc/self/exe", cmdArg)
			if raw, err := g.pool.commands.SyscallConn(); err == nil {
				_ = raw.Control(func(fd uintptr) { _, _ = unix.FcntlInt(fd, unix.F_SETFD, 0) })
			}
			s.say("%v", c.Start())
		case "keep":
			session.Keep(arg == "true")
			s.say("ok")
		case "first": // milliseconds, a shell command line
			ms, line, _ := strings.Cut(arg, " ")
			n, _ := strconv.Atoi(ms)
			long := "LONG=" + strings.Repeat("x", 100_000) // more than a pipe takes at once
			session.First(&Command{Args: []string{"sh", "-c", line}, Env: append(os.Environ(), long)}, time.Duration(n)*time.Millisecond)
			s.say("ok")
		case "block": // a signal, for this thread, which forks
			runtime.LockOSThread()
			var set unix.Sigset_t
			n, _ := strconv.Atoi(arg)
			set.Val[0] = 1 << (n - 1)
			_ = unix.PthreadSigmask(unix.SIG_BLOCK, &set, nil)
			s.say("ok")
		case "start", "start-without-input":
			streams := Streams{os.Stdin, os.Stdout, os.Stderr}
			if verb != "start" {
				streams.In, _ = os.Open(os.DevNull)
			}
			var err error
			if g, err = StartWith(ctxForever, streams, os.Args[0], guardArg); err != nil {
				s.say("error %v", err)
				return
			}
			session.Watch(g)
			s.say("guard %d", g.pool.proc.Pid)
		case "run", "run-daemons": // milliseconds, arguments
			ms, rest, _ := strings.Cut(arg, " ")
			n, _ := strconv.Atoi(ms)
			d := DeadlineAt(time.Now().Add(time.Duration(n) * time.Millisecond))
			pid, err := g.Run(Command{Args: strings.Fields(rest), Daemons: verb != "run"}, d)
			if err != nil {
				s.say("error %v", err)
				return
			}
			s.say("running %d %d", pid, d.Boot)
			go func() {
				b, _ := json.Marshal(g.Wait())
				s.say("exit %s", b)
			}()
		case "extend": // milliseconds
			n, _ := strconv.Atoi(arg)
			d := DeadlineAt(time.Now().Add(time.Duration(n) * time.Millisecond))
			if err := g.Extend(d); err != nil {
				s.say("error %v", err)
				return
			}
			s.say("until %d", d.Boot)
		case "front": // like a shell's fg
			_ = inBackground(func() error { return unix.IoctlSetPointerInt(0, unix.TIOCSPGRP, unix.Getpgrp()) })
			s.say("ok")
		case "catch":
			caught := make(chan os.Signal, 8)
			signal.Notify(caught, syscall.SIGINT, syscall.SIGTSTP)
			go func() {
				for sig := range caught {
					s.say("caught %d", sig)
				}
			}()
			s.say("ok")
		}
	})
}

// stage is the test's side of the puppets.
type stage struct {
	t        *testing.T
	listener *net.UnixListener
}

func newStage(t *testing.T) *stage {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(socketEnv, path)
	t.Setenv("GORACE", "atexit_sleep_ms=0") // or each process of a race build ends a second late
	t.Cleanup(func() {
		_ = l.Close()
		nothingLeft(t, path)
	})
	return &stage{t: t, listener: l}
}

// nothingLeft checks that no process of the test is still alive. It gives a parent or guard that
// the test has killed some time to end.
func nothingLeft(t *testing.T, marker string) {
	t.Helper()
	var left []int
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) { // their end has no event
		if left = marked(marker); len(left) == 0 {
			return
		}
	}
	t.Errorf("processes left behind: %v", left)
	for _, pid := range left {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

func marked(marker string) []int {
	var pids []int
	environs, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, path := range environs {
		env, _ := os.ReadFile(path)
		if !slices.Contains(strings.Split(string(env), "\x00"), socketEnv+"="+marker) {
			continue
		}
		if pid, _ := strconv.Atoi(strings.Split(path, "/")[2]); pid != os.Getpid() {
			pids = append(pids, pid)
		}
	}
	return pids
}

// puppet is one connected process.
type puppet struct {
	t    *testing.T
	c    net.Conn
	in   *bufio.Reader
	role string
	pid  int
	pgid int
}

const patience = 2 * time.Minute // limits each wait for an event that may never come

func (s *stage) accept() *puppet {
	s.t.Helper()
	_ = s.listener.SetDeadline(time.Now().Add(patience))
	c, err := s.listener.Accept()
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = c.Close() })
	p := &puppet{t: s.t, c: c, in: bufio.NewReader(c)}
	if _, err := fmt.Sscanf(p.read(), "%s %d %d", &p.role, &p.pid, &p.pgid); err != nil {
		s.t.Fatal(err)
	}
	return p
}

func (p *puppet) read() string {
	p.t.Helper()
	_ = p.c.SetReadDeadline(time.Now().Add(patience))
	line, err := p.in.ReadString('\n')
	if err != nil {
		p.t.Fatalf("%s %d: %v", p.role, p.pid, err)
	}
	return strings.TrimSuffix(line, "\n")
}

func (p *puppet) order(format string, args ...any) {
	p.t.Helper()
	if _, err := fmt.Fprintf(p.c, format+"\n", args...); err != nil {
		p.t.Fatal(err)
	}
}

// ask sends an order and returns the answer.
func (p *puppet) ask(format string, args ...any) string {
	p.t.Helper()
	p.order(format, args...)
	return p.read()
}

// ended waits until the process has ended.
func (p *puppet) ended() {
	p.t.Helper()
	_ = p.c.SetReadDeadline(time.Now().Add(patience))
	for {
		_, err := p.in.ReadString('\n')
		if errors.Is(err, os.ErrDeadlineExceeded) {
			p.t.Fatalf("%s %d still lives", p.role, p.pid)
		}
		if err != nil {
			return
		}
	}
}

func (p *puppet) spawn(s *stage) *puppet {
	p.t.Helper()
	p.order("spawn")
	return s.accept()
}

func kill(t *testing.T, pid int, sig syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(pid, sig); err != nil {
		t.Fatalf("kill %d %v: %v", pid, sig, err)
	}
}

// stop stops a process and returns when it is stopped.
func stop(t *testing.T, pid int) {
	t.Helper()
	kill(t, pid, syscall.SIGSTOP)
	testenv.Eventually(t, "the expected state", func() bool { return procState(pid) == "T" })
	t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGCONT) })
}

// procState returns the state letter in /proc/PID/stat, or "" if there is no such process.
func procState(pid int) string {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, rest, _ := strings.Cut(string(b), ") ")
	state, _, _ := strings.Cut(rest, " ")
	return state
}

// lastStamp reads the last time that stamp has written.
func lastStamp(t *testing.T, path string) int64 {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
