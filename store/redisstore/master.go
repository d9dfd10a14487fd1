package redisstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/newer"
)

var errReplica = fmt.Errorf("%w: redis: the server is a replica; give the address of the master, or those of the sentinels", store.ErrUnavailable)

// master is a client of a server that was the master when the client connected.
type master struct {
	*redis.Client
	roleCommand string     // tells whether the server is the master; empty: this user may call none
	hello       *redis.Cmd // the answer to HELLO, from findRole on
	dialTime    time.Duration
	requests    requests
	online      atomic.Int64  // the number of replicas in the last answer to ROLE
	conf        redis.Options // as dial got them
	names       *lookup.Resolver
	lingering   chan *redis.Client // has a client of the same pool while a request may linger
}

// dial makes a client that repeats no requests, and waits until the server has said that it is the master.
func dial(ctx context.Context, conf redis.Options, names *lookup.Resolver) (*master, error) {
	return dialIf(ctx, conf, names, func(context.Context, *master) error { return nil })
}

// dialIf is dial with a check that comes before the question for the role.
func dialIf(ctx context.Context, conf redis.Options, names *lookup.Resolver, suits func(context.Context, *master) error) (*master, error) {
	m := &master{conf: conf, names: names}
	conf.MaxRetries, conf.ContextTimeoutEnabled = -1, true
	*newer.Field[int](&conf, "PipelinePoolSize") = -1 // all requests are pipelines, so one pool is enough
	conf.Username = loginName(conf.Username, conf.Password)
	m.Client = redis.NewClient(complete(&conf, names))
	m.AddHook(fullServer{})
	m.AddHook(&m.requests)
	began := time.Now()
	stop := context.AfterFunc(ctx, func() { _ = m.Close() }) // a request does not watch its context
	err := suits(ctx, m)
	if err == nil {
		err = m.findRole(ctx)
	}
	if !stop() {
		return nil, fail(ctx.Err())
	}
	if err != nil {
		return nil, errors.Join(err, m.Close())
	}
	m.dialTime = time.Since(began)
	if m.conf.ReadTimeout == 0 {
		m.lingering = make(chan *redis.Client, 1)
		m.lingering <- m.WithTimeout(lingerTime)
	}
	return m, nil
}

// loginName leaves out the default user, because a server without users refuses a login with any name.
func loginName(user, password string) string {
	if user == "default" && password != "" {
		return ""
	}
	return user
}

// findRole chooses roleCommand. A user may lack the right to call ROLE, and Redis 5 has no HELLO.
func (m *master) findRole(ctx context.Context) error {
	p := m.Pipeline()
	first := p.Do(ctx, "ROLE")
	m.hello = p.Do(ctx, "HELLO") // always, because it spares inCluster a round trip
	execute(ctx, p)
	for _, role := range []*redis.Cmd{first, m.hello} {
		if role.Err() == nil {
			m.roleCommand = strings.ToUpper(role.Name())
			return m.checkRole(role)
		}
		err := fail(role.Err())
		if !answered(role.Err(), noPermission) && !answered(role.Err(), unknownCommand) && (!isGeneral(role.Err()) || lasting(err)) {
			return err
		}
	}
	return nil
}

// isGeneral reports whether the server has answered with the code that it uses for an unknown command.
func isGeneral(err error) bool { return answered(err, "ERR ") }

// exec sends a pipeline, and asks for the role of the server after its commands. A demoted master keeps its
// connections, and answers reads with old values. The caller checks the errors of its own commands.
func (m *master) exec(ctx context.Context, p redis.Pipeliner) error {
	if m.roleCommand == "" {
		m.send(ctx, p)
		return nil
	}
	role := p.Do(ctx, m.roleCommand)
	results := m.send(ctx, p)
	if first := results[0].Err(); first != nil && !errors.Is(first, redis.Nil) {
		return fail(first)
	}
	if err := role.Err(); err != nil { // never store.ErrDenied: a write has taken effect
		return fmt.Errorf("%w: redis: %w", store.ErrUnavailable, err)
	}
	return m.checkRole(role)
}

// checkRole returns errReplica if an answer to ROLE or HELLO is that of a replica. It also refuses a sentinel.
func (m *master) checkRole(answer *redis.Cmd) error {
	var role any
	switch fields := answer.Val().(type) {
	case map[any]any:
		role = fields["role"]
	case []any:
		if i := slices.Index(fields, any("role")) + 1; i < len(fields) { // ROLE has it first
			role = fields[i]
		}
		if role == "master" && len(fields) == 3 { // ROLE: the offset and the replicas follow
			replicas, _ := fields[2].([]any)
			m.online.Store(int64(len(replicas)))
		}
	}
	if role == "slave" || role == "replica" {
		return errReplica
	}
	if role == "sentinel" {
		return fmt.Errorf("%w: redis: the server is a sentinel: add master_name=NAME to the URL", store.ErrInvalid)
	}
	return nil
}

// sender returns the sender of a full store for this server.
func (m *master) sender(replicas *quorum) sender {
	return func(ctx context.Context, c invocation) (reply, error) {
		p := m.Pipeline() // one connection: WAIT knows only the writes of its own
		if c.asking {
			p.Do(ctx, "ASKING")
		}
		done := p.Do(ctx, c.args...)
		hint := new(redis.Cmd)
		if c.hint != nil {
			hint = p.Do(ctx, c.hint...)
		}
		confirmed := replicas.wait(ctx, p, m, c.wait)
		demoted := m.exec(ctx, p)
		if err := done.Err(); err != nil && !errors.Is(err, redis.Nil) {
			return reply{}, fail(err)
		}
		text, _ := hint.Val().(string)
		return reply{value: done.Val(), hint: text, unconfirmed: confirmed()}, demoted
	}
}
