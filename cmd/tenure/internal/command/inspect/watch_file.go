package inspect

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/atomicfile"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/status/snapshot"
)

// leaderFile implements "tenure watch --write". It keeps the current leader in a file, for programs that can only read files.
type leaderFile struct {
	*cli.Flags
	election string
	path     string // if --write named a symlink, its target
	told     string // last error reported; cleared by a successful write
}

// Failed writes are retried with exponential backoff, from writeMin to writeMax.
const (
	writeMin = time.Second
	writeMax = 30 * time.Second
)

// newLeaderFile validates path and returns a leaderFile for it, so that a bad path is rejected before the store is opened.
func newLeaderFile(c *cli.Flags, election, path string) (*leaderFile, error) {
	info, err := os.Lstat(path)
	if err == nil && info.Mode()&os.ModeSymlink != 0 { // follow the link, do not replace it
		if path, err = filepath.EvalSymlinks(path); err == nil {
			info, err = os.Stat(path)
		}
		if err != nil {
			return nil, fmt.Errorf("--write: broken link: %w", err)
		}
	}
	switch {
	case err == nil && info.IsDir():
		return nil, fmt.Errorf("--write: %s is a directory: give a file in it", path)
	case err == nil && !info.Mode().IsRegular():
		return nil, fmt.Errorf("--write: %s is not a regular file, and would be replaced by one: choose another file", path)
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return nil, fmt.Errorf("--write: %w", err)
	}
	if dir, err := os.Stat(filepath.Dir(path)); err != nil {
		return nil, fmt.Errorf("--write: %w: create the directory first", err)
	} else if !dir.IsDir() {
		return nil, fmt.Errorf("--write: %s is not a directory", filepath.Dir(path))
	}
	return &leaderFile{Flags: c, election: election, path: path}, nil
}

// keep updates the file until the command is interrupted. An error in the first write is fatal; later writes are retried.
func (f *leaderFile) keep(cmd *cobra.Command) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	st, err := awaitStore(ctx, f.Flags, cmd)
	if err != nil || st == nil {
		return err
	}
	defer func() { _ = st.Close() }() // nothing was written
	latest := make(chan []byte, 1)
	ended := make(chan error, 1)
	go func() { ended <- f.observe(ctx, tenure.NewView(st, f.election), latest) }()
	err = f.write(ctx, cmd, latest)
	stop()
	return errors.Join(err, <-ended)
}

// observe sends the desired file contents on the channel after each change of leader, replacing any contents not yet written.
func (f *leaderFile) observe(ctx context.Context, view *tenure.View, latest chan []byte) error {
	defer close(latest)
	for ev, err := range view.Observe(ctx) {
		switch {
		case err != nil && ctx.Err() != nil:
			return nil
		case err != nil:
			return err
		case ev.Kind == tenure.Gap:
			continue // if the leader has changed, another event follows
		}
		text, err := f.text(ev)
		if err != nil {
			return err
		}
		select {
		case <-latest:
		default:
		}
		latest <- text // never blocks, because this is the only sender
	}
	return nil
}

// text returns the content of the file after an event. It is empty if there is no leader.
func (f *leaderFile) text(ev tenure.Event) ([]byte, error) {
	var text bytes.Buffer
	l := ev.Leader
	switch {
	case ev.Kind != tenure.Elected:
		return nil, nil
	case f.JSON:
		err := cli.PrintJSON(&text, snapshot.NewLeaderJSON(f.election, l))
		return text.Bytes(), err
	}
	endpoint := ""
	if l.Endpoint != "" {
		endpoint = cli.Plain(l.Endpoint)
	}
	fmt.Fprintf(&text, "%s\t%s\t%d\n", cli.Plain(l.Member), endpoint, l.Token)
	return text.Bytes(), nil
}

// write writes each value received from the channel to the file. If the first write fails, it returns the error. Later writes are retried.
func (f *leaderFile) write(ctx context.Context, cmd *cobra.Command, latest <-chan []byte) error {
	text, ok := <-latest
	if !ok {
		return nil // leaderFile.observe has stopped, and reports its own error
	}
	if err := atomicfile.Write(f.path, text, 0o644); err != nil {
		return fmt.Errorf("--write: %w", err)
	}
	var again <-chan time.Time
	pauses := retry.Backoff{Min: writeMin, Max: writeMax}
	for {
		select {
		case text, ok = <-latest:
			if !ok {
				return nil
			}
		case <-again:
		case <-ctx.Done():
			return nil
		}
		again = nil
		if err := atomicfile.Write(f.path, text, 0o644); err != nil {
			f.report(cmd, err)
			again = time.After(pauses.Next())
			continue
		}
		f.told = ""
		pauses.Reset()
	}
}

// report prints a write error, unless it is the same as the previous one.
func (f *leaderFile) report(cmd *cobra.Command, err error) {
	if errno, ok := errors.AsType[syscall.Errno](err); ok { // drop the temporary file's name, which differs each time
		err = fmt.Errorf("%s: %w", f.path, errno)
	}
	if text := err.Error(); text != f.told {
		f.told = text
		cmd.PrintErrf("tenure: %s: --write: %s; trying again\n", cli.Plain(f.election), text)
	}
}
