//go:build unix

package test

import (
	"fmt"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// withPeers are the flags of a member whose lease never expires: only a deputy can end it.
var withPeers = []string{"--ttl", keptTTL, "--peer-listen", "127.0.0.1", "--peer-timeout", lastingTTL.String()}

// pastPeerTimeout is a shell command that takes longer than the peer timeout.
var pastPeerTimeout = fmt.Sprint("sleep ", (lastingTTL + time.Second).Seconds())

// awaitDeputy waits until "tenure status" names the deputy of the election n.
func (w *world) awaitDeputy(id string) {
	w.t.Helper()
	testenv.Eventually(w.t, "the deputy "+id, func() bool {
		return strings.Contains(w.refuse("status", "n").stdout.String(), "deputy: "+id)
	})
}

// No renewal of the lease comes in time, so only the heartbeats of peers can extend the guard's deadline.
func TestCommandsOutlastThePeerTimeout(t *testing.T) {
	t.Parallel()
	work := pastPeerTimeout + "; echo outlasted >&2; sleep 1000"
	members := map[string]*proc{}
	for name, line := range map[string][]string{
		"run":      {"run", "n", "--", "sh", "-c", work},
		"shards":   {"run", "n", "--shards", "1", "--", "sh", "-c", work},
		"campaign": {"campaign", "n", "--on-elected", work},
		"pre-stop": args("run", "n", "--grace", "1h", "--pre-stop", work, forever),
	} {
		members[name] = newWorld(t).start(args(line[0], withPeers, "--heartbeat", "20m", line[1:])...)
	}
	stopping := members["pre-stop"]
	stopping.stdout.await(stopping, "works")
	stopping.signal(syscall.SIGTERM)
	for _, p := range members {
		p.stderr.await(p, "outlasted")
	}
}

func TestADeputyReplacesAFrozenLeader(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", args("n", withPeers, listening, forever)...)
	b := w.member("b", args("n", withPeers, forever)...)
	w.awaitDeputy("b")
	for path, want := range map[string]string{"/metrics": `tenure_has_deputy{member="a"} 1`, "/v1/elections/n": `"deputy":"b"`} {
		testenv.Eventually(t, want, func() bool {
			_, body := a.site().ask(http.MethodGet, path)
			return strings.Contains(body, want)
		})
	}
	a.stdout.await(a, "works")
	stopUnlocked(a)
	b.stdout.await(b, "works")
	a.signal(syscall.SIGCONT)
	a.stderr.await(a, "command killed; waiting to lead again")
}

func TestTheDeputyOfAKilledCampaignWaitsForItsHookOfLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.start(args("campaign", "n", "--id", "a", withPeers, listening, "--on-lost", pastPeerTimeout+"; echo ended >lost")...)
	a.site().awaitStatus("/leader/n", http.StatusOK) // its guard is ready
	b := w.start(args("campaign", "n", "--id", "b", withPeers, "--on-elected", `echo "the hook has $(cat lost)."`)...)
	w.awaitDeputy("b")
	a.signal(syscall.SIGKILL)
	b.stdout.await(b, ".")
	if got := b.stdout.String(); got != "the hook has ended.\n" {
		t.Errorf("the next leader says %q", got)
	}
}

func TestAQuietMemberWarnsOfAPeerThatDoesNotAnswer(t *testing.T) {
	t.Parallel()
	silent, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	testenv.Check(t, err)
	defer silent.Close()
	w, address := newWorld(t), silent.LocalAddr().String()
	w.lead("a", args("n", withPeers, "--peer-advertise", address, forever)...)
	b := w.start(args("run", "other", "-q", "--peer-listen", "127.0.0.1", "--peer-timeout", "1s", forever)...)
	b.stderr.await(b, address)
}

func TestAnAgentPromisesNoMoreThanThePeerTimeout(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		flags  []string
		fields string
	}{
		{flags: []string{"--peer-listen", "127.0.0.1", "--peer-timeout", "1m"}},
		{flags: []string{"--peer-listen", "127.0.0.1", "--peer-timeout", "2m"}, fields: `,"ttl_ms":60000`},
		{fields: `,"peer_listen":"127.0.0.1","peer_timeout_ms":60000`},
	} {
		client := newWorld(t).stdioAgent(c.flags...)
		client.say(`{"op":"lead","v":1,"election":"e"` + c.fields + `}`)
		client.await(`"ev":"elected"`)
		client.say(`{"op":"ask"}`)
		client.await(`"left_ms"`)
		left, _ := strconv.Atoi(regexp.MustCompile(`"left_ms":(\d+)`).FindStringSubmatch(client.heard.String())[1])
		if left <= 3000 || left >= 60_000 {
			t.Errorf("%v: a promise of %d ms", c, left)
		}
	}
}
