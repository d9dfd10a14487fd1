package testenv

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestRetryRepeatsOnlyAMissedLimit(t *testing.T) {
	late, broken := Latef("no leader"), errors.New("two leaders")
	for name, c := range map[string]struct {
		allowed string
		results []error // of all attempts that Retry must make
		want    string
	}{
		"in time":           {"", []error{nil}, "<nil>"},
		"late twice":        {"", []error{late, late, nil}, "<nil>"},
		"always late":       {"", []error{late, late, late}, "attempt 3 of 3 was late: no leader"},
		"late and wrapped":  {"", []error{fmt.Errorf("step 1: %w", late), nil}, "<nil>"},
		"broken":            {"", []error{broken}, "two leaders"},
		"late, then broken": {"", []error{late, broken}, "two leaders"},
		"late and broken":   {"", []error{errors.Join(late, broken)}, "no leader\ntwo leaders"},
		"one attempt":       {"1", []error{late}, "attempt 1 of 1 was late: no leader"},
		"two attempts":      {"2", []error{late, late}, "attempt 2 of 2 was late: no leader"},
		"three attempts":    {"3", []error{late, late, nil}, "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(AttemptsEnv, c.allowed)
			f := new(fake)
			var times []time.Duration
			err := Retry(f, func(scale Scale) error {
				if times = append(times, scale.Of(time.Second)); len(times) > len(c.results) {
					t.Fatalf("more than %d attempts", len(c.results))
				}
				return c.results[len(times)-1]
			})
			if fmt.Sprint(err) != c.want {
				t.Errorf("got %v, want %s", err, c.want)
			}
			if want := []time.Duration{time.Second, 2 * time.Second, 4 * time.Second}[:len(c.results)]; !slices.Equal(times, want) {
				t.Errorf("the attempts had %v, want %v", times, want)
			}
			if len(f.logged) != len(times)-1 {
				t.Errorf("%d reports of %d attempts", len(f.logged), len(times))
			}
		})
	}
}

func TestRetryReportsTheReasonOnTheLineOfTheMark(t *testing.T) {
	t.Setenv(AttemptsEnv, "2")
	f := new(fake)
	_ = Retry(f, func(Scale) error { return Latef("\nno leader\ndetails\n") })
	if want := []string{"REPEATED: attempt 1 of 2 was late: no leader\ndetails"}; !slices.Equal(f.logged, want) {
		t.Errorf("got %q, want %q", f.logged, want)
	}
}

func TestRetryDoesNotRepeatATestThatHasFailed(t *testing.T) {
	t.Setenv(AttemptsEnv, "")
	f, attempts := new(fake), 0
	err := Retry(f, func(Scale) error {
		attempts++
		f.failed = "two leaders"
		return Latef("no leader")
	})
	if err == nil || attempts != 1 {
		t.Errorf("got %v after %d attempts", err, attempts)
	}
}

func TestRetryWithinRetryAddsNoAttempts(t *testing.T) {
	t.Setenv(AttemptsEnv, "")
	f, attempts := new(fake), 0
	err := Retry(f, func(Scale) error {
		return Retry(f, func(Scale) error {
			attempts++
			return Latef("no leader")
		})
	})
	if err == nil || attempts != maxAttempts {
		t.Errorf("got %v after %d attempts", err, attempts)
	}
}

func TestRetryRefusesAnInvalidNumberOfAttempts(t *testing.T) {
	for _, text := range []string{"0", "-1", "4", "1.5", "many"} {
		t.Setenv(AttemptsEnv, text)
		err := Retry(new(fake), func(Scale) error { return nil })
		if want := fmt.Sprintf("invalid TENURE_ATTEMPTS %q: want a number from 1 to 3", text); fmt.Sprint(err) != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
