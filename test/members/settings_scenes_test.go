package members_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

// The phases of a member.
const (
	starts = "starts" // alone, with a free seat
	waits  = "waits"  // while another member works, or when it takes over
	works  = "works"
)

// check acts on a host, and reports whether it sees the effect of a setting.
type check func(*host) bool

// scene brings a host into a phase, and then runs a check.
type scene struct {
	phase  string
	run    check
	except []exception
}

func (h *host) rival() *host { return h.c.hosts[1] }

func (h *host) works() bool { return h.c.worker() == h }

// worksWithin waits until the host works.
func (h *host) worksWithin(d time.Duration) bool {
	for end := time.Now().Add(d); !h.works() && time.Now().Before(end); {
		h.c.pass(time.Second / 2)
	}
	return h.works()
}

// mustWork returns false if the host has refused its options.
func (h *host) mustWork() bool {
	h.worksWithin(period)
	if _, err := h.result(); !h.works() && !errors.Is(err, tenure.ErrInvalid) {
		h.c.Fatalf("%s does not begin to work", h.name)
	}
	return h.works()
}

func starting(then check, except ...exception) scene {
	return scene{starts, func(h *host) bool {
		h.start()
		return then(h)
	}, except}
}

func working(then check, except ...exception) scene {
	return scene{works, func(h *host) bool {
		h.start()
		return h.mustWork() && then(h)
	}, except}
}

func waiting(then check, except ...exception) scene {
	return scene{waits, func(h *host) bool {
		h.rival().start()
		h.rival().mustWork()
		h.late = true
		h.start()
		h.c.pass(2 * ttl)
		return then(h)
	}, except}
}

// bothPhases has the scenes for a check that needs no work.
func bothPhases(then check, except ...exception) []scene {
	return []scene{waiting(then, except...), working(then, except...)}
}

// inEachTerm has the scenes for a check of the work: the host takes over after a wait, or it finds the seat free.
func inEachTerm(then check, except ...exception) []scene {
	takesOver := func(h *host) bool {
		h.rival().stop()
		return h.mustWork() && then(h)
	}
	return []scene{waiting(takesOver, except...), working(then, except...)}
}

// childVariable makes the tests act as a process that dies. Its value is a folder.
const childVariable = "TENURE_TEST_SETTINGS_FOLDER"

func isChild() bool { return os.Getenv(childVariable) != "" }

// file returns a path that a cell shares with its child.
func (c *cell) file(name string) string {
	if isChild() {
		c.folder = os.Getenv(childVariable)
	} else if c.folder == "" {
		c.folder = c.TempDir()
	}
	return filepath.Join(c.folder, name)
}

// runChild runs the present scene again in a process of its own, and returns the exit code.
func (c *cell) runChild() int {
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(c.Name()), "/", "$/^") + "$"
	child := testenv.Self(c.T, childVariable+"="+c.file(""), "-test.run="+pattern)
	out, err := child.CombinedOutput()
	if child.ProcessState == nil || strings.Contains(string(out), "FAIL") {
		c.Fatalf("%v: %s", err, out)
	}
	return child.ProcessState.ExitCode()
}

// crashCode is the exit code of a child that has reached the end of its scene.
const crashCode = 7

// exitsInTime cuts off a host whose work hangs. Its process must end before its lease does.
func exitsInTime(h *host) bool {
	if isChild() {
		h.hang()
		h.link.Inject(silent)
		h.c.pass(ttl)
		os.Exit(crashCode)
	}
	return h.c.runChild() == 1
}

func (c *cell) needProofOfDeath() {
	if runtime.GOOS != "linux" {
		c.Skip("only Linux proves the death of a process")
	}
}

// restartsAtOnce lets a process die at work, and starts the host again over the same data. The new start should not wait for the TTL.
func restartsAtOnce(h *host) bool {
	h.c.retry = retryLost
	c := h.c
	c.needProofOfDeath()
	h.member.TTL = 2 * period
	if isChild() {
		h.start()
		h.mustWork()
		c.check(os.WriteFile(c.file("book"), c.backup(), 0o600))
		os.Exit(crashCode)
	}
	c.runChild()
	book, err := os.ReadFile(c.file("book"))
	c.check(err)
	c.pass(2 * ttl)
	c.restore(book)
	h.late = true
	h.start()
	return h.worksWithin(period)
}
