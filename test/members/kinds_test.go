package members_test

import (
	"context"
	"errors"
	"reflect"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/shard"
)

// kind is a column of the table.
type kind struct {
	name string
	// run is the program of a host. It returns when ctx ends, or when the member has ended by itself.
	run    func(ctx context.Context, h *host) error
	hasJob bool
	// drainPrefix comes before the host's name in a drain.
	drainPrefix string
}

var kinds = []kind{
	{name: "Lead", run: runLead},
	{name: "service", run: runService},
	{name: "shard", run: runShard},
	{name: "scheduler", run: runScheduler, hasJob: true},
	{name: "once.Do", run: runDo, hasJob: true},
	{name: "cluster", run: runNode, drainPrefix: election + "/"},
}

func runLead(ctx context.Context, h *host) error {
	return withMember(ctx, h, func(m *tenure.Member) error { return m.Lead(ctx, election, h.workOn, h.lead) })
}

func runService(ctx context.Context, h *host) error {
	return service.New(h.st, election, service.Options{Member: h.options(h.name), Lead: h.lead}).Run(ctx, h.workOn)
}

func runShard(ctx context.Context, h *host) error {
	return withMember(ctx, h, func(m *tenure.Member) error {
		return shard.Run(ctx, m, election, shard.Options{Count: 1, Warn: h.report}, func(ctx context.Context, t *shard.Term) error {
			return h.workOn(ctx, t)
		})
	})
}

func withMember(ctx context.Context, h *host, f func(*tenure.Member) error) error {
	m, err := tenure.Join(ctx, h.st, h.options(h.name))
	if err != nil {
		return err
	}
	return errors.Join(f(m), m.Close())
}

func runScheduler(ctx context.Context, h *host) error {
	s, err := once.NewScheduler(h.st, once.SchedulerOptions{
		Host: h.name, Member: h.options(h.name + "-1"),
		Grace: time.Nanosecond, // the rows expect a stop to cancel the work
		Warn:  func(_ string, err error) { h.report(err) },
		Ended: func(_ string, _ once.Record, err error) { h.report(err) },
	})
	if err != nil {
		return err
	}
	if err := s.Set([]once.Task{{Name: election, Schedule: once.Every(h.c.interval), Work: h.job, Retry: h.c.retry}}); err != nil {
		return err
	}
	return s.Run(ctx)
}

// retryLost is the policy of --retry lost. Without it, nobody takes over a job whose host has failed.
func retryLost(r once.Record) bool { return r.State == once.Lost }

// runDo calls Do at each scheduled time. It ends with any error other than that of a missed time or a lost run.
func runDo(ctx context.Context, h *host) error {
	schedule := once.Every(h.c.interval)
	next := schedule.Next(time.Now())
	if h.late {
		next = time.Now()
	}
	for sleep(ctx, time.Until(next)) {
		next = schedule.Next(time.Now())
		_, err := once.Do(ctx, h.st, election, schedule, h.job, once.Options{Host: h.name, Member: h.options(""), Warn: h.report, Retry: h.c.retry})
		if err != nil && !errors.Is(err, once.ErrMissed) && !errors.Is(err, once.ErrLost) {
			return err
		}
		if errors.Is(err, once.ErrMissed) {
			h.report(err)
		}
	}
	return ctx.Err()
}

func runNode(ctx context.Context, h *host) error {
	opts := h.options(h.name)
	node := withFieldsOf[cluster.Options](opts)
	node.Leader, node.Campaign = h.workOn, withFieldsOf[tenure.CampaignOptions](h.lead)
	node.Trace = &cluster.Trace{Leadership: opts.Trace, Membership: opts.Trace}
	n, err := cluster.New(h.st, election, h.name, node)
	if err != nil {
		return err
	}
	for err = n.Start(ctx); err == nil && sleep(ctx, ttl); {
		if err = n.Healthy(); errors.Is(err, tenure.ErrSessionExpired) {
			err = nil
		}
	}
	return errors.Join(err, n.Close())
}

// withFieldsOf returns a T with those fields of from that have the same name and type. So a kind cannot drop a new option.
func withFieldsOf[T any](from any) (to T) {
	for field, value := range reflect.ValueOf(from).Fields() {
		if hasField(reflect.TypeFor[T](), field) {
			reflect.ValueOf(&to).Elem().FieldByName(field.Name).Set(value)
		}
	}
	return to
}

func hasField(t reflect.Type, field reflect.StructField) bool {
	own, ok := t.FieldByName(field.Name)
	return ok && own.IsExported() && own.Type == field.Type
}
