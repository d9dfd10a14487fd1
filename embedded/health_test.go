package embedded_test

import (
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
)

// clientOf returns a client of servers without TLS.
func clientOf(t *testing.T, confs ...embedded.Config) *clientv3.Client {
	t.Helper()
	conf := clientv3.Config{Logger: zap.NewNop()}
	for _, c := range confs {
		conf.Endpoints = append(conf.Endpoints, "http://"+c.Client)
	}
	client, err := clientv3.New(conf)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, client)
	return client
}

func logOf(t *testing.T, conf *embedded.Config) *testenv.Output {
	var log testenv.Output
	conf.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(&log, t.Output()), nil))
	return &log
}

func awaitLine(t *testing.T, log *testenv.Output, text string) {
	t.Helper()
	testenv.Eventually(t, "the line "+text, func() bool { return strings.Contains(log.String(), text) })
}

// awaitServers waits until the list of servers reads as want: each name, with "-" if it is down and "!" if it has no majority.
func awaitServers(t *testing.T, client *clientv3.Client, want string) (all []embedded.Health) {
	t.Helper()
	testenv.Eventually(t, "the servers "+want, func() bool {
		all, _ = embedded.Servers(t.Context(), client)
		var got []string
		for _, h := range all {
			got = append(got, h.Name+map[[2]bool]string{{false, false}: "-", {true, false}: "!"}[[2]bool{h.Answers, h.Majority}])
		}
		return strings.Join(got, " ") == want
	})
	return all
}

func hasTrouble(h embedded.Health, text string) bool {
	return slices.ContainsFunc(h.Troubles, func(trouble string) bool { return strings.Contains(trouble, text) })
}

func TestAServerTellsOfEachLossAndItsEnd(t *testing.T) {
	t.Parallel()
	confs := trio(t)
	log := logOf(t, &confs[0])
	servers := startAll(t, confs)
	client := clientOf(t, confs[0]) // it learns of the others
	awaitServers(t, client, "a b c")

	stop(t, servers[2])
	awaitLine(t, log, "server c does not answer")
	if all := awaitServers(t, client, "a b c-"); !hasTrouble(all[2], "--replaces c") || !slices.Contains(all[0].Unreachable, "c") || all[0].Size == 0 {
		t.Errorf("%+v", all)
	}
	stop(t, servers[1])
	awaitLine(t, log, "there is no majority without b, c")
	if all := awaitServers(t, client, "a! b- c-"); !hasTrouble(all[0], "restore") || all[0].Leader {
		t.Errorf("%+v", all)
	}
	startAll(t, confs[1:])
	for _, end := range []string{"server b answers again", "server c answers again", "there is a majority again"} {
		awaitLine(t, log, end)
	}
	if n := strings.Count(log.String(), "server c does not answer: dial"); n != 1 {
		t.Errorf("%d lines tell of the loss of c", n)
	}
}

func TestAServerTellsOfAnExpiredCertificate(t *testing.T) {
	t.Parallel()
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	conf := config(t, "a")
	conf.ClientTLS = embedded.TLS{Cert: filepath.Join(t.TempDir(), "pair"), CA: certs.CA}
	conf.ClientTLS.Key = conf.ClientTLS.Cert
	install := func(files ...string) {
		var text []byte
		for _, file := range files {
			part, err := os.ReadFile(file)
			testenv.Check(t, err)
			text = append(text, part...)
		}
		testenv.Check(t, errors.Join(os.WriteFile(conf.ClientTLS.Cert+".new", text, 0o600), os.Rename(conf.ClientTLS.Cert+".new", conf.ClientTLS.Cert)))
	}
	install(certs.Server, certs.ServerKey)
	log := logOf(t, &conf)
	s := start(t, conf)
	lead(t, s) // until it serves a client, etcd may be reading the certificate and the key, and stops if they don't match
	before := s.Health(t.Context())

	install(certs.Expired, certs.ExpiredKey)
	awaitLine(t, log, "expired at")
	if h := s.Health(t.Context()); h.Expires.IsZero() || !h.Expires.Before(before.Expires) || hasTrouble(before, "certificate") {
		t.Errorf("before: %+v; after: %+v", before, h)
	}
	install(certs.Server, certs.ServerKey)
	awaitLine(t, log, "the certificates can be used again")
}

func TestAServerTellsOfACrowdedDatabase(t *testing.T) {
	t.Parallel()
	conf := config(t, "a")
	conf.Quota = 16 << 20
	log := logOf(t, &conf)
	start(t, conf)
	client := clientOf(t, conf)
	key := 0
	testenv.Eventually(t, "the warning", func() bool {
		// A refusal does not end the writes: it may count free pages, and the server then makes room.
		_, _ = client.Put(t.Context(), strconv.Itoa(key), strings.Repeat("x", 256<<10))
		key++
		return strings.Contains(log.String(), "of its 16777216 bytes")
	})
}

// The disk of a server has died, and its host returns with the same configuration.
func TestARebuiltServerTakesItsOwnPlace(t *testing.T) {
	t.Parallel()
	confs := trio(t)
	servers := startAll(t, confs)
	token := lead(t, servers[0])
	c := servers[2]
	for range 2 { // the second time, its ID is no longer that of the first start
		rebuilt := confs[2]
		rebuilt.Dir, rebuilt.Replaces = filepath.Join(memoryDir(t), "new"), "c"
		refused(t, rebuilt, embedded.ErrInUse, `server "c" is still running`)
		stop(t, c)
		unaware := rebuilt
		unaware.Replaces = ""
		refused(t, unaware, embedded.ErrOtherCluster, "--replaces c")
		c = start(t, rebuilt)
	}
	stop(t, servers[0])
	if next := lead(t, c); next <= token {
		t.Errorf("token %d after %d", next, token)
	}
}

func TestNoRemovalCostsTheMajority(t *testing.T) {
	t.Parallel()
	confs := trio(t)
	servers := startAll(t, confs)
	client := clientOf(t, confs...)
	refusesRemoval := func(name string, want error, says string) {
		t.Helper()
		if err := embedded.Remove(t.Context(), client, name); !errors.Is(err, want) || !strings.Contains(err.Error(), says) {
			t.Fatalf("remove %s: got %v, want %q", name, err, says)
		}
	}
	stop(t, servers[2])
	awaitServers(t, client, "a b c-")
	refusesRemoval("x", embedded.ErrNoServer, "the servers are a, b, c")
	refusesRemoval("b", embedded.ErrMajority, "first start, replace or remove c")
	replacing := joining(t, "d", confs[:2])
	replacing.Replaces = "b"
	refused(t, replacing, embedded.ErrMajority, "first start, replace or remove c")

	testenv.Check(t, embedded.Remove(t.Context(), client, "c"))
	awaitServers(t, client, "a b")
	testenv.Check(t, embedded.Remove(t.Context(), client, "b"))
	<-servers[1].Done()
	if err := servers[1].Err(); !errors.Is(err, embedded.ErrRemoved) {
		t.Errorf("the removed server has ended with %v", err)
	}
	awaitServers(t, client, "a")
	refusesRemoval("a", embedded.ErrMajority, "the only server")
	lead(t, servers[0])
}
