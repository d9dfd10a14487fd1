package testenv

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// AttemptsEnv lowers the number of attempts that Retry makes. A repeat can hide a race, so the
// nightly run sets it to 1.
const AttemptsEnv = "TENURE_ATTEMPTS"

const maxAttempts = 3

// Reporter is the part of testing.TB that Retry needs. The suites do not import package testing.
type Reporter interface {
	Failed() bool
	Helper()
	Logf(format string, args ...any)
}

// Scale is the factor for the times of an attempt: 1, 2 or 4.
type Scale int

// Of converts a time of the first attempt into that of this attempt.
func (s Scale) Of(first time.Duration) time.Duration { return first * time.Duration(s) }

// Latef is fmt.Errorf for a missed time limit, which a busy machine can cause. The first line gives
// the reason, and further lines give details.
func Latef(format string, args ...any) error { return lateError{fmt.Errorf(format, args...)} }

type lateError struct{ error }

func (e lateError) Unwrap() error { return e.error }

// Retry calls attempt up to three times, with doubled times, and returns its last error. It repeats
// only after an error of [Latef], and only if the test has not failed: no load excuses a broken
// rule. It logs each repeat with the mark "REPEATED", by which the summary of a run finds it.
//
// An attempt must judge safety on every way out, so defer those checks, and let them fail the test.
// The cleanups of a test run only at its end, so a late attempt must stop anything that would
// disturb the next one.
func Retry(tb Reporter, attempt func(Scale) error) error {
	tb.Helper()
	allowed, err := allowedAttempts()
	if err != nil {
		return err
	}
	for n, scale := 1, Scale(1); ; n, scale = n+1, 2*scale {
		err := attempt(scale)
		if !isLate(err) || tb.Failed() {
			return err
		}
		// The report wraps no error, so an outer Retry does not multiply the attempts.
		report := fmt.Sprintf("attempt %d of %d was late: %s", n, allowed, strings.TrimSpace(err.Error()))
		if n == allowed {
			return errors.New(report)
		}
		tb.Logf("REPEATED: %s", report)
	}
}

// isLate does not look into joined errors, because one of them may be a broken rule.
func isLate(err error) bool {
	for ; err != nil; err = errors.Unwrap(err) {
		if _, ok := err.(lateError); ok { //nolint:errorlint // errors.As would look into joined errors
			return true
		}
	}
	return false
}

func allowedAttempts() (int, error) {
	text := os.Getenv(AttemptsEnv)
	if text == "" {
		return maxAttempts, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > maxAttempts {
		return 0, fmt.Errorf("invalid %s %q: want a number from 1 to %d", AttemptsEnv, text, maxAttempts)
	}
	return n, nil
}
