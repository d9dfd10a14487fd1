//go:build !unix

package guard

import (
	"fmt"
	"os"
	"runtime"
	"time"
)

var errSystem = fmt.Errorf("running a command under a guard: %w (%s)", ErrUnsupported, runtime.GOOS)

// Guard cannot be created on this system.
type Guard struct{ pool *Pool }

// LeftoverGrace is not used on this system.
const LeftoverGrace = 2 * time.Second

// Main reports that the system is not supported.
func Main(Connect) int {
	fmt.Fprintln(os.Stderr, "tenure:", errSystem)
	return 2
}

// MainProcess cannot be created on this system.
type MainProcess struct{}

// Pool cannot be created on this system.
type Pool struct{}

func (p *Pool) onDeath(*Release) {}

var started = time.Now()

func bootNow() int64 { return int64(time.Since(started)) }
