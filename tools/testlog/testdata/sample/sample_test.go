package sample

import (
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestPasses(t *testing.T) { t.Log("chatter") }

func TestFails(t *testing.T) {
	t.Run("part", func(t *testing.T) { t.Error("a wrong answer") })
}

func TestSlow(t *testing.T) { testenv.Slow(t) }

func TestLacksAServer(t *testing.T) {
	testenv.Slow(t)
	t.Setenv(testenv.RequireEnv, "")
	testenv.Missing(t, "etcd", "build it")
}

func TestLeavesOutAPart(t *testing.T) { testenv.SkipPart(t, "partitions", "no root") }

func TestMissesALimitOnce(t *testing.T) {
	testenv.Slow(t)
	testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
		if scale == 1 {
			return testenv.Latef("no leader in time")
		}
		return nil
	}))
}
