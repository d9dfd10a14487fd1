//go:build unix

package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/sqlitestore"
)

func TestMain(m *testing.M) {
	flag.Parse()
	code := m.Run()
	browser.stop()
	if command.path != "" {
		_ = os.RemoveAll(filepath.Dir(command.path))
	}
	os.Exit(code)
}

// command is the built command.
var command struct {
	once sync.Once
	path string
	err  error
}

func build(t testing.TB) string {
	t.Helper()
	command.once.Do(func() {
		dir, err := os.MkdirTemp("", "tenure-browser-") //nolint:usetesting // all tests use it
		if err != nil {
			command.err = err
			return
		}
		command.path = filepath.Join(dir, "tenure")
		build := exec.CommandContext(context.WithoutCancel(t.Context()), "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", command.path, ".")
		build.Dir = "../../cmd/tenure"
		if out, err := build.CombinedOutput(); err != nil {
			command.err = fmt.Errorf("%w\n%s", err, out)
		}
	})
	if command.err != nil {
		t.Fatal(command.err)
	}
	return command.path
}

// world is a store of its own, and the processes that use it.
type world struct {
	t     testing.TB
	db    string // the file of the store; processes run in its folder
	store string // URL
}

// newWorld skips the test if there is no browser.
func newWorld(t testing.TB) *world {
	t.Helper()
	needChromium(t)
	build(t)
	file := filepath.Join(t.TempDir(), "tenure.db")
	return &world{t, file, "sqlite:" + file}
}

// open opens the store for the test itself.
func (w *world) open() store.Store {
	w.t.Helper()
	st, err := sqlitestore.Open(w.t.Context(), w.db, sqlitestore.Options{})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		if err := st.Close(); err != nil {
			w.t.Error(err)
		}
	})
	return st
}

// process is one process of the command.
type process struct {
	*testenv.Process
	url string // of its page
}

// start starts the command. If it serves HTTP, start waits for the URL. A server and "ui" print it to
// standard output, and a member to standard error.
func (w *world) start(args ...string) *process {
	w.t.Helper()
	cmd := testenv.Command(slices.Concat([]string{command.path, args[0], "--json"}, args[1:])...)
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "TENURE_") && !strings.HasPrefix(v, "XDG_") {
			cmd.Env = append(cmd.Env, v)
		}
	}
	cmd.Dir = filepath.Dir(w.db)
	cmd.Env = append(cmd.Env, "TENURE_STORE="+w.store, "TZ=UTC", "PATH="+cmd.Dir+":"+os.Getenv("PATH"))
	read, write, err := os.Pipe()
	if err != nil {
		w.t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr = write, write
	urls := make(chan string, 1)
	var reader sync.WaitGroup
	w.t.Cleanup(func() {
		// The guard of a killed member still writes to the store's folder. The pipe ends when the guard does.
		_ = read.SetReadDeadline(time.Now().Add(20 * time.Second))
		reader.Wait()
		_ = read.Close()
	})
	p := &process{Process: testenv.Run(w.t, cmd)}
	if args[0] == "run" && w.store == "sqlite:"+w.db {
		w.t.Cleanup(p.stop) // after a kill, its guard could create the file again while the test removes the directory
	}
	_ = write.Close() // the process has its own copy
	reader.Go(func() {
		defer close(urls)
		lines := bufio.NewScanner(read)
		for found := false; lines.Scan(); {
			var line struct{ URL, Listen, Event, Message string }
			if json.Unmarshal(lines.Bytes(), &line) != nil {
				continue // a log for people
			}
			if line.Event == "listening" {
				line.Listen = strings.TrimPrefix(line.Message, "listening on ")
			}
			if line.Listen != "" {
				line.URL = line.Listen + "/"
			}
			if line.URL != "" && !found {
				found = true
				urls <- line.URL
			}
		}
	})
	if args[0] == "ui" || slices.Contains(args, "--listen") {
		if p.url = <-urls; p.url == "" {
			w.t.Fatalf("%q has ended without a URL", args)
		}
	}
	return p
}

// ui serves the page on an address.
func (w *world) ui(address string) *process {
	w.t.Helper()
	return w.start("ui", "--no-browser", "--listen", address)
}

// file replaces a file in the folder of the processes.
func (w *world) file(name, text string) {
	w.t.Helper()
	path := filepath.Join(filepath.Dir(w.db), name)
	testenv.Check(w.t, os.WriteFile(path+".new", []byte(text+"\n"), 0o600))
	testenv.Check(w.t, os.Rename(path+".new", path))
}

// program puts a shell script on the PATH of the processes.
func (w *world) program(name, script string) {
	w.t.Helper()
	w.file(name, "#!/bin/sh\n"+script)
	testenv.Check(w.t, os.Chmod(filepath.Join(filepath.Dir(w.db), name), 0o700))
}

// cron starts a replica of a named crontab.
func (w *world) cron(file, name, host string) *process {
	w.t.Helper()
	return w.start("cron", file, "--name", name, "--host", host, "--ttl", "2m", "--grace", "0s")
}

// stop asks the process to end, and waits until it has.
func (p *process) stop() {
	_ = p.Signal(syscall.SIGTERM) // fails if it has ended
	<-p.Ended()
}
