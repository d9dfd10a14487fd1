package members_test

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/store"
)

var (
	memberOptions   = reflect.TypeFor[tenure.Options]()
	leadOptions     = reflect.TypeFor[tenure.LeadOptions]()
	campaignOptions = reflect.TypeFor[tenure.CampaignOptions]()
	noOptions       = reflect.TypeFor[struct{}]()
)

// entryPoint is a column of the table of settings.
type entryPoint struct {
	name         string
	run          func(context.Context, *host) error
	member, lead reflect.Type // the structs in which it takes options of the member, and of the campaign
	comment      string       // the file that documents its options
}

var entryPoints = []entryPoint{
	{"Lead", runLead, memberOptions, leadOptions, "lead.go"},
	{"Campaign", campaignsWith((*tenure.Member).Campaign), memberOptions, campaignOptions, "campaign.go"},
	{"TryLead", runTryLead, memberOptions, leadOptions, "try.go"},
	{"TryCampaign", campaignsWith((*tenure.Member).TryCampaign), memberOptions, campaignOptions, "try.go"},
	{"Callbacks", runCallbacks, memberOptions, leadOptions, "callbacks.go"},
	{"service", runService, memberOptions, leadOptions, "service/service.go"},
	{"shard", runShard, memberOptions, noOptions, "shard/run.go"},
	{"scheduler", runScheduler, memberOptions, noOptions, "once/scheduler.go"},
	{"once.Do", runDo, memberOptions, noOptions, "once/once.go"},
	{"cluster", runNode, reflect.TypeFor[cluster.Options](), campaignOptions, "cluster/options.go"},
}

func (e entryPoint) kind() kind { return kind{name: e.name, run: e.run} }

// rival returns the kind of the other host. In an election it stands in line, which a try would not.
func (e entryPoint) rival() kind {
	if e.lead == noOptions {
		return e.kind()
	}
	return kind{name: "Lead", run: runLead}
}

func runCallbacks(ctx context.Context, h *host) error {
	elected := func(ctx context.Context, t tenure.Term) error {
		if err := h.workOn(ctx, t); err != nil {
			return err
		}
		return t.Resign(ctx)
	}
	return withMember(ctx, h, func(m *tenure.Member) error { return tenure.Callbacks{Elected: elected}.Run(ctx, m, election, h.lead) })
}

func runTryLead(ctx context.Context, h *host) error {
	return eachSecond(ctx, h, func(m *tenure.Member) error { return m.TryLead(ctx, election, h.workOn, h.lead) })
}

type campaignMethod func(*tenure.Member, context.Context, string, tenure.CampaignOptions) (*tenure.Leadership, error)

func campaignsWith(campaign campaignMethod) func(context.Context, *host) error {
	return func(ctx context.Context, h *host) error {
		return eachSecond(ctx, h, func(m *tenure.Member) error {
			l, err := campaign(m, ctx, election, withFieldsOf[tenure.CampaignOptions](h.lead))
			if err != nil {
				return err
			}
			work, stop := context.WithCancel(l.Context())
			defer stop()
			defer context.AfterFunc(ctx, stop)()
			return errors.Join(h.workOn(work, l), l.Cause(), l.Resign(context.WithoutCancel(ctx)))
		})
	}
}

// eachSecond repeats a call for one term while it gets no seat, or loses it.
func eachSecond(ctx context.Context, h *host, call func(*tenure.Member) error) error {
	passing := []error{tenure.ErrTaken, tenure.ErrNotCandidate, tenure.ErrLost, tenure.ErrYielded, store.ErrUnavailable, store.ErrDenied}
	return withMember(ctx, h, func(m *tenure.Member) error {
		for {
			err := call(m)
			passes := slices.ContainsFunc(passing, func(target error) bool { return errors.Is(err, target) })
			if !passes || errors.Is(err, tenure.ErrRefused) || !sleep(ctx, time.Second) {
				return err
			}
		}
	})
}
