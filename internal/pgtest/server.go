//go:build unix

package pgtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/internal/process"

	"github.com/tenure-go/tenure/internal/etcdtest"
)

// ErrNoBinary is returned by Start if PostgreSQL is not installed.
var ErrNoBinary = errors.New("no PostgreSQL server is installed; on Debian: apt-get install postgresql")

// User and Password are those of the superuser of every server.
const (
	User     = "postgres"
	Password = "s3cret"
)

// startTime limits how long a server may take to start or to end.
const startTime = time.Minute

// Server is one PostgreSQL server.
type Server struct {
	Port int
	dir  string // holds data and log
	bin  string
	cred *syscall.Credential // nil: the user of this process
	proc *exec.Cmd
	args []string
}

// binaries returns the folder with initdb and postgres: of the PATH, or of Debian's newest package.
func binaries() (string, error) {
	if path, err := exec.LookPath("initdb"); err == nil {
		path, err = filepath.EvalSymlinks(path) // the other programs may have no links
		return filepath.Dir(path), err
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // a pattern that is right has no error
	if len(found) == 0 {
		return "", ErrNoBinary
	}
	return filepath.Dir(slices.Max(found)), nil
}

// Start makes a database cluster and starts its server. Close removes both.
func Start(ctx context.Context, args ...string) (*Server, error) {
	s, err := prepare()
	if err != nil {
		return nil, err
	}
	pass := s.dir + "/password"
	if err := os.WriteFile(pass, []byte(Password), 0o644); err != nil { //nolint:gosec // when tests run as root, the user nobody must read it
		return nil, errors.Join(err, s.Close())
	}
	out, err := s.command(ctx, "initdb", "-D", s.Data(), "-U", User, "--pwfile", pass, "-A", "scram-sha-256", "-N", "-E", "UTF8", "--locale=C").CombinedOutput()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("initdb: %w: %s", err, out), s.Close())
	}
	if err := s.Run(ctx, args...); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Replicate makes a standby of a running server, and starts it.
func (s *Server) Replicate(ctx context.Context, args ...string) (*Server, error) {
	r, err := prepare()
	if err != nil {
		return nil, err
	}
	backup := r.command(ctx, "pg_basebackup", "-D", r.Data(), "-R", "-c", "fast", "-d", s.URL("postgres"))
	if out, err := backup.CombinedOutput(); err != nil {
		return nil, errors.Join(fmt.Errorf("pg_basebackup: %w: %s", err, out), r.Close())
	}
	if err := r.Run(ctx, args...); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

func prepare() (*Server, error) {
	bin, err := binaries()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "pgtest-")
	if err != nil {
		return nil, err
	}
	s := &Server{dir: dir, bin: bin}
	if err := s.own(); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	ports, err := etcdtest.FreePorts(1)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	s.Port = ports[0]
	return s, nil
}

// own lets another user have the folder if this one is root, as whom PostgreSQL does not run.
func (s *Server) own() error {
	if os.Getuid() != 0 {
		return nil
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return err
	}
	uid, err1 := strconv.ParseUint(nobody.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(nobody.Gid, 10, 32)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	s.cred = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return errors.Join(os.Chmod(s.dir, 0o755), os.Chown(s.dir, int(uid), int(gid))) //nolint:gosec // initdb makes the data directory inside private
}

func (s *Server) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, name), args...)
	cmd.Dir = s.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.cred}
	return cmd
}

// Data is the folder with the data.
func (s *Server) Data() string { return s.dir + "/data" }

// URL returns the URL of a database for the superuser.
func (s *Server) URL(database string) string {
	return fmt.Sprintf("postgres://%s:%s@127.0.0.1:%d/%s?sslmode=disable", User, Password, s.Port, database)
}

// Run starts the server, also after Kill, and waits until it answers. The arguments of an earlier start stay.
func (s *Server) Run(ctx context.Context, args ...string) error {
	if len(args) > 0 {
		s.args = args
	}
	log, err := os.OpenFile(s.dir+"/log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the server has its own
	argv := append([]string{
		"-D", s.Data(), "-h", "127.0.0.1", "-p", strconv.Itoa(s.Port), "-k", "",
		"-c", "fsync=off", "-c", "max_connections=400", "-c", "wal_level=replica", "-c", "hot_standby=on",
	}, s.args...)
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	for {
		s.proc = s.command(context.WithoutCancel(ctx), "postgres", argv...)
		s.proc.Stdout, s.proc.Stderr = log, log
		if err := s.proc.Start(); err != nil {
			s.proc = nil
			return err
		}
		err := s.answers(ctx)
		if err == nil {
			return nil
		}
		s.Kill()
		if ctx.Err() != nil {
			text, _ := os.ReadFile(s.dir + "/log") // as far as it can be read
			return fmt.Errorf("PostgreSQL did not start within %v: %w\n%s", startTime, err, text)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// answers waits until the server accepts connections. It returns an error if the server ended instead.
func (s *Server) answers(ctx context.Context) error {
	for {
		out, err := s.command(ctx, "pg_isready", "-h", "127.0.0.1", "-p", strconv.Itoa(s.Port)).CombinedOutput()
		if process.Ended(s.proc.Process.Pid) {
			return errors.New("the server ended")
		}
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w: %s", ctx.Err(), out)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// Kill ends the server as a crash does, and waits until all its processes have ended:
// PostgreSQL does not start again before.
func (s *Server) Kill() {
	if s.proc == nil {
		return
	}
	_ = s.proc.Process.Signal(syscall.SIGSTOP) // it starts no process that the list below lacks
	pids := s.Processes()
	for _, pid := range pids {
		_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended
	}
	_ = s.proc.Wait() // it was killed
	s.proc = nil
	for deadline := time.Now().Add(startTime); time.Now().Before(deadline) && slices.ContainsFunc(pids[1:], lives); {
		time.Sleep(time.Millisecond)
	}
	_ = os.Remove(s.Data() + "/postmaster.pid")
}

func lives(pid int) bool { return !process.Ended(pid) }

// Processes returns the process IDs of the server.
func (s *Server) Processes() []int {
	if s.proc == nil || s.proc.Process == nil {
		return nil
	}
	pids := []int{s.proc.Process.Pid}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pids[0], pids[0]))
	if err != nil {
		return pids // the system does not show the others
	}
	for child := range strings.FieldsSeq(string(text)) {
		if pid, err := strconv.Atoi(child); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// Promote makes a standby the primary.
func (s *Server) Promote(ctx context.Context) error {
	out, err := s.command(ctx, "pg_ctl", "promote", "-D", s.Data(), "-w").CombinedOutput()
	if err != nil {
		return fmt.Errorf("promote: %w: %s", err, out)
	}
	return nil
}

// Close ends the server and removes its data.
func (s *Server) Close() error {
	s.Kill()
	return os.RemoveAll(s.dir)
}
