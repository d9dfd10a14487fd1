package tenure

import (
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// EventsOfIdleMember makes a member without a session. The trace gives it events, and flush runs its notifications.
func EventsOfIdleMember(st store.Store, opts Options) (events *Trace, flush func(), err error) {
	if opts, err = opts.withDefaults(st.Capabilities()); err != nil {
		return nil, nil, err
	}
	m := newMember(st, opts)
	events = MultiTrace(m.opts.Trace)
	events.Trouble = func(election, request string, err error) {
		if request == warn.RequestKeepOrder {
			m.orderRestored(keyspace.PauseKey(election))
		} else {
			m.trouble(election, request, err)
		}
	}
	return events, func() {
		for queued := m.notifications.TakeAll(); len(queued) > 0; queued = m.notifications.TakeAll() {
			for _, f := range queued {
				f()
			}
		}
	}, nil
}
