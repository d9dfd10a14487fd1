//go:build unix

package test

import (
	"bytes"
	"net/http"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func awaitServerPage(t *testing.T, url string, status int, text string) {
	t.Helper()
	testenv.Eventually(t, url+" with "+text, func() bool {
		res, _ := testenv.Request{Method: http.MethodGet, URL: url}.Do(t.Context()) // the status tells
		return res.Status == status && strings.Contains(res.Body, text)
	})
}

func TestAFullServerIsNotReady(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	s := newServing(t, "a")
	site := testenv.Addresses(t, 1)[0]
	s.start("a")
	st := s.w.openStore(s.w.store)
	for i := range 34 {
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("data/"+strconv.Itoa(i), make([]byte, 512<<10), store.NoLease)}})
		testenv.Check(t, err)
	}
	s.kill("a")
	s.begin("a", "--listen", site, "--quota", "16777216")
	awaitServerPage(t, "http://"+site+"/readyz", http.StatusServiceUnavailable, "full")
	s.awaitServers(cli.ExitTrouble, `(?s)\nThe database is full.*larger --quota`)
	s.kill("a")
	s.begin("a", "--quota", "99000000")
	awaitServerPage(t, "http://"+site+"/readyz", http.StatusOK, "")
	s.awaitServers(0, `leader +ok`)
}

func TestServersWithDifferentDataDoNotCountAsWorking(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	s := newServing(t, "a", "b", "c")
	site := testenv.Addresses(t, 1)[0]
	s.start("a", "b", "c")
	s.passes("nightly")
	s.awaitServers(0, "3 of 3")
	s.procs["c"].signal(syscall.SIGTERM)
	s.procs["c"].wait()
	file := s.w.path("data-c/member/snap/db")
	db, err := os.ReadFile(file)
	testenv.Check(t, err)
	testenv.Check(t, os.WriteFile(file, bytes.ReplaceAll(db, []byte("nightly"), []byte("monthly")), 0o600))
	s.begin("c", "--listen", site)
	s.awaitServers(cli.ExitTrouble, `(?s)\nThe servers have different data.*\nc: its data differ from those of a, b`)
	awaitServerPage(t, "http://"+site+"/metrics", http.StatusOK, `tenure_server_data_differ{peer="a",server="c"} 1`)
}
