package embedded_test

import (
	"os"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// childRole is the environment variable with the role of a process that a test has started.
const childRole = "TENURE_EMBEDDED_CHILD"

// TestMain is also the main function of the processes that tests start.
func TestMain(m *testing.M) {
	if args, ok := strings.CutPrefix(os.Getenv(childRole), peerRole); ok {
		os.Exit(lonely(args))
	}
	if role := os.Getenv(childRole); role != "" {
		os.Exit(child(role))
	}
	os.Exit(testenv.Main(m, 4))
}
