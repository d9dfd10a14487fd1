//go:build unix

package redisstore

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
)

func TestAReaderAmongManyMembersDoesNotAskForEachCommit(t *testing.T) {
	t.Parallel()
	const members, commits = 340, 200
	server := redistest.New(t, "--appendonly", "no")
	st, client := opened(t, "redis://"+server.Addr(), Options{Name: "n"}), clientOf(t, server)
	for range members {
		_, err := st.Grant(t.Context(), time.Hour)
		testenv.Check(t, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	var began time.Time
	for batch, err := range store.Follow(ctx, st, "mine", nil) {
		testenv.Check(t, err)
		if len(batch.Events) > 0 {
			break
		}
		if batch.Listed || !began.IsZero() { // the watch reports its revision once it runs
			continue
		}
		began = time.Now()
		testenv.Check(t, client.ConfigResetStat(ctx).Err())
		for range commits {
			mustCommit(t, st, putting("other", ""))
		}
		mustCommit(t, st, putting("mine", ""))
	}
	stats, err := client.Info(ctx, "commandstats").Result()
	testenv.Check(t, err)
	_, stats, _ = strings.Cut(stats, "cmdstat_xread:")
	var reads int
	_, err = fmt.Sscanf(stats, "calls=%d", &reads)
	testenv.Check(t, err)
	if most := 10 + int(time.Since(began)/(5*time.Millisecond)); reads > most { // a slow machine only raises the limit
		t.Errorf("%d reads for %d commits, want at most %d", reads, commits, most)
	}
}
