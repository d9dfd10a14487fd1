package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
)

// waitingServer is a server whose Start may not have returned.
type waitingServer struct {
	log    *testenv.Output
	cancel context.CancelFunc
	done   chan struct{}
	server *embedded.Server
	err    error
}

func startWaiting(t *testing.T, conf embedded.Config) *waitingServer {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	w := &waitingServer{log: logOf(t, &conf), cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(w.done)
		w.server, w.err = embedded.Start(ctx, conf)
	}()
	t.Cleanup(func() {
		if <-w.done; w.server != nil {
			stop(t, w.server)
		}
	})
	return w
}

func (w *waitingServer) expect(t *testing.T, want error, says string) {
	t.Helper()
	if <-w.done; !errors.Is(w.err, want) || w.err != nil && !strings.Contains(w.err.Error(), says) {
		t.Fatalf("got %v, want %v with %q", w.err, want, says)
	}
}

// powerFailure leaves c outdated and b without data. It returns the last token.
func powerFailure(t *testing.T, confs []embedded.Config) tenure.Token {
	t.Helper()
	servers := startAll(t, confs)
	lead(t, servers[2])
	stop(t, servers[2])
	token := lead(t, servers[0])
	stop(t, servers[0])
	stop(t, servers[1])
	testenv.Check(t, os.RemoveAll(confs[1].Dir))
	return token
}

// rebuild starts a, and follows the remedy for b.
func rebuild(t *testing.T, confs []embedded.Config, c *waitingServer, last tenure.Token) {
	t.Helper()
	start(t, confs[0])
	c.expect(t, nil, "")
	confs[1].Replaces = "b"
	if token := lead(t, start(t, confs[1])); token <= last {
		t.Errorf("token %d after %d", token, last)
	}
}

func TestAnEmptyServerGivesAnOutdatedOneNoMajority(t *testing.T) {
	t.Parallel()
	confs := trio(t)
	last := powerFailure(t, confs)
	b := startWaiting(t, confs[1])
	awaitLine(t, b.log, "not serving yet")
	c := startWaiting(t, confs[2])
	b.expect(t, embedded.ErrOtherCluster, "--replaces b")
	rebuild(t, confs, c, last)
}

// Such a server has launched etcd without data, as a plain etcd server does.
func TestAServerThatWasRestoredAgainGivesNoMajority(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	single := config(t, "a")
	start(t, single)
	file, _ := backUp(t, single)
	confs := restored(t, file, trio(t)...)
	last := powerFailure(t, confs)
	testenv.Check(t, embedded.Restore(t.Context(), confs[1], file))
	b := startWaiting(t, confs[1])
	awaitLine(t, b.log, "not serving yet")
	c := startWaiting(t, confs[2])
	awaitLine(t, c.log, "--replaces b")
	b.cancel()
	b.expect(t, context.Canceled, "")
	awaitLine(t, c.log, "for a (")
	refused(t, confs[1], embedded.ErrOtherCluster, "--replaces b")
	testenv.Check(t, os.RemoveAll(filepath.Join(confs[1].Dir, "member")))
	rebuild(t, confs, c, last)
}

// A supervisor restarts refused servers, and the operator stops the last one for its backup.
func TestRefusedServersBeginNoNewCluster(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	confs := trio(t)
	servers := startAll(t, confs)
	lead(t, servers[0])
	for i, conf := range confs[1:] {
		stop(t, servers[1+i])
		testenv.Check(t, os.RemoveAll(conf.Dir))
		refused(t, conf, embedded.ErrOtherCluster, "--replaces")
	}
	stop(t, servers[0])
	for _, conf := range confs[1:] {
		marker := filepath.Join(conf.Dir, "tenure.json")
		refused(t, conf, embedded.ErrOtherCluster, marker)
		testenv.Check(t, os.Remove(marker))
	}
	lead(t, startAll(t, confs[1:])[0])
}

// Server c cannot tell a first start of b from a start after the loss of its data.
func TestALateFirstStartNeedsAMajorityOfTheOthers(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	confs := trio(t)
	stop(t, startAll(t, []embedded.Config{confs[0], confs[2]})[0])
	b := startWaiting(t, confs[1])
	awaitLine(t, b.log, "majority of the other servers")
	start(t, confs[0])
	b.expect(t, nil, "")
}

func TestADamagedOrRemovedServerReturnsByItsRemedy(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	confs := trio(t)
	c, data := startAll(t, confs)[2], filepath.Join(confs[2].Dir, "member")
	for _, want := range []error{embedded.ErrDamaged, embedded.ErrRemoved} {
		last := lead(t, c)
		stop(t, c)
		if errors.Is(want, embedded.ErrDamaged) {
			testenv.Check(t, os.WriteFile(filepath.Join(data, "snap", "db"), make([]byte, 1<<16), 0o600))
		} else {
			testenv.Check(t, embedded.Remove(t.Context(), clientOf(t, confs[:2]...), "c"))
			awaitServers(t, clientOf(t, confs[:2]...), "a b")
		}
		refused(t, confs[2], want, "--replaces")
		testenv.Check(t, os.Rename(data, fmt.Sprint(data, last)))
		confs[2].Replaces = "c"
		c = start(t, confs[2])
		if token := lead(t, c); token <= last {
			t.Errorf("token %d after %d", token, last)
		}
	}
}

func TestAServerRefusesIncompleteData(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	conf := config(t, "a")
	s := start(t, conf)
	last := lead(t, s)
	stop(t, s)
	testenv.Check(t, os.RemoveAll(filepath.Join(conf.Dir, "member", "wal")))
	refused(t, conf, embedded.ErrDamaged, "backup --data DIR FILE")
	file := filepath.Join(t.TempDir(), "backup")
	testenv.Check(t, embedded.BackupDir(t.Context(), conf.Dir, file))
	conf = restored(t, file, conf)[0]
	s = start(t, conf)
	if token := lead(t, s); token <= last {
		t.Errorf("token %d after %d", token, last)
	}
	stop(t, s)
	testenv.Check(t, os.Truncate(filepath.Join(conf.Dir, "member", "snap", "db"), 3*int64(os.Getpagesize())))
	refused(t, conf, embedded.ErrDamaged, "truncated")
}

func TestAClusterThatHasBegunAnewReplacesNoBackup(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	conf := config(t, "a")
	s := start(t, conf)
	file, _ := backUp(t, conf)
	stop(t, s)
	testenv.Check(t, os.RemoveAll(conf.Dir))
	lead(t, start(t, conf))
	if _, err := embedded.Backup(t.Context(), clientOf(t, conf), file, nil); !errors.Is(err, embedded.ErrInUse) {
		t.Errorf("got %v", err)
	}
}

func TestTwoServersJoinAtOnce(t *testing.T) {
	t.Parallel()
	confs := trio(t)
	for i, conf := range confs {
		confs[i].Peers, confs[i].Peer = nil, conf.Peers[conf.Name]
	}
	start(t, confs[0])
	confs[1].Join, confs[2].Join = []string{confs[0].Client}, []string{confs[0].Client}
	startAll(t, confs[1:])
	awaitServers(t, clientOf(t, confs...), "a b c")
}
