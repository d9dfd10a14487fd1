//go:build unix

package pgstore

import "testing"

func TestAStoreIsForgetfulIfItWronglyExpectsASynchronousStandby(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	for _, synchronous := range []bool{false, true} {
		if got := open(t, url, Options{Synchronous: synchronous}).Capabilities().Forgetful; got != synchronous {
			t.Errorf("Synchronous %v: Forgetful is %v", synchronous, got)
		}
	}
}
