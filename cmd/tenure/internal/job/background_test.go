//go:build unix

package job

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/election/jobapi"
)

func TestTheOldestBackgroundProcessesOfAJobMakeRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		life, end := context.WithCancel(t.Context())
		b, stopped := NewBackground(life, nil, nil), make(chan int, 2*maxBackground)
		adopt := func(job string, run int) bool {
			_, full := b.adopt(job, 0, func(ctx context.Context) jobapi.End {
				if <-ctx.Done(); errors.Is(context.Cause(ctx), errTooMany) {
					stopped <- run
				}
				return jobapi.End{}
			})
			return full
		}
		b.adopt("a", 0, func(context.Context) jobapi.End { return jobapi.End{} }) // an ended one does not count
		synctest.Wait()
		for run := range maxBackground {
			if adopt("a", run) {
				t.Fatalf("run %d has no room", run)
			}
		}
		if adopt("b", -1) || !adopt("a", maxBackground) {
			t.Error("the limit is not for each job")
		}
		end()
		if b.Wait(); len(stopped) != 1 || <-stopped != 0 || len(b.jobs) != 0 {
			t.Errorf("want only the oldest run stopped, and no job left; %d are left", len(b.jobs))
		}
	})
}

func TestTheGraceCountsFromTheStopAndEndsInAHurry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		life, end := context.WithCancel(t.Context())
		hurry, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		b, began := NewBackground(life, hurry.Done(), nil), time.Now()
		end()
		for _, grace := range []time.Duration{time.Second, 3 * time.Second, time.Hour} {
			b.adopt("a", grace, func(ctx context.Context) jobapi.End { <-ctx.Done(); return jobapi.End{} })
			b.Wait()
			if got, want := time.Since(began), min(grace, time.Minute); got != want {
				t.Errorf("a grace of %v has ended %v after the stop, want %v", grace, got, want)
			}
		}
	})
}
