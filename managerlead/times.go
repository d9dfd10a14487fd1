package managerlead

import (
	"cmp"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/kube/clientgotiming"
	"github.com/tenure-go/tenure/store"
)

// controller-runtime's defaults.
const (
	defaultRenewDeadline = 10 * time.Second
	defaultRetryPeriod   = 2 * time.Second
)

// setTimes derives the durations of the member and of the Lease from the manager's options. It runs after WithMember and WithPeers are
// applied, and keeps any TTL or heartbeat that they have set. The Lease is then made to survive the same outages as that TTL.
func (s *seat) setTimes(options manager.Options) error {
	lease, deadline := durationOr(options.LeaseDuration, 15*time.Second), durationOr(options.RenewDeadline, defaultRenewDeadline)
	s.retry = durationOr(options.RetryPeriod, defaultRetryPeriod)
	ordered := lease > deadline && deadline > s.retry
	switch {
	case s.retry < 0:
		return fmt.Errorf("%w: RetryPeriod is %v; it must be positive", store.ErrInvalid, s.retry)
	case !ordered && !s.withoutLease:
		return fmt.Errorf("%w: LeaseDuration %v, RenewDeadline %v and RetryPeriod %v; each must be shorter than the one before",
			store.ErrInvalid, lease, deadline, s.retry)
	case lease < tenure.MinTTL || lease > tenure.MaxTTL:
		return fmt.Errorf("%w: LeaseDuration is the TTL of the member, so it must be from %v to %v; it is %v",
			store.ErrInvalid, tenure.MinTTL, tenure.MaxTTL, lease)
	}
	s.old.LeaseDuration, s.old.RenewDeadline, s.old.RetryPeriod = lease, deadline, s.retry
	if !ordered { // WithoutLease needs only LeaseDuration
		s.old.RenewDeadline, s.old.RetryPeriod = lease/2, min(s.retry, lease/6)
	}

	outage := s.old.RenewDeadline + s.old.RetryPeriod
	heartbeat := cmp.Or(s.member.Heartbeat, clientgotiming.Heartbeat(outage, lease, s.old.RetryPeriod))
	chosen := s.member.TTL != 0
	if !chosen {
		ttl := max(lease, clientgotiming.TTL(outage, heartbeat), 3*heartbeat)
		if s.shared != nil { // the API server check times out at TTL/3, which must be at least RenewDeadline/2
			ttl = max(ttl, s.old.RenewDeadline*3/2)
		}
		s.member.TTL = min(ttl, tenure.MaxTTL)
	}
	// The process exits when it loses the leadership, so it needs no time to clean up.
	s.member.Margin = cmp.Or(s.member.Margin, late.ShortMargin(s.member.TTL))
	bounds, err := s.member.Bounds()
	if err != nil {
		return fmt.Errorf("%w: the member's options: %w", store.ErrInvalid, err)
	}
	s.member.Heartbeat = min(heartbeat, s.member.TTL/3)
	if s.member.PeerListen != "" {
		s.member.Heartbeat = min(heartbeat, bounds.Round)
	}
	if chosen {
		s.old.Outage = bounds.Trust - s.member.Heartbeat
	}
	return nil
}

func durationOr(d *time.Duration, otherwise time.Duration) time.Duration {
	if d == nil || *d == 0 {
		return otherwise
	}
	return *d
}
