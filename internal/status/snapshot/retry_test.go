package snapshot_test

import (
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
)

func TestAdviceForALostRunCanBePasted(t *testing.T) {
	lost := &once.Record{At: time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC), State: once.Lost}
	j := once.Job{Name: "shop/daily mail", Last: lost, LastEnded: lost}
	got := snapshot.LostAdvice(j)
	for _, want := range []string{`tenure once 'shop/daily mail' --again 2026-01-02T03:00:00Z -- CMD`, "--retry lost", "--ttl"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q does not contain %q", got, want)
		}
	}
	j.RetryAt = lost.At.Add(time.Minute)
	if got := snapshot.LostAdvice(j); got != "" {
		t.Errorf("advice while a retry is pending: %q", got)
	}
}
