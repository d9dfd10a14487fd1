// Package fleet lets the test of a program run it in processes that can be killed, over a real
// etcd server. The program is in the test's own binary:
//
//	func TestMain(m *testing.M) { fleet.Main(m, main) }
package fleet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// env is set for the processes that Start has started.
const env = "TENURE_PORTED_PROGRAM"

// Main runs the program in a process that Start has started, and the tests in any other.
func Main(m *testing.M, program func()) {
	if os.Getenv(env) == "" {
		m.Run()
		return
	}
	program()
}

// Process is one process of the program.
type Process struct {
	*testenv.Process
	said testenv.Output
}

// Start starts the program with these arguments. The process is killed at the end of the test,
// and its output shown if the test has failed.
func Start(t *testing.T, args ...string) *Process {
	t.Helper()
	testenv.Slow(t)
	p, cmd := &Process{}, testenv.Self(t, env+"=1", args...)
	cmd.Stdout, cmd.Stderr = &p.said, &p.said
	cmd.WaitDelay = time.Second // its children may still have its output
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%q said:\n%s", args, p.said.String())
		}
	})
	p.Process = testenv.Run(t, cmd)
	return p
}

// Await waits until the process has written the text.
func (p *Process) Await(t *testing.T, text string) {
	t.Helper()
	p.said.Await(t, p.Process, text, 1)
}

// Get follows redirections from the URL. It returns the answer, and the address of the server that
// answered.
func Get(ctx context.Context, url string) (answer, address string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", "", err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", "", err
	}
	body, err := io.ReadAll(res.Body)
	if err := errors.Join(err, res.Body.Close()); err != nil {
		return "", "", err
	}
	if res.StatusCode != http.StatusOK {
		return "", "", fmt.Errorf("%s: %s: %s", url, res.Status, body)
	}
	return string(body), res.Request.URL.Host, nil
}
