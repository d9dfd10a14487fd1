//go:build unix

package guard

import (
	"errors"
	"fmt"
	"os/signal"
	"syscall"
)

// run handles opRun. If the command cannot start, it reports that to the parent. It returns an error only for a protocol violation.
func (s *supervisor) run(c command) error {
	if s.groups[c.ID] != nil || s.stoppers[c.ID] != nil {
		return fmt.Errorf("command %d is already running", c.ID)
	}
	cmd := c.Run.unpack()
	if len(cmd.Args) == 0 {
		s.stoppers[c.ID] = newStopper(c.ID, cmd)
		s.clientGone(s.stoppers[c.ID])
		return nil
	}
	files, want := s.commands.takeFiles(), len(ownStreams)
	if c.Run.Inherit {
		want = len(c.Run.Displaced)
	}
	want = min(want, len(files))
	files, wires := files[:want], receivedTripwires(files[want:])
	defer closeAll(files)
	if c.Run.Inherit {
		files = withDisplaced(c.Run.Displaced, files)
	}
	failed := report{Op: opFailed, ID: c.ID, Code: CodeNotStarted}
	switch {
	case c.Until.passed():
		failed.Error, failed.Killed = ErrDeadline.Error(), ByDeadline
	case len(files) < len(ownStreams):
		failed.Error = "the guard did not receive the command's standard streams; raise the limit on open files"
	default:
		code, err := s.launch(c, cmd, files, wires)
		if err == nil {
			return nil
		}
		failed.Code, failed.Error = code, err.Error()
		failed.Busy, failed.Untrusted = errors.Is(err, ErrBusy), errors.Is(err, ErrUntrusted)
	}
	wires.close()
	s.report(failed)
	return nil
}

// launch starts a command. If the command has a stop command, launch takes the host lock first.
func (s *supervisor) launch(c command, cmd Command, files []uintptr, wires tripwires) (code int, err error) {
	g := &group{id: c.ID, inherits: c.Run.Inherit, lingers: cmd.Background, deadline: *c.Until, term: termOf(cmd.Env), stopSignal: cmd.StopSignal}
	g.daemons = cmd.Daemons && cmd.Stop == nil
	g.waitForAll = g.daemons && cmd.WaitForAll
	var st *stopper
	if cmd.Stop != nil {
		st = newStopper(c.ID, cmd)
		st.lock, err = lockHost(st.work, true)
		if err != nil {
			return CodeNotStarted, err
		}
	}
	if g.daemons && !g.inherits {
		defer markChildren(c.ID)()
	}
	g.pgid, code, err = start(cmd, files, c.Run.Foreground)
	if err != nil {
		if st != nil {
			st.unlock()
		}
		return code, err
	}
	g.wires = wires
	g.wires.aim([]descendant{{pgid: g.pgid}})
	if st != nil {
		st.client, s.stoppers[c.ID] = g, st
	}
	if cmd.Limit > 0 {
		g.limit = addClamped(bootNow(), cmd.Limit)
	}
	if !cmd.OwnGroupOnly {
		g.lineage, g.began = lineage{g.pgid: ""}, bootNow()
		g.processes = func() []descendant { return descendantsOf(s.roots(g)) }
		g.nextSurvey = addClamped(g.began, minSurveyGap)
		g.nextVisit, g.session = g.nextSurvey, g.pgid
		if g.inherits { // no other command shares the guard's session
			g.session = ownSession()
			g.lineage[g.session] = ""
		}
	}
	s.started(g)
	return 0, nil
}

func (s *supervisor) started(g *group) {
	s.groups[g.id], s.index = g, nil
	s.report(report{Op: opStarted, ID: g.id, Pid: g.pgid})
	if g.inherits {
		// Ignore SIGTTOU, so that writing to a terminal from the background does not stop the guard. CMD has already been forked, so it
		// does not inherit this setting. A stop command has no terminal, and runFirst resets the setting before it forks.
		signal.Ignore(syscall.SIGTTOU)
	}
	s.release.connectEarly()
}
