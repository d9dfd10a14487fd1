package recheck

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestAVerdictIsRenewedOnlyWhenItIsOldAndAskedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Settings
		defer s.Close()
		var checks int
		var failure error
		s.Start(Verdict{Warning: "first"}, func(context.Context) (Verdict, error) {
			checks++
			return Verdict{Warning: "later", Forgetful: true}, failure
		})
		after := func(d time.Duration, want string, wantChecks int) {
			t.Helper()
			time.Sleep(d) // virtual
			s.Warning()
			synctest.Wait()
			if got := s.Warning(); got != want || checks != wantChecks || s.Forgetful() != (want == "later") {
				t.Fatalf("%q after %d checks, want %q after %d", got, checks, want, wantChecks)
			}
		}
		after(Interval-1, "first", 0)
		failure = errors.New("away")
		after(time.Hour, "first", 1)
		failure = nil
		after(timeout, "later", 2)
		s.Expire()
		after(0, "later", 3)
		s.Close()
		after(Interval, "later", 3)
	})
}

func TestACheckThatHangsDelaysNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Settings
		began, ended := time.Now(), 0
		s.Start(Verdict{}, func(ctx context.Context) (Verdict, error) {
			<-ctx.Done()
			ended++
			return Verdict{}, ctx.Err()
		})
		for range 3 {
			s.Expire()
			s.Warning()
		}
		if s.Close(); ended != 1 || time.Since(began) != 0 {
			t.Errorf("%d checks have ended after %v", ended, time.Since(began))
		}
	})
}
