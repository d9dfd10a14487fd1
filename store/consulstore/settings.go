package consulstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// agentSettings holds the fields that we need from the response of /v1/agent/self.
type agentSettings struct {
	DebugConfig struct {
		DevMode, ServerMode       bool
		Datacenter                string
		ConsulRaftElectionTimeout string
	}
	Stats struct {
		Raft struct { // only present if the agent is a server
			Others int `json:"num_peers,string"`
		}
	}
}

func (r *registers) readAgent(ctx context.Context) (agent agentSettings, err error) {
	ctx, cancel := r.timeout.Bound(ctx, requestTime)
	defer cancel()
	_, err = r.client.Raw().Query("/v1/agent/self", &agent, new(api.QueryOptions).WithContext(ctx))
	return agent, err
}

// checkDatacenter refuses to guess the datacenter if there are several. Each has its own keys, so one URL, such as consul://localhost,
// would elect a leader in each.
func (r *registers) checkDatacenter(ctx context.Context) error {
	if r.conf.Datacenter != "" {
		return nil
	}
	ctx, cancel := r.timeout.Bound(ctx, requestTime)
	defer cancel()
	var all []string
	_, err := r.client.Raw().Query("/v1/catalog/datacenters", &all, new(api.QueryOptions).WithContext(ctx))
	if _, unanswered := errors.AsType[*url.Error](err); unanswered || transient(err) {
		return r.fail(err)
	}
	if len(all) > 1 { // after any other error, a proxy probably passes only the requests for keys
		return fmt.Errorf("%w: consul: the agent knows the datacenters %s, and members in each would elect their own leader: "+
			"give all members the same one with dc=DATACENTER, or in Config.Datacenter", store.ErrInvalid, strings.Join(all, ", "))
	}
	return nil
}

// Server tells regstore where to find the verdict on the agent's settings.
func (r *registers) Server() revisions.Server {
	return revisions.Server{Reader: r.readOnly, Settings: &r.settings, Names: r.names}
}

// judge reads the agent's settings. It finds no risk: -dev is the user's own choice, and a slow failover only costs terms.
func (r *registers) judge(ctx context.Context) (v recheck.Verdict, err error) {
	agent, err := r.readAgent(ctx)
	election, _ := time.ParseDuration(agent.DebugConfig.ConsulRaftElectionTimeout) // 0 if the field is missing
	switch {
	case err != nil:
	case agent.DebugConfig.DevMode:
		v.Warning = "consul: the server runs with -dev, so it forgets all elections when it exits: start it with -server and -data-dir instead"
	case agent.Stats.Raft.Others > 0 && election > time.Second:
		v.Warning = "consul: raft_multiplier is above 1, so a failover of the servers takes many seconds, and leaders with a shorter TTL lose leadership: " +
			"set performance { raft_multiplier = 1 } on all servers"
	}
	return v, err
}

// CheckDurability asks the server whether a crash or a power failure can lose acknowledged writes. If so, it returns the cause and how to
// fix it. An error means that the answer is unknown. Only "tenure verify" calls it; members do not.
func (s *Store) CheckDurability(ctx context.Context) (cause, remedy string, err error) {
	agent, err := s.registers.readAgent(ctx)
	var status api.StatusError
	switch {
	case errors.As(err, &status) && status.Code == http.StatusForbidden:
		return "", "", errors.New("consul: the token lacks agent:read")
	case err != nil:
		return "", "", s.registers.fail(err)
	case !agent.DebugConfig.ServerMode:
		return "", "", errors.New("consul: a client agent does not report the settings of the servers")
	case s.registers.conf.Datacenter != "" && s.registers.conf.Datacenter != agent.DebugConfig.Datacenter:
		return "", "", errors.New("consul: the agent does not report the settings of another datacenter")
	case agent.DebugConfig.DevMode:
		return "the server keeps its data in memory", "start it without -dev", nil
	}
	return "", "", nil
}
