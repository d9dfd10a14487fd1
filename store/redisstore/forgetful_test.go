//go:build unix

package redisstore

import (
	"fmt"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
)

func TestAStoreIsForgetfulIfAFailoverGoesUnnoticed(t *testing.T) {
	t.Parallel()
	check := func(name, url string, replicas int, want bool) {
		t.Helper()
		for _, opts := range []Options{{Name: "app", Replicas: replicas}, {Key: "old", Replicas: replicas}} {
			if got := opened(t, url, opts).Capabilities().Forgetful; got != want {
				t.Errorf("%s, %+v: Forgetful is %v", name, opts, got)
			}
		}
	}
	master := redistest.New(t, "--repl-diskless-sync-delay", "0")
	url := "redis://" + master.Addr()
	check("one server", url, 0, false)
	check("sentinels without a majority", "redis://"+watchedBy(t, master).Addr()+"/?master_name=main", 0, true)
	check("without INFO", "redis://"+redistest.New(t, "--rename-command", "INFO", "").Addr(), 0, true)
	testenv.Own(t, master.Replicate)
	testenv.Eventually(t, "the replica is online", func() bool {
		return strings.Contains(fmt.Sprint(do(t, master, "INFO replication")), "state=online")
	})
	check("a replica that confirms nothing", url, 0, true)
	check("a replica that confirms each write", url, 1, false)
}
