//go:build unix

package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"time"
)

const (
	// probeTimeout limits --probe. The kubelet has a limit of its own, but other callers may have none.
	probeTimeout = 3 * time.Second
	// maxHello limits what --probe reads from a program that is no agent.
	maxHello = 1 << 16
)

// probe returns nil if an agent greets a new connection. The kernel accepts connections even for a frozen agent, so connecting proves
// nothing. The agent logs nothing about a client that closes before its first line.
//
// An agent that is full, or waits for its store, passes: a restart would mend neither, and would end the terms of its clients.
func probe(ctx context.Context, path string) error {
	if err := checkPath(path); err != nil {
		return err
	}
	deadline := time.Now().Add(probeTimeout)
	conn, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, "unix", path)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("user %d may not connect to %q: probe as the agent's user, or give the agent another --socket-mode", os.Geteuid(), path)
	case err != nil:
		return fmt.Errorf("no agent answers on %q: %w; start one with the same --socket, or see its log", path, errors.Unwrap(err))
	}
	defer func() { _ = conn.Close() }() // nothing was sent
	var hello Event
	if err = conn.SetDeadline(deadline); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxHello)).Decode(&hello)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("no agent answers on %q within %v: it is frozen or overloaded, or another program has the socket", path, probeTimeout)
	case err != nil || hello.Ev != "hello":
		return fmt.Errorf("no agent answers on %q: it is stopping, or another program has the socket", path)
	}
	return nil
}
