package main

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// events runs the go command on tests that fail.
func events(t *testing.T, args ...string) []byte {
	t.Helper()
	out, err := exec.Command("go", append([]string{"test", "-json", "-vet=off"}, args...)...).CombinedOutput()
	if err == nil {
		t.Fatalf("the tests have passed:\n%s", out)
	}
	return out
}

func TestModes(t *testing.T) {
	testenv.Slow(t)
	t.Setenv(testenv.AttemptsEnv, "3")
	short := events(t, "-short", "./testdata/sample")
	full := events(t, "./testdata/sample", "./testdata/crash", "./testdata/broken")
	brokenOff, _, _ := bytes.Cut(short, []byte("--- PASS"))
	const sample = "./tools/testlog/testdata/sample "
	for title, c := range map[string]struct {
		mode       string
		input      []byte
		has, lacks []string
	}{
		"only failures print": {
			"failures", full,
			[]string{"--- FAIL: TestFails/part", "a wrong answer", "panic: in another goroutine", "undefined: missing", "[build failed]"},
			[]string{"chatter", "=== RUN"},
		},
		"input that breaks off": {
			"failures", brokenOff, []string{"UNFINISHED: " + sample + "TestPasses", "chatter"}, nil,
		},
		"all tests print": {"all", full, []string{"chatter", "a wrong answer"}, nil},
		"a test that never ran": {
			"summary", short, []string{slowReason + " (3)", sample + "TestSlow\n", "Repeated: none"}, nil,
		},
		"two runs in one summary": {
			"summary", append(full, short...),
			[]string{
				" s  " + sample + "TestSlow",
				"NOT TESTED: etcd is missing: build it (1)\n      " + sample + "TestLacksAServer\n",
				"NOT TESTED: partitions: no root (1)\n      " + sample + "TestLeavesOutAPart/partitions\n",
				"Repeated:\n  " + sample + "TestMissesALimitOnce", "no leader in time",
			},
			[]string{slowReason},
		},
		"the numbers of a table's row":         {"counts", full, []string{"2 1\n"}, nil},
		"tests of another target are no skips": {"counts", short, []string{"1 0\n"}, nil},
		"counts only":                          {"brief", short, []string{slowReason + " (3)"}, []string{"TestSlow"}},
	} {
		t.Run(title, func(t *testing.T) {
			var out strings.Builder
			testenv.Check(t, run(c.mode, bytes.NewReader(c.input), &out))
			for _, text := range c.has {
				if !strings.Contains(out.String(), text) {
					t.Errorf("the output lacks %q:\n%s", text, &out)
				}
			}
			for _, text := range c.lacks {
				if strings.Contains(out.String(), text) {
					t.Errorf("the output has %q:\n%s", text, &out)
				}
			}
		})
	}
}

func TestACrashJustAfterAPassedTestIsPrinted(t *testing.T) {
	f, test := failures{}, name{"p", "TestA"}
	for _, line := range []string{"chatter\n", "--- PASS: TestA (0.00s)\n", "fatal error: x\n"} {
		f.add(event{name: test, Action: "output", Output: line})
	}
	f.add(event{name: test, Action: "pass"})
	if got := f.add(event{Package: "p", Action: "fail"}); got != "fatal error: x\n" {
		t.Errorf("got %q", got)
	}
}

func TestTheSlowestTestComesFirst(t *testing.T) {
	s := newSummary(false)
	for test, seconds := range map[string]float64{"TestA": 1, "TestB": 0, "TestB/x": 2, "TestB/y": 3, "TestC": 0.5} {
		s.add(event{name: name{"p", test}, Action: "pass", Elapsed: seconds})
	}
	got := strings.Join(s.slowest(2, func(name) bool { return true }), "\n")
	if want := "   3.0 s  p TestB/y\n   1.0 s  p TestA"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
