//go:build unix

package test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

const patience = testenv.Patience

// On a busy machine, a process may get no processor time for seconds. A short lease then expires
// although its holder lives. So members have the default TTL unless a test needs one of these.
const (
	// keptTTL is for a lease that must not expire: only its holder ends it.
	keptTTL = "1h"
	// lastingTTL is for a lease that a test sees renewed, or waits out.
	lastingTTL = 6 * time.Second
)

// world is a separate store, and the processes that use it.
type world struct {
	t     testing.TB
	dir   string
	store string // URL
	env   []string
	mark  string // in the environment of every process

	job string // the job that records and awaitRecord read; if empty, n

	binary string               // if empty, that of self
	attr   *syscall.SysProcAttr // for some processes

	mu    sync.Mutex
	procs []*proc
}

func newWorld(t testing.TB) *world {
	t.Helper()
	dir := t.TempDir()
	return newWorldOver(t, dir, "sqlite:"+filepath.Join(dir, "tenure.db"))
}

// newWorldOver returns a world in the folder dir, with the store at url.
func newWorldOver(t testing.TB, dir, url string) *world {
	t.Helper()
	w := &world{t: t, dir: dir, store: url}
	w.mark = "TENURE_TEST_WORLD=" + dir
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "TENURE_") && !strings.HasPrefix(v, "XDG_") && !strings.HasPrefix(v, "KUBERNETES_") && !strings.HasPrefix(v, "KUBERNETES_") {
			w.env = append(w.env, v)
		}
	}
	w.env = append(w.env, w.mark, commandEnv+"=1", "TENURE_STORE="+w.store, "TENURE="+self(t), "WORKER="+workerPath,
		"GORACE=atexit_sleep_ms=10 "+os.Getenv("GORACE")) // otherwise the race detector delays each exit by a second
	t.Cleanup(w.end)
	return w
}

// self returns the program that the tests start as the command.
func self(t testing.TB) string {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func (w *world) path(name string) string { return filepath.Join(w.dir, name) }

// program writes an executable file to the world's folder. The kernel does not run a file that is
// open for writing, and a process that starts meanwhile would keep a copy of the open file. So none
// starts.
func (w *world) program(name string, content []byte) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(w.path(name), content, 0o755)
}

// end kills the processes that the test has started, and fails if any other process is left.
func (w *world) end() {
	for _, p := range w.procs {
		p.signal(syscall.SIGCONT)
		p.signal(syscall.SIGKILL)
	}
	for _, p := range w.procs {
		p.wait()
	}
	w.expectNoProcess()
}

// expectNoProcess fails if a process of this world does not end, and kills it.
func (w *world) expectNoProcess() {
	w.t.Helper()
	deadline := time.Now().Add(patience)
	for {
		left := marked(w.mark)
		if len(left) == 0 {
			return
		}
		if time.Now().After(deadline) {
			for _, pid := range left {
				name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
				w.t.Errorf("process %d was left behind: %q", pid, name)
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
			return
		}
		time.Sleep(2 * time.Millisecond) // a killed process needs a moment to disappear
	}
}

// marked lists the processes that have mark in their environment, if the system shows environments.
func marked(mark string) []int {
	var pids []int
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		env, err := os.ReadFile(file)
		if err != nil || !slices.Contains(strings.Split(string(env), "\x00"), mark) {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file))); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// look opens the store for the test itself while fn runs.
func (w *world) look(fn func(st store.Store) error) {
	w.t.Helper()
	ctx := context.WithoutCancel(w.t.Context())
	st, err := stores.OpenToWrite(ctx, w.store)
	if err != nil {
		w.t.Fatal(err)
	}
	if err := errors.Join(fn(st), st.Close()); err != nil {
		w.t.Fatal(err)
	}
}

// keys lists the keys in the store, except for tombstones, histories and the homes of shards. Members write the last two
// with a delay, and histories stay for people to read.
func (w *world) keys() []string {
	w.t.Helper()
	var keys []string
	w.look(func(st store.Store) error {
		l, err := st.List(w.t.Context(), store.Prefix(""))
		for _, e := range l.Entries {
			if !strings.HasPrefix(e.Key, "history/") && !strings.HasSuffix(e.Key, "/homes") && e.Key != "lifted/orders" {
				keys = append(keys, e.Key)
			}
		}
		return err
	})
	return keys
}

// awaitCandidate waits until the store lists a member as a candidate.
func (w *world) awaitCandidate(id string) {
	w.t.Helper()
	w.look(func(st store.Store) (err error) {
		testenv.Eventually(w.t, "candidate "+id, func() bool {
			var all []tenure.Status
			all, err = tenure.Survey(w.t.Context(), st)
			return err != nil || slices.ContainsFunc(all, func(s tenure.Status) bool {
				return slices.ContainsFunc(s.Candidates, func(c tenure.Candidate) bool { return c.Member == id })
			})
		})
		return err
	})
}

// expire ends the session of a killed member, as the end of its TTL would.
func (w *world) expire(id string) {
	w.t.Helper()
	w.look(func(st store.Store) error {
		key := "members/" + id
		l, err := st.List(w.t.Context(), store.Keys(key))
		if err != nil || l.Entry(key) == nil {
			return errors.Join(err, fmt.Errorf("%s is no member", id))
		}
		return st.Revoke(w.t.Context(), l.Entry(key).Lease)
	})
}

// expectEmpty fails if the store holds a key, or a process does not end.
func (w *world) expectEmpty() {
	w.t.Helper()
	w.expectNoProcess() // first, because the guard of a killed member may still have to end its session
	if keys := w.keys(); len(keys) > 0 {
		w.t.Errorf("left in the store: %q", keys)
	}
}

// files lists the files in the world's folder.
func (w *world) files() []string {
	w.t.Helper()
	entries, err := os.ReadDir(w.dir)
	if err != nil {
		w.t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// proc is one process of the command.
type proc struct {
	t              testing.TB
	cmd            *exec.Cmd
	stdout, stderr output
	process        *testenv.Process // nil before begin
	inside         bool             // it ran in this process, and ended with code
	code           int
}

// command prepares a command line; begin starts it.
func (w *world) command(args ...string) *proc {
	p := &proc{t: w.t, cmd: testenv.Command(append([]string{cmp.Or(w.binary, self(w.t))}, dropOverridden(args)...)...)}
	p.cmd.Env = slices.Clone(w.env)
	if w.binary != "" { // the last release
		for _, texts := range [][]string{p.cmd.Args, p.cmd.Env} {
			for i, text := range texts {
				texts[i] = storeenv.Strict(text)
			}
		}
	}
	p.cmd.Dir = w.dir
	p.cmd.Stdout, p.cmd.Stderr = &p.stdout, &p.stderr
	p.cmd.WaitDelay = patience
	w.mu.Lock()
	defer w.mu.Unlock()
	w.procs = append(w.procs, p)
	return p
}

// presetFlags are the flags to which helpers give a value that a test may replace.
var presetFlags = []string{
	"--store", "--ttl", "--heartbeat", "--grace", "--check-start", "--election-timeout", "--quota", "--listen", "--stop-timeout", "--on-elected", "--on-lost",
}

// dropOverridden removes each preset flag that is given again later, because tenure refuses a second value.
func dropOverridden(args []string) []string {
	for i, arg := range args {
		if arg == "--" {
			break
		}
		flag, _, hasValue := strings.Cut(arg, "=")
		if !slices.Contains(presetFlags, flag) || i+2 > len(args) {
			continue
		}
		rest := args[i+1:]
		if !hasValue {
			rest = rest[1:]
		}
		next := slices.IndexFunc(rest, func(word string) bool { return word == "--" || word == flag || strings.HasPrefix(word, flag+"=") })
		if next >= 0 && rest[next] != "--" {
			return dropOverridden(slices.Concat(args[:i], rest))
		}
	}
	return args
}

func (p *proc) setenv(vars ...string) *proc {
	p.cmd.Env = append(p.cmd.Env, vars...)
	return p
}

// unsetenv removes a variable. That is not the same as an empty variable.
func (p *proc) unsetenv(name string) *proc {
	p.cmd.Env = slices.DeleteFunc(p.cmd.Env, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	return p
}

func (p *proc) begin() *proc {
	p.t.Helper()
	var err error
	if p.process, err = testenv.Start(p.cmd); err != nil {
		p.t.Fatal(err)
	}
	return p
}

func (w *world) start(args ...string) *proc {
	w.t.Helper()
	return w.command(args...).begin()
}

// do runs a command line, and waits for its end.
func (w *world) do(args ...string) *proc {
	w.t.Helper()
	p := w.start(args...)
	p.wait()
	return p
}

// refuse runs a command line in this process. It suits invalid arguments, and commands that only read.
func (w *world) refuse(args ...string) *proc {
	w.t.Helper()
	p := &proc{t: w.t, cmd: &exec.Cmd{Args: append([]string{"tenure"}, args...)}, inside: true}
	root := command.NewRoot()
	root.SetIn(strings.NewReader(""))
	root.SetOut(&p.stdout)
	root.SetErr(&p.stderr)
	p.code = command.Perform(w.t.Context(), root, dropOverridden(append([]string{"--store", w.store}, args...)))
	return p
}

// member starts a run, and waits until it is a candidate.
func (w *world) member(id string, args ...string) *proc {
	w.t.Helper()
	p := w.start(append([]string{"run", "--id", id}, args...)...)
	p.stderr.await(p, "waits to lead")
	w.awaitCandidate(id)
	return p
}

// lead starts a run and waits until it leads.
func (w *world) lead(id string, args ...string) *proc {
	w.t.Helper()
	p := w.start(append([]string{"run", "--id", id}, args...)...)
	p.stderr.await(p, "elected, token")
	return p
}

// token returns the token of the last election that a member has logged.
func (p *proc) token() (token tenure.Token) {
	p.t.Helper()
	const says = "elected, token "
	p.stderr.await(p, says)
	text := p.stderr.String()
	if _, err := fmt.Sscan(text[strings.LastIndex(text, says)+len(says):], &token); err != nil {
		p.t.Fatal(err)
	}
	return token
}

func (p *proc) started() bool { return p.process != nil }

func (p *proc) signal(sig syscall.Signal) {
	if p.started() {
		_ = p.process.Signal(sig) // fails if it has ended
	}
}

// signalAgain sends a signal that counts as a second one, and not as a repetition of the first.
func (p *proc) signalAgain(sig syscall.Signal) {
	time.Sleep(member.SameSignal) // later signals count as new
	p.signal(sig)
}

// vanish ends a process and its guard, as a failure of their host would. Nothing is left that could
// end the session.
func (p *proc) vanish() {
	p.t.Helper()
	if len(p.listsOfChildren()) == 0 {
		p.t.Skip("the system does not show the guard of a process")
	}
	if p.killWithGuards() == 0 {
		p.t.Fatalf("%q has no guard", p.cmd.Args[1:])
	}
	p.wait()
}

func (p *proc) listsOfChildren() []string {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", p.cmd.Process.Pid)) // the pattern is valid
	return lists
}

// children is quick enough to find a child with a short life. On a busy machine, marked is not.
func (p *proc) children() (pids []int) {
	for _, list := range p.listsOfChildren() {
		children, _ := os.ReadFile(list) // a thread may have ended
		for child := range strings.FieldsSeq(string(children)) {
			if pid, err := strconv.Atoi(child); err == nil {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}

// killWithGuards is vanish for a process that may have no guard. It returns the number of guards, and does not wait.
func (p *proc) killWithGuards() int {
	var guards []int
	for _, pid := range p.children() {
		if syscall.Kill(pid, syscall.SIGSTOP) == nil {
			guards = append(guards, pid)
		}
	}
	p.signal(syscall.SIGKILL)
	for _, pid := range guards {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	return len(guards)
}

// wait returns the exit code, or -1 after a signal.
func (p *proc) wait() int {
	p.t.Helper()
	if p.inside {
		return p.code
	}
	if !p.started() {
		return -1
	}
	select {
	case <-p.process.Ended():
	case <-time.After(patience):
		p.t.Errorf("%q does not end; stderr:\n%s", p.cmd.Args[1:], p.stderr.String())
		p.signal(syscall.SIGKILL)
		<-p.process.Ended()
	}
	return p.cmd.ProcessState.ExitCode()
}

// expect fails unless the process ends with code.
func (p *proc) expect(code int) *proc {
	p.t.Helper()
	if got := p.wait(); got != code {
		p.t.Fatalf("%q: exit code %d, want %d; stdout:\n%s\nstderr:\n%s", p.cmd.Args[1:], got, code, p.stdout.String(), p.stderr.String())
	}
	return p
}

// says fails unless standard output is exactly text.
func (p *proc) says(text string) *proc {
	p.t.Helper()
	p.wait()
	if got := p.stdout.String(); got != text {
		p.t.Errorf("%q printed %q, want %q", p.cmd.Args[1:], got, text)
	}
	return p
}

// output collects what a process prints.
type output struct{ testenv.Output }

// await waits until text has been printed.
func (o *output) await(p *proc, text string) {
	p.t.Helper()
	o.awaitTimes(p, text, 1)
}

// awaitTimes waits until text has been printed n times.
func (o *output) awaitTimes(p *proc, text string, n int) {
	p.t.Helper()
	o.Await(p.t, p.process, text, n)
}

// line is a line that a worker has written.
type line struct {
	what      string
	token     int64
	member    string
	pid, ppid int
	at        int64 // ns of the system's clock
}

// journal reads the lines that workers append to a file.
type journal struct {
	t    testing.TB
	path string
	read int64
	rest []byte
}

// next returns the lines written since the last call.
func (j *journal) next() []line {
	j.t.Helper()
	f, err := os.Open(j.path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		j.t.Fatal(err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		j.t.Fatal(err)
	}
	fresh := make([]byte, info.Size()-j.read)
	n, err := f.ReadAt(fresh, j.read)
	if n < len(fresh) {
		j.t.Fatal(err)
	}
	j.read += int64(n)
	text := slices.Concat(j.rest, fresh)
	end := bytes.LastIndexByte(text, '\n') + 1
	j.rest = slices.Clone(text[end:])
	var lines []line
	for l := range strings.Lines(string(text[:end])) {
		lines = append(lines, j.parse(l))
	}
	return lines
}

func (j *journal) parse(text string) line {
	var l line
	_, err := fmt.Sscan(text, &l.what, &l.token, &l.member, &l.pid, &l.ppid, &l.at)
	if err != nil {
		j.t.Fatalf("%s: line %q: %v", j.path, text, err)
	}
	return l
}

// quantile returns a quantile of a sample, by nearest rank.
func quantile(sample []time.Duration, q float64) time.Duration {
	if len(sample) == 0 {
		return 0
	}
	sorted := slices.SortedFunc(slices.Values(sample), cmp.Compare[time.Duration])
	return sorted[int(math.Ceil(q*float64(len(sorted))))-1]
}

func hash(data []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(data) // never fails
	return h.Sum64()
}

// count returns how many times p has printed text on standard error.
func count(p *proc, text string) int { return strings.Count(p.stderr.String(), text) }

func (p *proc) prints(parts ...string) *proc {
	p.t.Helper()
	for _, part := range parts {
		if !strings.Contains(p.stdout.String(), part) {
			p.t.Errorf("%q does not print %q, but:\n%s", p.cmd.Args[1:], part, p.stdout.String())
		}
	}
	return p
}
