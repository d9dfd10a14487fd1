//go:build unix

package test

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// TestInvoicesGuide runs the commands of docs/guide/invoices.md unchanged. It cannot wait a month, so it first records a run for
// February 2025 with a clock that is set back. The page's replica then finds every later month outstanding, as after a long outage.
func TestInvoicesGuide(t *testing.T) {
	t.Parallel()
	blocks := testenv.Recipes(t, "docs/guide/invoices.md", "(?ms)^```sh\n(.*?)^```$")
	if len(blocks) != 5 {
		t.Fatalf("the page has %d blocks of commands, want 5", len(blocks))
	}
	start, check, repeat, skip, backfill := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4]
	const job = "billing/invoices"
	february := time.Date(2025, time.February, 1, 0, 0, 0, 0, time.UTC)
	march, april := february.AddDate(0, 1, 0), february.AddDate(0, 2, 0)

	for name, c := range map[string]struct {
		unblock string
		first   time.Time // the first time that is billed afterward
	}{"repeat": {repeat, march}, "skip": {skip, april}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			monthly, err := once.Parse("0 0 1 * *", time.UTC)
			testenv.Check(t, err)
			w.look(func(st store.Store) error {
				_, err := once.Do(t.Context(), st, job, monthly, func(context.Context, once.Run) error { return nil },
					once.Options{InOrder: once.DefaultBacklog, Member: tenure.Options{TTL: time.Hour}, Clock: func() time.Time { return february }})
				return err
			})
			testenv.Check(t, w.program("invoice", []byte("#!/bin/sh\ntest -e fixed && echo \"$*\" >>billed\n")))
			testenv.Check(t, w.program("alert", []byte("#!/bin/sh\necho \"alert: $1\"\n")))

			replica := w.bash(strings.Replace(start, "tenure cron", "exec tenure cron", 1))
			replica.stdout.await(replica, "alert: ")
			replica.stdout.await(replica, "--skip")
			report := w.bash(check).expect(cli.ExitTrouble)
			for _, text := range []string{replica.stdout.String(), report.stdout.String()} {
				for _, want := range []string{"--again 2025-03-01", "--skip 2025-03-01"} {
					if !strings.Contains(text, want) {
						t.Errorf("%q is missing from\n%s", want, text)
					}
				}
			}

			testenv.Eventually(t, "the end of the failed run's term", func() bool { return !slices.Contains(w.keys(), keyspace.SeatKey(job)) })
			w.write("fixed", "")
			now := time.Now()
			w.bash(c.unblock).expect(0)
			w.awaitJob(job, "no outstanding time", func(j once.Job) bool { return j.Owed == 0 })
			w.bash(backfill).expect(0)
			w.bash(check).expect(0)
			replica.signal(syscall.SIGTERM)
			replica.expect(0)

			period := func(to time.Time) string {
				return "--from " + to.AddDate(0, -1, 0).Format(time.RFC3339) + " --to " + to.Format(time.RFC3339)
			}
			var want []string
			at := c.first
			for ; at.Before(now); at = at.AddDate(0, 1, 0) {
				want = append(want, period(at))
			}
			want = append(want, period(february.AddDate(0, -2, 0)), period(february.AddDate(0, -1, 0)))
			got := strings.Split(strings.TrimSpace(w.read("billed")), "\n")
			got = slices.DeleteFunc(got, func(line string) bool { return line == period(at) }) // a month may begin during the test
			if !slices.Equal(got, want) {
				t.Errorf("billed\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}
