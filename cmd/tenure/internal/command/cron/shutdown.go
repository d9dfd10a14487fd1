//go:build unix

package cron

import (
	"context"
	"sync"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/unit"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

const (
	// shutdownGrace is how long jobs may keep running once the host is shutting down. It leaves time to stop them within systemd's default
	// timeout of 90 s.
	shutdownGrace = 30 * time.Second
	// shutdownPoll is how often a stopping replica checks whether the host is shutting down. It has to poll, because systemd sends no
	// second signal if a shutdown begins while the unit is already stopping.
	shutdownPoll = 5 * time.Second
)

// superviseStop lets running jobs finish when systemd stops or restarts the unit: once the stop context is done, it keeps extending
// systemd's stop timeout. But a host shutdown must not wait for hours, so during a shutdown it closes the returned channel after
// shutdownGrace, which stops the jobs. It does nothing if --grace is set, because the unit's author has then chosen the timeouts.
//
// Call release after the last job has ended.
func (d *daemon) superviseStop(stop context.Context, p *member.Process) (_ <-chan struct{}, release func()) {
	if !d.extendsStop() {
		return nil, func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(stop))
	extending, stopExtending := context.WithCancel(ctx)
	hurry := make(chan struct{})
	var helpers sync.WaitGroup
	helpers.Go(func() { p.ExtendStop(extending) })
	helpers.Go(func() {
		defer stopExtending()
		if !awaitShutdown(ctx, stop) {
			return
		}
		d.log.Info("stopping", self, "the host is shutting down, so running jobs have at most %v to finish", shutdownGrace)
		if retry.Sleep(ctx, shutdownGrace) {
			close(hurry)
		}
	})
	return hurry, func() {
		cancel()
		helpers.Wait()
	}
}

func (d *daemon) extendsStop() bool { return systemd.Managed() && d.defaults.Finish == jobopt.MaxGrace }

// isRestarting reports whether systemd is waiting for this process's jobs in order to start its successor.
func (d *daemon) isRestarting(ctx context.Context) bool {
	return d.extendsStop() && unit.IsRestarting(ctx, systemd.OwnService())
}

// awaitShutdown waits until the stop context is done and the host is shutting down. It returns false if ctx is done first.
func awaitShutdown(ctx, stop context.Context) bool {
	select {
	case <-stop.Done():
	case <-ctx.Done():
		return false
	}
	for !unit.HostShutsDown(ctx) {
		if !retry.Sleep(ctx, shutdownPoll) {
			return false
		}
	}
	return true
}
