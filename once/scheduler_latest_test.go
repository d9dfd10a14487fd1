package once

import (
	"testing"
	"time"
)

// A replica that forgot the wrong run would vouch for a store that has lost it, and the job would run again.
func TestReplicaKeepsTheLatestTryOfATime(t *testing.T) {
	t.Parallel()
	at := time.Now().Add(-time.Hour)
	r := &replica{Scheduler: &Scheduler{opts: SchedulerOptions{Clock: time.Now}}}
	r.latest.byJob = map[string]Record{}
	r.remember("job", Record{At: at, Token: 7, State: Running})
	r.remember("job", Record{At: at, Token: 5, State: Failed})
	r.forget("job", 5)
	if got := r.latest.all()["job"]; got.Token != 7 {
		t.Errorf("the replica remembers %+v, want the try with token 7", got)
	}
	r.forget("job", 7)
	if got := r.latest.all(); len(got) != 0 {
		t.Errorf("the replica remembers %+v, which was undone", got)
	}
}
