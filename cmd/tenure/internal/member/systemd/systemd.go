// Package systemd notifies a service manager of the state of this process, with the protocol of
// sd_notify(3). Without a manager it does nothing.
package systemd

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/tenure-go/tenure/internal/format/cut"
)

// variables lists the environment variables that systemd sets for this process alone. A child that inherited them could send notifications
// on its behalf.
var variables = []string{"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}

// Private reports whether an environment variable must not be passed on to child processes.
func Private(name string) bool { return slices.Contains(variables, name) }

// Managed reports whether a service manager accepts notifications from this process.
func Managed() bool { return os.Getenv("NOTIFY_SOCKET") != "" }

// CloseTimeout is how long Close waits if the service manager isn't reading its socket.
const CloseTimeout = time.Second

// Notifier sends notifications to the service manager. Except for Close, its methods never block: daemon.SdNotify has no timeout, and an
// unresponsive manager must not stall the leader. A single goroutine does the sending, and a newer value replaces an unsent one for the
// same variable. A nil Notifier does nothing.
type Notifier struct {
	trouble func(error)
	wake    chan struct{} // buffered, capacity 1
	quit    chan struct{}
	ended   chan struct{}

	mu      sync.Mutex
	pending []string // unsent NAME=VALUE lines, at most one per name
}

// Start starts a Notifier, which runs until Close. Only its first error is passed to the callback trouble, which can be nil.
func Start(trouble func(error)) *Notifier {
	n := &Notifier{trouble: trouble, wake: make(chan struct{}, 1), quit: make(chan struct{}), ended: make(chan struct{})}
	go n.run()
	return n
}

// Ready reports that the service is up.
func (n *Notifier) Ready() { n.post(daemon.SdNotifyReady) }

// Reloading reports that the service is reloading its configuration. Call Ready when it is done.
func (n *Notifier) Reloading() {
	n.post(strings.TrimSpace(daemon.SdNotifyReloading + "\n" + daemon.SdNotifyMonotonicUsec())) // Type=notify-reload needs both in one message
}

// Extend reports that the service is still starting or stopping, and will report again within the given duration. This keeps the manager
// from killing the service after TimeoutStartSec or TimeoutStopSec.
func (n *Notifier) Extend(next time.Duration) {
	n.post(fmt.Sprint("EXTEND_TIMEOUT_USEC=", next.Microseconds()))
}

// SetWatchdog replaces the service's WatchdogSec.
func (n *Notifier) SetWatchdog(d time.Duration) {
	n.post(fmt.Sprint("WATCHDOG_USEC=", d.Microseconds()))
}

// Alive pings the manager's watchdog.
func (n *Notifier) Alive() { n.post(daemon.SdNotifyWatchdog) }

// Stopping reports that the service is about to end.
func (n *Notifier) Stopping() { n.post(daemon.SdNotifyStopping) }

// maxStatus is the maximum length of a status, in bytes. systemd drops a whole notification that exceeds 4,096 bytes, including a READY=1
// or WATCHDOG=1 in it. The other variables together need less than 200 bytes.
const maxStatus = 3800

// Status sets the text that "systemctl status" shows for the service. It truncates a long text, such as an error that quotes a web page.
func (n *Notifier) Status(text string) {
	// systemd also drops a notification that contains a NUL, and ignores a status that is not valid UTF-8.
	text = strings.ToValidUTF8(strings.NewReplacer("\n", " ", "\x00", " ").Replace(text), "?")
	n.post("STATUS=" + cut.Ellipsis(text, maxStatus))
}

// Close reports that the service is about to end, and waits until that has been sent, for at most
// CloseTimeout.
func (n *Notifier) Close() {
	if n == nil {
		return
	}
	n.Stopping()
	close(n.quit)
	select {
	case <-n.ended:
	case <-time.After(CloseTimeout): // the goroutine ends with the process, which is about to exit
	}
}

func (n *Notifier) post(assignment string) {
	if n == nil {
		return
	}
	name, _, _ := strings.Cut(assignment, "=")
	n.mu.Lock()
	n.pending = slices.DeleteFunc(n.pending, func(old string) bool { return strings.HasPrefix(old, name+"=") })
	n.pending = append(n.pending, assignment)
	n.mu.Unlock()
	select {
	case n.wake <- struct{}{}:
	default: // a wake-up is already pending
	}
}

func (n *Notifier) run() {
	defer close(n.ended)
	for {
		select {
		case <-n.wake:
			n.send()
		case <-n.quit:
			n.send()
			return
		}
	}
}

func (n *Notifier) send() {
	n.mu.Lock()
	state := strings.Join(n.pending, "\n")
	n.pending = nil
	n.mu.Unlock()
	if state == "" {
		return
	}
	if _, err := daemon.SdNotify(false, state); err != nil && n.trouble != nil {
		n.trouble(fmt.Errorf("cannot tell the service manager about this member's state: %w", err))
		n.trouble = nil
	}
}

// Watchdog returns the time after which the manager considers this process dead unless Alive is called. A result of 0 means that the
// manager does not check.
func Watchdog() (time.Duration, error) { return daemon.SdWatchdogEnabled(false) }
