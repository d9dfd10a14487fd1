package sqlitestore

import (
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// TestMain is also the main function of the processes that the tests start.
func TestMain(m *testing.M) {
	if role := os.Getenv(childRole); role != "" {
		os.Exit(child(role))
	}
	os.Exit(testenv.WithoutLeaks(func() int { return testenv.Main(m, 8) }))
}
