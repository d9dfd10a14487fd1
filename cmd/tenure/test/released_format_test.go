//go:build unix

package test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// onlyFormat1 is the last release that cannot read format 2.
const onlyFormat1 = "27be66d"

var smallStores = []storeenv.Kind{storeenv.NATS, storeenv.Redis, storeenv.Consul, storeenv.Kube, storeenv.MySQL, storeenv.S3}

func isSmall(kind storeenv.Kind) bool { return slices.Contains(smallStores, kind) }

func withFormat(format, url string) string {
	place, query, _ := strings.Cut(url, "?")
	return strings.TrimSuffix(place+"?format="+format+"&"+query, "&")
}

// inFormat1 makes a new small store with format=1, as the upgrade steps say for a fleet with older members. It returns the plain URL.
func inFormat1(t *testing.T, url string) string {
	t.Helper()
	w := newWorldOver(t, t.TempDir(), withFormat("1", url))
	w.do("pause", "first", "--yes").expect(0)
	w.do("unpause", "first").expect(0)
	return url
}

// statusInFormat1 runs the status command of a release that reads only format 1. So no code of today judges the format.
// CI lacks that command, and leaves the choice of the format to the tests of store/regstore.
func (w *world) statusInFormat1() *proc {
	w.t.Helper()
	w.binary = releasedCommand(w.t, onlyFormat1)
	defer func() { w.binary = "" }()
	return w.do("status")
}

func (w *world) expectFormat1() {
	w.t.Helper()
	if testenv.FullBreadth() {
		w.statusInFormat1().expect(0)
	}
}

func (w *world) expectFormat2() {
	w.t.Helper()
	if testenv.FullBreadth() {
		w.statusInFormat1().expectSays("format 2", "upgrade")
	}
}

func TestANewSmallStoreHasFormat2(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	testenv.Slow(t)
	needOlderRelease(t)
	for _, kind := range smallStores {
		t.Run(string(kind), func(t *testing.T) {
			w := newWorldOver(t, t.TempDir(), storeenv.Shared(t, kind).URL)
			w.do("run", "n", "--", "true").expect(0)
			w.expectFormat2()

			old := newWorldOver(t, t.TempDir(), inFormat1(t, storeenv.Shared(t, kind).URL))
			old.do("run", "n", "--", "true").expect(0)
			old.expectFormat1()
		})
	}
}

// Each driver has warnings of its own, which must not hide this one.
func TestEverySmallStoreSuggestsFormat2(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for _, kind := range smallStores {
		t.Run(string(kind), func(t *testing.T) {
			testenv.Representative(t, kind == storeenv.NATS)
			st := newWorld(t).openStore(inFormat1(t, storeenv.Shared(t, kind).URL))
			for writes := 0; !strings.Contains(store.Warning(st), "format=2"); writes++ {
				_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("large", make([]byte, 60<<10), store.NoLease)}})
				if err != nil || writes == 200 {
					t.Fatalf("after %d writes: error %v, warning %q", writes, err, store.Warning(st))
				}
			}
		})
	}
}

func TestASmallStoreChangesItsFormatAfterTheLastOldMember(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	testenv.Slow(t)
	needOlderRelease(t)
	for _, kind := range smallStores {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			newUpgrade(newWorldOver(t, t.TempDir(), storeenv.Shared(t, kind).URL), releasedCommand(t, onlyFormat1)).changesFormat()
		})
	}
}

func (u *upgrade) changesFormat() {
	format2 := "--store=" + withFormat("2", u.store)
	job := func(release, name, script string, flags ...string) *proc {
		args := append([]string{"once", name, "--schedule", "@yearly", "--keep-output"}, flags...)
		return u.as(release).do(append(args, "--", "sh", "-c", script)...)
	}
	job("old", "backup", "true").expect(0)
	job("old", "backup", "true", "--now").expect(0)
	job("old", "report", "echo no room >&2; exit 37").expect(37)
	u.as("old").do("run", "paused", "--", "true").expect(0)
	u.as("old").do("pause", "paused", "--yes", "--reason", "a repair").expect(0)
	past := func() (text string) {
		for _, line := range []string{"jobs backup", "jobs report", "history backup", "history report", "history paused"} {
			text += u.as("new").do(strings.Fields(line + " --json")...).stdout.String()
		}
		return text
	}
	before := past()
	if !strings.Contains(before, "no room") {
		u.t.Fatalf("the past lacks the output of a job: %s", before)
	}

	old1 := u.joins("old1")
	u.works("old1")
	new1 := u.as("new").member("new1", "n", format2, "--", workerPath, "stamp", u.journal.path)
	job("new", "beside", "true", format2).expect(0)
	job("old", "beside", "echo again").expect(0).says("")
	u.transfers("old", "old1", "new1")
	u.transfers("old", "new1", "old1")
	u.stops(old1, "old1", "new1")

	job("new", "after", "true", format2).expect(0)
	new2 := u.joins("new2") // without the parameter
	u.stops(new1, "new1", "new2")
	u.stops(new2, "new2", "")
	for _, line := range []string{"status", "run n -- true"} {
		p := u.as("old").do(strings.Fields(line)...)
		if p.expectSays("upgrade"); p.wait() == 0 {
			u.t.Errorf("the old command %q has succeeded", line)
		}
	}
	u.as("new").tells("n", u.terms...)
	u.expectTurns()
	if after := past(); after != before {
		u.t.Errorf("the past was\n%s\nand is\n%s", before, after)
	}
	job("new", "backup", "echo again").expect(0).says("")
	status := u.do("status", "paused")
	status.printed(&status.stdout, "a repair")
}

// Release 27be66d put the bucket into the path, even if the host had it.
func TestBothReleasesElectOneLeaderWithTheBucketInTheHost(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	needOlderRelease(t)
	server, transport := s3test.New(t, "--virtual-domain", "objects.test"), &http.Transport{}
	proxy := httptest.NewServer(&httputil.ReverseProxy{ // instead of a name server
		Transport: transport, Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Host = server.Addr() },
	})
	t.Cleanup(func() { proxy.Close(); transport.CloseIdleConnections() })
	u := newUpgrade(newWorld(t), releasedCommand(t, mySQLAndS3))
	run := func(id, name string) *proc {
		return u.as(id).command("run", "n", "--id", id, "--store", "s3://app/"+name+"?endpoint=http://app.objects.test", "--", "sleep", "3600").
			setenv(s3test.Env()...).setenv("HTTP_PROXY="+proxy.URL, "NO_PROXY=", "no_proxy=").begin()
	}
	old := run("old", "kept")
	old.token()
	joined := run("new", "kept")
	joined.stderr.await(joined, "s3://app/app/kept")
	joined.stderr.await(joined, "waits to lead")
	old.signal(syscall.SIGTERM)
	if joined.token() <= old.token() {
		t.Errorf("token %d follows %d", joined.token(), old.token())
	}

	run("new", "fresh").token()
	late := run("old", "fresh")
	late.wait()
	late.expectSays("upgrade")
}
