package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/embedded"
)

// command is a running command and its output.
type command struct {
	t    *testing.T
	ctx  context.Context // the context of the test that waits
	cmd  *exec.Cmd
	dir  string
	done chan struct{} // closed when all processes have closed their output
	report
	read int64 // how much of the results file was read

	mu      sync.Mutex
	url     string
	running map[string]int       // the PID of each node
	terms   map[tenure.Token]int // by term: the PID of its leader
	said    strings.Builder
}

func start(ctx context.Context, t *testing.T, what string, args ...string) *command {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c := &command{
		t: t, ctx: ctx, cmd: exec.CommandContext(ctx, self, append(args, "-dir", dir)...), dir: dir, done: make(chan struct{}),
		killed: map[int]int{}, joined: map[int]bool{}, ended: map[int]bool{}, cutOff: map[int]bool{},
		running: map[string]int{}, terms: map[tenure.Token]int{},
	}
	c.cmd.Env = append(os.Environ(), commandEnv+"="+what)
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	c.cmd.Stdout, c.cmd.Stderr = in, in
	err = c.cmd.Start()
	_ = in.Close() // the command has its own copy
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(c.done)
		defer out.Close()
		c.listen(out)
	}()
	t.Cleanup(func() {
		_ = c.cmd.Process.Kill() // it may have ended already
		timer := time.NewTimer(stopTimeout)
		defer timer.Stop()
		select {
		case <-c.done: // then its nodes have ended, too
		case <-timer.C:
			for _, pid := range c.nodes() {
				c.kill(pid)
			}
			<-c.done
		}
		_ = c.cmd.Wait() // possibly a second call; end returns the result
		if t.Failed() {
			t.Logf("the command said:\n%s", c.said.String())
		}
	})
	return c
}

var (
	storeLine = regexp.MustCompile(`the store: (\S+)`)
	nodeLine  = regexp.MustCompile(`(node-\d) \(pid (\d+)\) (is started|joins|has ended|is cut off|leads, term (\d+))`)
)

func (c *command) listen(out io.Reader) {
	for lines := bufio.NewScanner(out); lines.Scan(); {
		c.mu.Lock()
		fmt.Fprintln(&c.said, lines.Text())
		if m := storeLine.FindStringSubmatch(lines.Text()); m != nil {
			c.url = m[1]
		}
		if m := nodeLine.FindStringSubmatch(lines.Text()); m != nil {
			pid, _ := strconv.Atoi(m[2]) // the text has only digits
			switch m[3] {
			case "is started":
				c.running[m[1]] = pid
			case "joins":
				c.joined[pid] = true
			case "has ended":
				delete(c.running, m[1])
				c.ended[pid] = true
			case "is cut off":
				c.cutOff[pid] = true
			default:
				token, _ := strconv.ParseInt(m[4], 10, 64) // the text has only digits
				c.terms[tenure.Token(token)] = pid
			}
		}
		c.mu.Unlock()
	}
}

// store returns the URL of the store. The methods below return the PIDs of the running nodes, the
// number of nodes that have joined, and the PID of the leader of a term, or 0.
func (c *command) store() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.url
}

func (c *command) nodes() []int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Values(c.running))
}

func (c *command) joins() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.joined)
}

func (c *command) leader(token tenure.Token) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.terms[token]
}

// await waits until a condition holds.
func (c *command) await(holds func() bool) {
	c.t.Helper()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-ticker.C:
		case <-c.done:
			c.t.Fatal("the command has ended")
		case <-c.ctx.Done():
			c.t.Fatal("waited in vain")
		}
	}
}

// written returns all results so far. It reads each result only once, because it is called often.
func (c *command) written() []result {
	f, err := os.Open(filepath.Join(c.dir, resultsFile))
	if os.IsNotExist(err) {
		return nil
	}
	if err != nil {
		c.t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.Seek(c.read, io.SeekStart); err != nil {
		c.t.Fatal(err)
	}
	more, err := io.ReadAll(f)
	if err != nil {
		c.t.Fatal(err)
	}
	more = more[:bytes.LastIndexByte(more, '\n')+1]
	news, err := readResults(bytes.NewReader(more))
	if err != nil {
		c.t.Fatal(err)
	}
	c.read += int64(len(more))
	c.results = append(c.results, news...)
	return c.results
}

// end waits until the command and all its nodes have ended.
func (c *command) end() error {
	select {
	case <-c.done:
	case <-c.ctx.Done():
		c.t.Fatal("some process goes on")
	}
	return c.cmd.Wait()
}

// left reads what a command has left after its end.
func (c *command) left(ctx context.Context) report {
	address, err := freeAddress()
	if err != nil {
		c.t.Fatal(err)
	}
	server, err := embedded.Start(ctx, embedded.Config{Name: "a", Dir: filepath.Join(c.dir, "store"), Client: address})
	if err != nil {
		c.t.Fatal(err)
	}
	defer server.Close()
	st, err := server.Store(ctx, "")
	if err != nil {
		c.t.Fatal(err)
	}
	defer st.Close()
	if c.jobs, err = jobsIn(st).list(ctx); err != nil {
		c.t.Fatal(err)
	}
	c.written()
	return c.report
}
