package once

import (
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store"
)

func TestTheCauseOfAMissDoesNotDependOnTheNameOfTheJob(t *testing.T) {
	t.Parallel()
	p := progress{call: &call{job: "dump; upload"}, obstacle: errors.New("no room")}
	err := withJob(p.job, p.missedError(jobState{}, store.ErrUnavailable))
	if !errors.Is(err, ErrMissed) || !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("%v does not wrap both ErrMissed and its cause", err)
	}
	if got, want := givenUp(time.Time{}, err).cause, "no room; "+store.ErrUnavailable.Error(); got != want {
		t.Errorf("the cause is %q, want %q", got, want)
	}
}
