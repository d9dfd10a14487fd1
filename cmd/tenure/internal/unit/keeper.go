//go:build unix

package unit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// sweepInterval is how often a host that is not the leader checks for new units to manage, such as a database cluster added by a package
// upgrade. sweepRetry is the delay after a failed check.
const sweepInterval, sweepRetry = time.Minute, 5 * time.Second

const leftOver = "the previous member exited without stopping its units; killing them"

var errManaged = errors.New("another tenure on this host manages the units of this election; stop it first")

// Keeper prevents the units from running while the member does not lead. Except for News, its methods must not be called concurrently.
type Keeper struct {
	folder
	selection selection
	log       memberlog.Log
	unstopped func(reason string) // reports why a unit hasn't stopped; "" clears the report
	lock      *os.File
	argv      []string

	endSweeps context.CancelFunc // nil until Standby is called
	sweeps    sync.WaitGroup
}

// Open validates the named units and installs their gate, the drop-in that lets them start only on the leader. If a named unit is already
// running without a gate, installing is left to Begin, so that a misconfigured store cannot take the service down. If Open succeeds, the
// caller must call Close.
func Open(ctx context.Context, log memberlog.Log, named []string, unstopped func(reason string)) (*Keeper, error) {
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return nil, errors.New("--unit needs a host that runs systemd; elsewhere, give the command after \"--\"")
	}
	if os.Geteuid() != 0 {
		return nil, errors.New("--unit needs root; set User= in the managed unit, not in the member's unit; " + rootless)
	}
	k := &Keeper{root: "/", key: keyOf(log.Election), selection: selection{Named: named}, log: log, unstopped: unstopped}
	lock, err := k.folder.lock()
	if err != nil {
		return nil, err
	}
	k.lock = lock
	if err := k.open(ctx); err != nil {
		return nil, errors.Join(err, k.lock.Close())
	}
	return k, nil
}

func (k *Keeper) open(ctx context.Context) error {
	k.selection.Own, k.selection.Gate = systemd.OwnService(), k.dropIn()
	s, err := k.selection.read(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains([]int{os.Getpid(), os.Getppid()}, s.own.number("MainPID")) { // the unit is not ours, but sshd's or cron's, say
		k.selection.Own, s.own = "", nil
	}
	if err := cmp.Or(checkFiles(lostFlags, s.own.flagFiles()...), s.check(k.dropIn())); err != nil {
		return err
	}
	if err := checkFiles(strayFlag, s.own.flagFiles()...); err != nil { // only warn: existing installations may have such a file
		k.log.Warn("warning", "%v", err)
	}
	if !k.enabled(k.selection.Own) {
		k.log.Warn("warning", "this member does not start at boot, so its units could start unchecked after a reboot; enable its unit, such as tenure-unit@%s", k.key)
	}
	for _, warning := range s.leftOut {
		k.log.Warn("warning", "%s", warning)
	}
	if k.has(termFile) {
		k.log.Warn("unit", "%s", leftOver)
	}
	k.argv = append([]string{
		os.Args[0], Arg, "lead", fmt.Sprint("-json=", k.log.JSON), fmt.Sprint("-quiet=", k.log.Quiet), "-own=" + k.selection.Own, "--", k.log.Election,
	}, k.selection.Named...)
	if slices.ContainsFunc(k.ungated(s), func(u unit) bool { return u.named && u.active() }) {
		return nil
	}
	return k.installGate(ctx, &k.selection, s)
}

// lock ensures that no other process on this host manages the election's units. Close the file to unlock.
func (f folder) lock() (*os.File, error) {
	if err := os.MkdirAll(f.path(""), 0o700); err != nil {
		return nil, err
	}
	dir, err := os.Open(f.path(""))
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(errManaged, dir.Close())
	}
	return dir, nil
}

// Client returns the command that runs the units for one term.
func (k *Keeper) Client() []string { return k.argv }

// Begin installs the gate (the units' start condition) if Open has not. Call it once this process is connected to the store, so that Begin
// can also reject a unit that serves that store.
func (k *Keeper) Begin(ctx context.Context) error {
	s, err := k.selection.read(ctx)
	if err != nil {
		return err
	}
	for id, pids := range processesOf(s.units) {
		if serves(pids) {
			return fmt.Errorf("cannot manage %s: it serves this member's store, so stopping it would prevent any host from being elected; use another store", id)
		}
	}
	return k.installGate(ctx, &k.selection, s)
}

// Clear gracefully stops units that are running outside a term, for example before the first election. It retries until they have stopped
// or ctx is done.
func (k *Keeper) Clear(ctx context.Context) error {
	defer k.unstopped("")
	for logged := ""; ; {
		err := k.sweep(ctx)
		if err == nil && logged != "" {
			k.log.Warn("recovered", "the units have stopped")
		}
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if err.Error() != logged {
			logged = err.Error()
			k.log.Warn("unstopped", "%s; trying again", logged)
			k.unstopped(logged)
		}
		retry.Sleep(ctx, sweepRetry)
	}
}

// sweep installs the gate (the start condition) on any new units in the set, and stops all units that are running.
func (k *Keeper) sweep(ctx context.Context) error {
	s, err := k.selection.read(ctx)
	if err != nil {
		return err
	}
	if err := k.installGate(ctx, &k.selection, s); err != nil {
		return err
	}
	st := stopper{folder: k.folder, selection: &k.selection, report: func(text string) { k.log.Warn("unit", "%s", text) }, unstopped: k.unstopped}
	if running := s.where(unit.active); len(running) > 0 {
		k.log.Warn("unit", "stopping %s, because this member is not the leader", listed(running))
	}
	return st.run(ctx)
}

// Standby calls Clear periodically in the background, until Lead or Close is called.
func (k *Keeper) Standby(ctx context.Context) {
	ctx, k.endSweeps = context.WithCancel(ctx)
	k.sweeps.Go(func() {
		for retry.Sleep(ctx, sweepInterval) {
			_ = k.Clear(ctx) // it fails only when ctx ends
		}
	})
}

func (k *Keeper) endStandby() {
	if k.endSweeps != nil {
		k.endSweeps()
		k.sweeps.Wait()
	}
}

// Lead ends the background checks that Standby started, and discards the last term's status report (News), so that the client can start the
// units.
func (k *Keeper) Lead() error {
	k.endStandby()
	return k.remove(newsFile)
}

// News returns the client's latest report. It is safe for concurrent use.
func (k *Keeper) News() (news News) {
	_ = k.load(newsFile, &news) // the file is missing while all is well
	return news
}

// Close removes the gate (the units' start condition), unless the member is enabled to start at boot.
func (k *Keeper) Close(ctx context.Context) error {
	k.endStandby()
	return errors.Join(k.leave(ctx, k.selection.Own), k.lock.Close())
}
