package service

import (
	"context"
	"log/slog"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
)

const (
	// defaultRefusalLimit is the default for tenure.Options.RefusalLimit, the same as in the tenure command.
	defaultRefusalLimit = time.Minute
	// warnEvery is the interval between warnings that the store is unreachable.
	warnEvery = time.Minute
)

// join creates the member, and retries while the store is unreachable.
func (s *Service) join(ctx context.Context, opts tenure.Options) (m *tenure.Member, err error) {
	log := warn.Logger(opts.Logger).With("election", s.election, "member", opts.ID)
	if address := listenOnly(opts.Endpoint); address != "" {
		log.Warn("other hosts cannot reach the endpoint, because it names no host; set it to this host's name or address, such as 10.0.0.1:8001",
			"endpoint", address)
	}
	err = await(ctx, log, warn.JoinedAfterWait, func(ctx context.Context) (err error) {
		m, err = tenure.Join(ctx, s.st, opts)
		return err
	})
	return m, err
}

// await is store.Await with one warning per minute. If it has warned, it also logs the given message at the end of the wait.
func await(ctx context.Context, log *slog.Logger, atEnd string, try func(context.Context) error) error {
	var repeats warn.Repeats
	began, waited := time.Now(), false
	err := store.Await(ctx, try, func(err error) {
		if repeats.Due("", warnEvery) {
			waited = true
			log.Warn(warn.WaitingForStore, "error", err)
		}
	})
	if waited && err == nil {
		log.Warn(atEnd, "after", warn.Rounded(time.Since(began)))
	}
	return err
}

// listenOnly returns the endpoint's host and port if it is a wildcard address that other hosts can't connect to, such as ":8001" or
// "0.0.0.0:8001". Otherwise it returns "".
func listenOnly(endpoint string) string {
	if !strings.Contains(endpoint, "://") {
		endpoint = "//" + endpoint
	}
	u, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	if addr, _ := netip.ParseAddr(u.Hostname()); u.Hostname() == "" || addr.Unmap().IsUnspecified() {
		return u.Host
	}
	return ""
}
