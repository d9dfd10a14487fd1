//go:build unix

package run

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/shard"
)

// groupOptions returns the options that are common to shards and slots.
func (r *runner) groupOptions() shard.Options {
	return shard.Options{DrainTimeout: r.drainTimeout(), Warn: r.warn}
}

// warn logs a warning from package shard.
func (r *runner) warn(err error) {
	if errors.Is(err, history.ErrCommandFailed) { // already logged at CMD's exit
		return
	}
	if e, ok := errors.AsType[*tenure.Error](err); ok {
		err = e.Err // drop the prefix; the log line already names the group
	}
	r.Log.Warn("warning", "%s", cli.Plain(cli.OneLine(err.Error())))
}

// slotHolders returns a suffix for a log line that lists the members holding the slots. It returns "" if a slot is free, or if the store
// does not answer within a second.
func (r *runner) slotHolders(ctx context.Context) string {
	const named = 5
	if r.Log.Quiet {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	group, err := shard.Read(ctx, memberapi.MemberOf(r.member.Member).Store, r.election)
	var holders []string
	for _, m := range group.Members {
		if len(m.Shards) > 0 {
			holders = append(holders, cli.Plain(m.ID))
		}
	}
	if err != nil || len(group.Free) > 0 || len(holders) == 0 {
		return ""
	}
	text := "; all are held by " + strings.Join(holders[:min(named, len(holders))], ", ")
	if len(holders) > named {
		text += fmt.Sprintf(" and %d more", len(holders)-named)
	}
	return text
}

// logEnd logs that a shard's or slot's term was lost or yielded. It logs nothing if this process ended the term itself.
func (r *runner) logEnd(kind string, t *shard.Term) {
	switch cause := t.Cause(); {
	case errors.Is(cause, tenure.ErrLost):
		r.Log.Info("lost", "%s %s, token %d, lost: %s", kind, cli.Plain(t.Name()), t.Token(), cli.Plain(cause.Error()))
	case errors.Is(cause, tenure.ErrYielded):
		r.Log.Info("yielded", "%s %s, token %d, given up: %s", kind, cli.Plain(t.Name()), t.Token(), cli.Plain(cause.Error()))
	}
}
