//go:build unix

package languages

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// example is a copy of a folder of examples/, with a PostgreSQL server for its store and its tables.
type example struct {
	*world
	db *pgtest.Server
}

func newExample(t *testing.T, name string) example {
	t.Helper()
	e := example{newWorld(t), pgtest.New(t)}
	e.sql(e.copyExample(name))
	e.env = append(e.env, "TENURE_STORE="+e.db.URL("postgres"), "DATABASE_URL="+e.db.URL("postgres"), "PERIOD=0.05")
	return e
}

// copyExample copies the files of an example, and returns its schema.sql.
func (w *world) copyExample(name string) (schema string) {
	w.t.Helper()
	files, err := os.ReadDir("../../examples/" + name)
	testenv.Check(w.t, err)
	for _, f := range files {
		if f.IsDir() { // what a reader has installed there
			continue
		}
		text, err := os.ReadFile(filepath.Join("../../examples", name, f.Name()))
		testenv.Check(w.t, err)
		testenv.Check(w.t, os.WriteFile(filepath.Join(w.dir, f.Name()), text, 0o600))
		if f.Name() == "schema.sql" {
			schema = string(text)
		}
	}
	return schema
}

func (e example) sql(statement string) string {
	e.t.Helper()
	out, err := e.db.SQL(e.t.Context(), statement)
	testenv.Check(e.t, err)
	return strings.TrimSpace(out)
}

// writer waits until the last tick is not that of the process old, and returns its process.
func (e example) writer(old int) (pid int) {
	e.t.Helper()
	testenv.Eventually(e.t, fmt.Sprint("a tick of another process than ", old), func() bool {
		_, err := fmt.Sscan(e.sql("SELECT pid FROM ticks ORDER BY id DESC LIMIT 1"), &pid)
		return err == nil && pid != old
	})
	return pid
}

func (e example) answers(address string) {
	e.t.Helper()
	testenv.Eventually(e.t, address+" answers", func() bool {
		_, err := testenv.Request{Method: http.MethodGet, URL: "http://" + address}.Do(e.t.Context())
		return err == nil
	})
}

// checkFence plays a newer leader. The program must then be refused, and all its ticks must be in the order of their terms.
func (e example) checkFence(p *program) {
	e.t.Helper()
	const refused = "a newer leader has written"
	e.sql("UPDATE tenure_fences SET token = 9000000000000000000")
	ticks := e.sql("SELECT count(*) FROM ticks")
	p.await(refused, strings.Count(p.out.String(), refused)+2)
	if now := e.sql("SELECT count(*) FROM ticks"); now != ticks {
		e.t.Errorf("%s ticks before the newer leader, and %s after it", ticks, now)
	}
	if wrong := e.sql(`SELECT count(*) FROM ticks a, ticks b
		WHERE a.id < b.id AND (a.token > b.token OR a.token = b.token AND a.pid <> b.pid)`); wrong != "0" {
		e.t.Errorf("in %s pairs of ticks a token falls, or two processes share one", wrong)
	}
}

func TestAnotherWorkerOfGunicornTakesOver(t *testing.T) {
	t.Parallel()
	e := newExample(t, "gunicorn")
	e.installPython()
	address := testenv.Addresses(t, 1)[0]
	gunicorn := e.start("python3", "-m", "gunicorn", "--bind", address, "app:app")
	gunicorn.await("Booting worker", 4)
	e.answers(address)

	first := e.writer(0)
	gunicorn.await(fmt.Sprintf("Booting worker with pid: %d\n", first), 1)
	testenv.Eventually(t, "the agent keeps two connections", func() bool {
		return e.sql("SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'tenure%'") == "2"
	})
	testenv.Check(t, syscall.Kill(first, syscall.SIGKILL))
	e.writer(first)
	e.answers(address)
	e.checkFence(gunicorn)
	gunicorn.stop()
	testenv.Check(t, gunicorn.Wait())
}

// The replicas share an agent, as the processes of a pod do.
func TestAnotherNodeServerTakesOver(t *testing.T) {
	t.Parallel()
	e := newExample(t, "node-timer")
	e.installNode()
	socket := filepath.Join(e.dir, "agent.sock")
	e.start(os.Getenv("TENURE_BIN"), "agent", "--socket", socket)
	testenv.Eventually(t, "the agent listens", func() bool {
		conn, err := net.Dial("unix", socket)
		return err == nil && conn.Close() == nil
	})
	ports, err := testenv.FreePorts(3)
	testenv.Check(t, err)
	servers := map[int]*program{}
	for _, port := range ports {
		e.env = append(e.env, "TENURE_AGENT="+socket, fmt.Sprint("PORT=", port))
		p := e.start("node", "server.js")
		servers[p.Cmd.Process.Pid] = p
	}
	for _, port := range ports {
		e.answers(testenv.Address(port))
	}

	first := e.writer(0)
	servers[first].Kill()
	second := e.writer(first)
	servers[second].stop()
	testenv.Check(t, servers[second].Wait())
	e.checkFence(servers[e.writer(second)])
}
