//go:build unix

package run

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// newManager plays the service manager. told returns the notifications since its last call. Call newManager before simulate, because
// virtual time stands still while a goroutine reads a socket.
func newManager(t *testing.T) (told func() string) {
	t.Chdir(t.TempDir()) // the path of a socket must be short
	t.Setenv("NOTIFY_SOCKET", "notify")
	conn, err := net.ListenPacket("unixgram", "notify")
	testenv.Check(t, err)
	texts := make(chan string)
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	testenv.CloseAtEnd(t, conn)
	reading.Go(func() {
		var lines []string
		for buf := make([]byte, 4096); ; {
			switch n, _, err := conn.ReadFrom(buf); {
			case err != nil:
				return
			case string(buf[:n]) == "?":
				texts <- strings.Join(lines, "\n")
				lines = nil
			default:
				lines = append(lines, string(buf[:n]))
			}
		}
	})
	return func() string {
		_, err := conn.WriteTo([]byte("?"), conn.LocalAddr())
		testenv.Check(t, err)
		return <-texts
	}
}

func TestManagerIsToldWhatAMemberDoes(t *testing.T) {
	told := newManager(t)
	simulate(t, func(w *world) {
		w.pause()
		w.start("a", "-q --ttl 1m --stop-cmd brief") // the manager gets only a status that lasts
		w.pass(3 * time.Second)
		w.contains(told(), "READY=1", "STATUS=waits to lead n")
		w.unpause()
		token := w.token()
		w.contains(told(), fmt.Sprint("STATUS=leads n, token ", token))
		w.depose()
		w.pass(time.Minute)
		text := told()
		w.contains(text, fmt.Sprintf("STATUS=no longer leads n, token %d: deposed", token), "STATUS=waits to lead n", "STATUS=leads n")
		w.equal(strings.Contains(text, "STOPPING"), false)
	})
}

func TestManagerIsToldOfTheEndBeforeTheGrace(t *testing.T) {
	told := newManager(t)
	for mode, status := range map[string]string{"": "leads n", "--slots 1": "holds slot 0 of n", "--shards 1": "holds 1 of the shards of n"} {
		simulate(t, func(w *world) {
			a := w.start("a", mode+" -- stubborn")
			w.pass(time.Second)
			w.contains(told(), "STATUS="+status)
			a.term()
			w.contains(told(), "STOPPING=1")
			w.working("a")
		})
	}
}

// systemd would take the notifications of a child for those of the service, or refuse them.
func TestChildrenAreNotGivenTheManagersSocket(t *testing.T) {
	simulate(t, func(w *world) {
		w.Setenv("NOTIFY_SOCKET", filepath.Join(w.TempDir(), "gone"))
		w.Setenv("WATCHDOG_USEC", "40000000")
		w.Setenv("WATCHDOG_PID", strconv.Itoa(os.Getpid()))
		a := w.start("a", "--health-cmd up --pre-stop true").term()
		private := regexp.MustCompile("^(NOTIFY_SOCKET|WATCHDOG_)").MatchString
		for _, name := range []string{"sleep", "up", "true"} {
			env := a.last(name).cmd.Env
			w.equal(env == nil || slices.ContainsFunc(env, private), false)
		}
	})
}

func TestManagerThatIsGone(t *testing.T) {
	simulate(t, func(w *world) {
		socket := filepath.Join(w.TempDir(), "gone")
		w.Setenv("NOTIFY_SOCKET", socket)
		w.start("a", "-- brief").ends(0, 3*time.Second).saysTimes(1, "tell the service manager")
		_, err := os.Stat(socket)
		w.equal(errors.Is(err, os.ErrNotExist), true)
	})
}

func TestWatchdogThatIsTooShortIsRefused(t *testing.T) {
	simulate(t, func(w *world) {
		w.Setenv("WATCHDOG_USEC", "soon")
		w.start("a", "").exits(125).says("the service manager's watchdog", "WATCHDOG_USEC")
		w.Setenv("WATCHDOG_USEC", "15000000")
		w.start("a", "").exits(125).says("is 15s", "a TTL of 10s", "every 35s while its store is unreachable")
		w.Setenv("WATCHDOG_PID", strconv.Itoa(os.Getpid()+1))
		w.start("a", "-- true").exits(0)
	})
}
