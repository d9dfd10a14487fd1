package seeds

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

const childEnv = "TENURE_SEEDS_CHILD"

// The test runs itself as a simulation with three schedules by default, whose seed 9 fails.
func TestFlagsChooseTheSeeds(t *testing.T) {
	if os.Getenv(childEnv) != "" {
		Each(t, Count(3), func(t *testing.T, seed uint64) {
			t.Logf("<%d>", seed)
			if seed == 9 {
				t.Fail()
			}
		})
		return
	}
	const replay = "replay: go test github.com/tenure-go/tenure/internal/testenv/seeds -v -run '^TestFlagsChooseTheSeeds$' -seed 9"
	for flags, want := range map[string]string{
		"":                     "<1> <2> <3>",
		"-schedules 2":         "<1> <2>",
		"-seed 7":              "<7>",
		"-seed 7 -schedules 2": "<7> <8>",
		"-seed 8 -schedules 5": "<8> <9> " + replay,

		"; TENURE_SEED=4":        "<4> <5> <6>",
		"-seed 7; TENURE_SEED=4": "<7>",
	} {
		args, env, _ := strings.Cut(flags, "; ")
		child := exec.Command(os.Args[0], append(strings.Fields(args), "-test.v")...)
		child.Env = append(os.Environ(), childEnv+"=1", "TENURE_SEED=", env)
		out, err := child.CombinedOutput()
		got := strings.Join(regexp.MustCompile(`<\d+>|replay: .*`).FindAllString(string(out), -1), " ")
		if got != want {
			t.Errorf("with %q: got %q (%v), want %q", flags, got, err, want)
		}
	}
}
