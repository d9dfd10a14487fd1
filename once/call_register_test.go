package once_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

// Each step is "TIME HOST SCHEDULE", with the time counted from midnight. It starts the host's replica, or changes its schedule. Without a
// schedule it stops the replica. A host named "once" calls Do instead. Missed times are given in hours since that midnight.
func TestMissedTimesAndChangesOfSchedule(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	const one, three, four, late, hourly = " 0 1 * * *", " 0 3 * * *", " 0 4 * * *", " 0 22 * * *", " 0 * * * *"
	for _, c := range []struct {
		name   string
		steps  []string
		end    string
		missed []int
		reason string
		late   bool
	}{
		{"outage", []string{"2h a" + three, "2h30m a", "10h b" + four}, "10h10m", []int{3}, "no replica was running", true},
		{"next run ends the lateness", []string{"2h a" + three, "2h30m a", "10h b" + late}, "22h10m", []int{3}, "", false},
		{"next time is far away", []string{"2h a" + three, "2h30m a", "10h b 0 0 L * *"}, "10h10m", []int{3}, "", true},
		{"time is in both schedules", []string{"2h a" + three, "2h30m a", "10h b 0 3,22 * * *"}, "10h10m", []int{3}, "", true},
		{"outage and two changes", []string{"2h a" + three, "2h30m a", "10h b" + four, "10h1s b" + three}, "10h10m", []int{3}, "", true},
		{"return just after the time", []string{"2h a" + three, "2h30m a", "3h20s b" + one}, "3h10m", []int{3}, "", true},
		{"return just after the time, which moves", []string{"2h a" + three, "2h30m a", "3h20s b" + four}, "4h10m", nil, "", false},
		{"rollback after the old time", []string{"2h a" + three, "2h30m a" + late, "10h a" + three}, "10h10m", []int{3}, "schedule was changed", true},
		{"two changes and a rollback", []string{"2h a" + three, "2h10m a" + late, "2h20m a" + one, "10h a" + three}, "10h10m", []int{3}, "", true},
		{"outage and a rollback", []string{"2h a" + late, "2h10m a" + hourly, "3h30m a", "5h30m b" + late}, "6h", []int{4, 5}, "", true},
		{"rollback before the old time", []string{"2h a" + three, "2h10m a" + late, "2h20m a" + three}, "3h10m", nil, "", false},
		{"rollback after a run", []string{"2h a" + three, "2h30m a" + four, "10h a" + three}, "10h10m", nil, "", false},
		{"change without an outage", []string{"2h a" + three, "2h30m a" + four}, "4h10m", nil, "", false},
		{"side by side", []string{"2h a" + three, "2h10m b" + four, "3h30m b", "10h a" + late}, "10h10m", nil, "", false},
		{"side by side with restarts", []string{"2h a" + three, "2h10m b" + four, "3h30m b", "3h40m c" + four, "5h a", "6h d" + three}, "7h", nil, "", false},
		{"canary leaves", []string{"2h a" + late, "2h10m b" + hourly, "3h30m b"}, "22h10m", nil, "", false},
		{"canary leaves, and another replica joins", []string{"2h a" + late, "2h10m b" + hourly, "3h30m b", "6h c" + late}, "7h", nil, "", false},
		{"canary leaves, and the replica restarts", []string{"2h a" + late, "2h10m b" + three, "2h20m b", "5h a", "5h1m c" + late}, "6h", nil, "", false},
		{"canary runs and leaves, and the replica restarts", []string{"2h a" + late, "2h10m b" + hourly, "3h30m b", "5h30m a", "5h31m c" + late}, "6h", nil, "", false},
		{"manual trial, and the replica restarts", []string{"2h a" + late, "2h10m once" + hourly, "5h30m a", "5h31m c" + late}, "6h", nil, "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				midnight := time.Now().Truncate(24 * time.Hour)
				hours := func(times []time.Time) (hours []int) {
					for _, at := range times {
						hours = append(hours, int(at.Sub(midnight).Hours()))
					}
					return hours
				}
				var reported []time.Time
				var reasons string
				task := once.Task{Name: "job", Work: nothing, Missed: func(_ context.Context, m once.Missed) {
					f.mu.Lock()
					defer f.mu.Unlock()
					reported, reasons = append(reported, m.Times...), reasons+m.Reason
				}}
				replicas := map[string]*scheduler{}
				for _, step := range c.steps {
					parts := strings.SplitN(step, " ", 3)
					until(t, parts[0])
					host := parts[1]
					if len(parts) == 2 {
						replicas[host].stop()
						continue
					}
					var err error
					task.Schedule, err = once.Parse(parts[2], time.UTC)
					noError(t, err)
					if host == "once" {
						_, err = once.Do(t.Context(), f.st, "job", task.Schedule, nothing, once.Options{Warn: func(error) {}})
						noError(t, err)
						continue
					}
					if replicas[host] == nil {
						replicas[host] = f.start(host, false)
					}
					noError(t, replicas[host].Set([]once.Task{task}))
				}
				until(t, c.end)
				j, err := once.ReadJob(t.Context(), f.st, "job")
				noError(t, err)
				f.mu.Lock()
				defer f.mu.Unlock()
				if !slices.Equal(hours(j.Missed), c.missed) || !slices.Equal(hours(reported), c.missed) || j.Late != c.late || !strings.Contains(reasons, c.reason) {
					t.Errorf("missed %v, reported %v (%q), late %v; want %v (%q), late %v", hours(j.Missed), hours(reported), reasons, j.Late, c.missed, c.reason, c.late)
				}
			})
		})
	}
}

// The old replica waits for a long run, and then runs the time that the new replica has already carried over.
func TestTimeThatTheOldReplicaStillRunsIsNotMissed(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		start := func(host, line string) *scheduler {
			s := f.start(host, false)
			schedule, err := once.Parse(line, time.UTC)
			noError(t, errors.Join(err, s.Set([]once.Task{{
				Name: "job", Schedule: schedule,
				Missed: func(_ context.Context, m once.Missed) { t.Errorf("reported: %s", m.Reason) },
				Work: func(_ context.Context, r once.Run) error {
					if r.At.Hour() == 1 {
						pass(70 * time.Minute)
					}
					return nil
				},
			}})))
			return s
		}
		old := start("old", "0 * * * *")
		until(t, "2h5m")
		start("new", "* 3 * * *")
		until(t, "2h30m")
		old.stop()
		for _, clock := range []string{"2h40m", "4h10m"} { // before and after the record of 2:00 is deleted
			until(t, clock)
			if j, err := once.ReadJob(t.Context(), f.st, "job"); err != nil || len(j.Missed) > 0 || !j.LastMissed.IsZero() || j.Late {
				t.Errorf("at %s: missed %v, last %v, late %v, %v", clock, j.Missed, j.LastMissed, j.Late, err)
			}
		}
	})
}
