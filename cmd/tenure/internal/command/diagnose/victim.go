package diagnose

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
)

// To time a takeover, "tenure bench" needs a leader that really crashes. So it starts a child process, the "victim", waits until that
// process leads, and kills it. This file contains both the child's command and the parent's code to control it.

// victimName is the name of the hidden command that the victim process runs.
const victimName = "__lead"

// The victim reports to bench on standard output. It prints victimLeads when it is elected. After each successful renewal, it prints
// victimRenewed followed by the time the renewal was sent, in Unix nanoseconds.
const (
	victimLeads   = "leads"
	victimRenewed = "renewed "
)

// victimTime is how long the child process (the victim) has to become leader, and also to stop.
const victimTime = 20 * time.Second

type victimFlags struct {
	*cli.Flags
	prefix, election string
	ttl              time.Duration
}

// NewVictim returns the hidden command that leads an election until its standard input is closed. That also happens if the parent process
// dies, so no victim is left behind.
func NewVictim(c *cli.Flags) *cobra.Command {
	f := victimFlags{Flags: c}
	cmd := &cobra.Command{
		Use:    victimName,
		Hidden: true,
		Args:   cli.NoArguments,
		RunE:   func(cmd *cobra.Command, _ []string) error { return f.lead(cmd) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.prefix, "prefix", "", "prefix of all keys")
	flags.StringVar(&f.election, "election", "", "election to lead")
	flags.DurationVar(&f.ttl, "ttl", times.TTL, "TTL of the session")
	return cmd
}

func (f *victimFlags) lead(cmd *cobra.Command) (err error) {
	// Ctrl-C signals the whole process group. Ignore signals, so that bench decides when this process ends.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	ctx, cancel := context.WithCancel(cmd.Context())
	defer cancel()
	go func() { // may block until the process exits
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	// A canceled grant can leave a lease whose ID nobody knows, so joining is not interrupted.
	joining, joined := context.WithTimeout(context.WithoutCancel(ctx), victimTime)
	defer joined()
	st, _, err := f.Open(warn.AsTrial(joining))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	bounds, err := times.Of(tenure.Options{TTL: f.ttl}).Bounds()
	if err != nil {
		return err
	}
	say := func(line string) { _, _ = fmt.Fprintln(os.Stdout, line) } // fails only if bench has exited
	m, err := tenure.Join(joining, store.Sub(st, f.prefix), times.Of(tenure.Options{
		Logger: slog.New(slog.DiscardHandler),
		ID:     "victim-" + strconv.Itoa(os.Getpid()), TTL: f.ttl,
		Trace: &tenure.Trace{Round: func(r tenure.RoundInfo) {
			if r.Err == nil {
				sent := r.Until.Add(-bounds.Trust)
				say(victimRenewed + strconv.FormatInt(sent.UnixNano(), 10))
			}
		}},
	}))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Close()) }()
	err = m.Lead(ctx, f.election, func(ctx context.Context, _ tenure.Term) error {
		say(victimLeads)
		<-ctx.Done()
		return nil
	}, tenure.LeadOptions{})
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// victim represents a child process that leads until bench kills it.
type victim struct {
	ttl    time.Duration
	cmd    *exec.Cmd
	stdin  io.Closer
	stderr bytes.Buffer
	leads  chan struct{} // closed once the victim leads
	ended  chan struct{}
	err    error // valid once the ended channel is closed

	mu      sync.Mutex
	renewed time.Time
}

// startVictim starts the child process that bench will kill, and waits until it leads.
func startVictim(ctx context.Context, t *trial, election string) (*victim, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	v := &victim{ttl: t.ttl, leads: make(chan struct{}), ended: make(chan struct{})}
	v.cmd = exec.Command(self, victimName, "--prefix", t.space.Prefix(), "--election", election, "--ttl", t.ttl.String())
	v.cmd.Env = append(os.Environ(), stores.StoreEnv+"="+t.url) // not an argument, because other users can see command lines
	v.cmd.Stderr = &v.stderr
	stdout, err := v.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	v.stdin, err = v.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := v.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(v.ended)
		v.listen(stdout)
		v.err = v.cmd.Wait()
	}()
	late := time.NewTimer(victimTime)
	defer late.Stop()
	select {
	case <-v.leads:
		return v, nil
	case <-v.ended:
		return nil, fmt.Errorf("%w: %w: %s", errVictim, v.err, strings.TrimSpace(v.stderr.String()))
	case <-late.C:
		err = fmt.Errorf("%w was not elected within %v", errVictim, victimTime)
	case <-ctx.Done():
		err = ctx.Err()
	}
	return nil, errors.Join(err, v.Stop())
}

// listen parses the victim's output until the process exits.
func (v *victim) listen(stdout io.Reader) {
	lines := bufio.NewScanner(stdout)
	leads := sync.OnceFunc(func() { close(v.leads) })
	for lines.Scan() {
		line := lines.Text()
		if line == victimLeads {
			leads()
		}
		if text, ok := strings.CutPrefix(line, victimRenewed); ok {
			sent, _ := strconv.ParseInt(text, 10, 64) // always valid, because this same program printed it
			v.mu.Lock()
			v.renewed = time.Unix(0, sent)
			v.mu.Unlock()
		}
	}
}

// Renewed implements measure.Victim.
func (v *victim) Renewed() (time.Time, time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.renewed, v.ttl
}

// Kill implements measure.Victim.
func (v *victim) Kill() error {
	if err := v.cmd.Process.Kill(); err != nil {
		return fmt.Errorf("%w: %w", errVictim, err)
	}
	<-v.ended
	return nil
}

// Stop implements measure.Victim.
func (v *victim) Stop() error {
	_ = v.stdin.Close() // fails only if the process has already exited
	late := time.NewTimer(victimTime)
	defer late.Stop()
	select {
	case <-v.ended:
		return nil
	case <-late.C:
		return errors.Join(fmt.Errorf("%w did not exit within %v of being told to stop", errVictim, victimTime), v.Kill())
	}
}
